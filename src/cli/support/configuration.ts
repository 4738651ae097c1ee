/**
 * Flags for the configuration of a node: its file, and one flag for each field.
 */
import { Effect, Option, Record } from "effect"
import { Flag } from "effect/cli"
import { existsSync } from "node:fs"
import { ConfigFlags, flagNameOf } from "../../prover/node/ConfigFlags.ts"
import { lacksSecretFile, nodeFields, readNodeConfig, readSources } from "../../prover/node/NodeConfig.ts"
import { type Field, isSwitch } from "../../platform/config/ConfigurationFields.ts"
import * as Shared from "./sharedFlags.ts"
import { urlList } from "./urlFlags.ts"
import { readVariable } from "../../platform/config/Variables.ts"

/** Fields whose flags the help of each command shows. `lignum config fields` lists all. */
const visibleFields: ReadonlyArray<string> = ["join", "data", "l1.url", "l1.keyFile"]

export type FieldFlag = Flag.Flag<Option.Option<string>>

/** Makes a URL flag repeatable. Its value is the URLs joined by commas, or `None` if it is omitted. */
const urls = (flag: Flag.Flag<string>): FieldFlag => Flag.map(urlList(flag), Option.fromUndefinedOr)

/** The fields whose flags are also known to commands without a node's configuration. */
const sharedFlags: Readonly<Record<string, FieldFlag>> = {
  "l1.url": urls(Shared.l1),
  "ledger.url": urls(Shared.ledger),
  "l1.passwordFile": Flag.optional(Shared.l1PasswordFile),
  "proving.keys": Flag.optional(Flag.withAlias(Shared.keys, "proving-keys"))
}

/**
 * Makes the optional flag of a configuration field that has no shared flag. A boolean's value becomes "true" or
 * "false".
 */
const ownFlag = (field: Field): FieldFlag => {
  return Flag.optional(isSwitch(field) ? Flag.map(Flag.Boolean(field.flag), String) : Flag.String(field.flag))
}

/** Returns a configuration field's flag with its description. The help hides it unless it is in `visibleFields`. */
const flagOf = (field: Field): FieldFlag => {
  const flag = Flag.withDescription(sharedFlags[field.name] ?? ownFlag(field), field.description)
  return visibleFields.includes(field.name) ? flag : Flag.withHidden(flag)
}

export const configuration = {
  config: Shared.config.pipe(
    Flag.withDescription("Configuration file (default prover.json); see `lignum config fields`"),
    Flag.optional
  ),
  fields: Object.fromEntries(nodeFields.map((field) => [field.name, flagOf(field)]))
}

/** The same flags for commands that also work on what an operator's hosts share. */
export const configurationOrOperator = {
  ...configuration,
  fields: {
    ...configuration.fields,
    // `node` and `jobs replay` have a `--keys` that needs no configuration.
    "proving.keys": Flag.String("proving-keys").pipe(Flag.withHidden, Flag.optional)
  },
  joinFile: Flag.String("database-file").pipe(
    Flag.withDescription("File of mode 600 with the postgres:// URL of an operator's hosts"),
    Flag.optional
  )
}

export interface Configuration {
  readonly config: Option.Option<string>
  /** What the flags say, by the fields' names. */
  readonly fields: Readonly<Record<string, Option.Option<string>>>
}

/** The default configuration file, which `lignum init` writes. */
export const usualFile = "prover.json"

/** The fields that identify a node. */
const identifying = nodeFields.filter(({ name }) => ["join", "data", "rollup"].includes(name))

/** Whether a flag or a variable identifies the node, so that no file is needed. */
export const namesNode = ({ fields }: Configuration): boolean =>
  identifying.some(({ name, variable }) =>
    Option.isSome(fields[name] ?? Option.none()) || readVariable(variable) !== undefined
  )

/**
 * Returns the configuration file: that of `--config`, or else `prover.json` in the working directory, if nothing else
 * identifies a node.
 */
export const fileOf = (flags: Configuration): Option.Option<string> =>
  Option.orElse(flags.config, () => !namesNode(flags) && existsSync(usualFile) ? Option.some(usualFile) : Option.none())

/** Whether a value is a URL with more than a host, or stands in the place of a secret's file. */
const mayBeSecret = (field: Field, text: string): boolean =>
  lacksSecretFile(field, text) ||
  (text.includes("://") && !text.split(",").every((url) => /^https?:\/\/[^/?#@]+\/?$/.test(url)))

/**
 * Returns the flags that select this configuration, for commands in messages. Those reach the log and the API, so
 * secrets are masked.
 */
export const flagsOf = ({ config, fields }: Configuration): ReadonlyArray<string> => [
  ...Option.toArray(fileOf({ config, fields })).flatMap((file) => ["--config", file]),
  ...nodeFields.flatMap((field) =>
    Option.toArray(fields[field.name] ?? Option.none()).flatMap((text) =>
      isSwitch(field)
        ? [text === "true" ? `--${field.flag}` : `--no-${field.flag}`]
        : [flagNameOf(field), mayBeSecret(field, text) ? "YOUR_VALUE" : text]
    )
  )
]

/** Provides the user's configuration flags to messages that suggest a command. */
export const nameConfiguration = (flags: Configuration) => Effect.provideService(ConfigFlags, flagsOf(flags))

/** Returns the configuration file's path, or undefined without one, and the fields that flags have set. */
const given = (flags: Configuration) => [Option.getOrUndefined(fileOf(flags)), Record.getSomes(flags.fields)] as const

/** Reads the configuration that the flags, the environment and the file give. */
export const readConfiguration = (flags: Configuration) => readNodeConfig(...given(flags))

/** Reads where the configuration comes from. */
export const readConfigurationSources = (flags: Configuration) => readSources(...given(flags))
