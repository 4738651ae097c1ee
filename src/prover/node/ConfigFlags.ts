/**
 * The flags by which the operator named the node's configuration, for commands in messages.
 */
import { Context } from "effect"

export const ConfigFlags = Context.Reference<ReadonlyArray<string>>("lignum/ConfigFlags", { defaultValue: () => ["--config", "FILE"] })
