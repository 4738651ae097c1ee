/**
 * `lignum config show`: each field of a node's configuration with its value, and where it comes from.
 */
import { Effect, Schema } from "effect"
import { Command } from "effect/cli"
import { lacksSecretFile, NodeConfig, nodeFields, type Source } from "../../prover/node/NodeConfig.ts"
import { isObject, textOf, valueAt } from "../../platform/config/ConfigurationFields.ts"
import { maskUrl } from "../../platform/errors/MaskedUrl.ts"
import { configuration, readConfiguration, readConfigurationSources } from "../support/configuration.ts"
import { json, print, table } from "../support/output.ts"

/** Masks the parts of URLs that may hold passwords or API keys. */
const mask = (value: unknown): unknown =>
  Array.isArray(value) ? value.map(mask) : typeof value === "string" ? maskUrl(value) : value

/** Flattens a JSON object into values with dotted names, like `l1.url`. */
const valuesIn = (value: unknown, name = ""): ReadonlyArray<{ readonly name: string; readonly value: unknown }> =>
  isObject(value)
    ? Object.entries(value).flatMap(([key, inner]) => valuesIn(inner, name === "" ? key : `${name}.${key}`))
    : [{ name, value }]

/** Returns the definition of the configuration field that has this dotted name, or that contains it. */
const fieldOf = (name: string) => nodeFields.find((field) => name === field.name || name.startsWith(`${field.name}.`))!

/** Returns the name of the first source, such as a flag or a file, that sets a field, or "default" if none does. */
const originOf = (sources: ReadonlyArray<Source>, name: string): string => {
  const source = sources.find(({ json }) => valueAt(json, name) !== undefined)
  return source === undefined ? "default" : source.nameOf(fieldOf(name))
}

export const configShow = Command.make(
  "show",
  { ...configuration, json },
  Effect.fn(function*({ json, ...flags }) {
    const config = yield* Effect.orDie(Schema.encodeEffect(NodeConfig)(yield* readConfiguration(flags)))
    const sources = yield* readConfigurationSources(flags)
    const fields = valuesIn(config).map(({ name, value }) => ({
      name,
      value: lacksSecretFile(fieldOf(name), String(value)) ? "(file not found)" : mask(value),
      source: originOf(sources, name)
    }))
    yield* print(
      json,
      { fields },
      table([["field", "value", "source"], ...fields.map(({ name, source, value }) => [name, textOf(value), source])])
    )
  })
).pipe(
  Command.withDescription("Show each field of a node's configuration, and where it comes from"),
  Command.withExamples([{
    command: "lignum config show --config prover.json",
    description: "Show what the node would use, without passwords and API keys"
  }])
)
