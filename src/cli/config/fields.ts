/**
 * `lignum config fields`: everything that a node's configuration can say.
 */
import { Effect } from "effect"
import { Command } from "effect/cli"
import { nodeFields } from "../../prover/node/NodeConfig.ts"
import { defaultOf, textOf } from "../../platform/config/ConfigurationFields.ts"
import { json, print, table } from "../support/output.ts"

export const configFields = Command.make(
  "fields",
  { json },
  Effect.fn(function*({ json }) {
    const fields = nodeFields.map((field) => {
      const { description, flag, name, variable } = field
      return { name, flag: `--${flag}`, variable, default: defaultOf(field), description }
    })
    yield* print(json, { fields }, [
      ...table([
        ["field", "default", "does"],
        ...fields.map((field) => [field.name, textOf(field.default), field.description])
      ]),
      "",
      "Each field has a flag and a variable, too: l1.keyFile is --l1-key-file and LIGNUM_L1_KEY_FILE. Lists are separated by commas."
    ])
  })
).pipe(
  Command.withDescription("List all fields of a node's configuration with their defaults"),
  Command.withExamples([{ command: "lignum config fields --json" }])
)
