/**
 * `lignum keys finish`: writes the keys that a ceremony made.
 */
import { Console, Effect, Option } from "effect"
import { Command, Flag } from "effect/cli"
import { finish } from "../../proofs/keys/ceremony/Ceremony.ts"
import { encodeManifest } from "../../proofs/keys/CircuitManifest.ts"
import { file, json, proceedings, ptau, sources } from "./proceedings.ts"
import { keyProgress } from "./progress.ts"
import { circuit } from "./sizes.ts"
import { printLines } from "../support/output.ts"

export const keysFinish = Command.make(
  "finish",
  {
    file,
    circuit,
    ptau,
    directory: Flag.String("directory").pipe(Flag.withDescription("New folder for the keys; must not exist yet")),
    attestations: Flag.String("attestation").pipe(
      Flag.withDescription("Add this signed text of a contributor with its hash; repeatable"),
      Flag.atLeast(0)
    ),
    json
  },
  Effect.fn(function*({ circuit, json, ...given }) {
    const manifest = yield* Effect.scoped(
      finish({ ...given, circuit: Option.getOrUndefined(circuit), onProgress: keyProgress(json) })
    )
    if (json) return yield* Console.log(JSON.stringify(JSON.parse(encodeManifest(manifest))))
    const lines = [
      `Checked ${given.file} and wrote the keys to ${given.directory}. ${manifest.why}`,
      ...proceedings(manifest.ceremony!),
      "",
      "Next: publish the folder. Every contributor, and anyone else, verifies it with",
      `  lignum keys verify --directory ${given.directory} ${sources(manifest)} --contribution HASH`
    ]
    yield* printLines(lines)
  })
).pipe(
  Command.withDescription("Write the keys that a ceremony made"),
  Command.withExamples([{ command: "lignum keys finish beacon.tar --ptau setup.ptau --directory keys" }])
)
