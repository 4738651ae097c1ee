/**
 * `lignum keys contribute`: adds one person's contribution to a ceremony.
 */
import { Effect, Option } from "effect"
import { Command, Flag } from "effect/cli"
import { contribute } from "../../proofs/keys/ceremony/Ceremony.ts"
import { file, json, output, ptau, report } from "./proceedings.ts"
import { keyProgress } from "./progress.ts"
import { circuit } from "./sizes.ts"

export const keysContribute = Command.make(
  "contribute",
  {
    file,
    name: Flag.String("name").pipe(Flag.withDescription("Your name, as the ceremony lists it")),
    circuit,
    ptau,
    output,
    statement: Flag.String("statement").pipe(
      Flag.withDescription("A text to publish with your contribution"),
      Flag.optional
    ),
    entropy: Flag.String("entropy").pipe(
      Flag.withDescription("Text to mix into the system's randomness"),
      Flag.optional
    ),
    json
  },
  Effect.fn(function*({ circuit, entropy, json, statement, ...given }) {
    const record = yield* Effect.scoped(contribute({
      ...given,
      circuit: Option.getOrUndefined(circuit),
      statement: Option.getOrUndefined(statement),
      entropy: Option.getOrUndefined(entropy),
      onProgress: keyProgress(json)
    }))
    const hash = record.ceremony.contributors.find(({ name }) => name === given.name)?.hash
    yield* report(record, given.output, json, [
      `Checked ${given.file} and added the contribution of ${given.name}: ${given.output}.`,
      `The hash of your contribution is ${hash}`,
      "Keep it and publish it. `lignum keys check` and `lignum keys verify` find it with --contribution."
    ])
  })
).pipe(
  Command.withDescription("Check a ceremony's file and add your contribution"),
  Command.withExamples([{ command: "lignum keys contribute start.tar --name Ada --ptau setup.ptau --out ada.tar" }])
)
