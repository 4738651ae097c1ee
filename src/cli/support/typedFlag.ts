/**
 * Flags whose values have the same forms as in a configuration file.
 */
import { Effect, type Schema } from "effect"
import { CliError, Flag } from "effect/cli"
import { decodeConfiguration } from "../../platform/config/ConfigurationFile.ts"

/**
 * A flag with an amount, a large number or an address.
 *
 * @param flag the shared flag of this name, if there is one
 */
export const typedFlag = <S extends Schema.Codec<unknown, unknown>>(
  name: string,
  schema: S,
  flag: Flag.Flag<string> = Flag.String(name)
): Flag.Flag<S["Type"]> =>
  Flag.mapEffect(flag, (value) =>
    Effect.mapError(
      decodeConfiguration(schema, `--${name}`)(value),
      ({ reason }) => new CliError.InvalidValue({ option: name, value, expected: reason, kind: "flag" })
    ))

/** Normalises a hexadecimal text: trimmed, in lower case, and without `0x`. */
const digitsOf = (text: string): string => text.trim().toLowerCase().replace(/^0x/, "")

/** A flag with a hash, for a schema that reads lower-case digits without `0x`. */
export const digitsFlag = (name: string): Flag.Flag<string> => Flag.map(Flag.String(name), digitsOf)
