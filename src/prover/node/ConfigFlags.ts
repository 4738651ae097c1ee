/**
 * The flags by which the operator selected the node's configuration, for commands in messages.
 */
import { Context } from "effect"
import type { Field } from "../../platform/config/ConfigurationFields.ts"

const shortFlags: Readonly<Record<string, string>> = { "l1.url": "l1", "ledger.url": "ledger" }

/** A field's flag as the help shows it. */
export const flagNameOf = ({ flag, name }: Field): string => `--${shortFlags[name] ?? flag}`

export const ConfigFlags = Context.Reference<ReadonlyArray<string>>("lignum/ConfigFlags", {
  defaultValue: () => ["--config", "FILE"]
})
