/**
 * `lignum keys verify`: checks that a folder of keys is complete and matches its circuits.
 */
import { Console, Effect, Option } from "effect"
import { Command, Flag } from "effect/cli"
import { verifyKeys } from "../../proofs/keys/CircuitKeys.ts"
import { devnetKeysDirectory, encodeManifest } from "../../proofs/keys/CircuitManifest.ts"
import { expectContribution } from "../../proofs/keys/ceremony/Ceremony.ts"
import { contribution, json, proceedings } from "./proceedings.ts"
import { keyProgress } from "./progress.ts"
import { circuit } from "./sizes.ts"
import { printLines } from "../output.ts"

export const keysVerify = Command.make(
  "verify",
  {
    directory: Flag.String("directory").pipe(
      Flag.withDescription("Folder of the keys (default: the devnet's)"),
      Flag.withDefault(devnetKeysDirectory)
    ),
    circuit,
    ptau: Flag.String("ptau").pipe(
      Flag.withDescription("Also verify the setup against these powers of tau (takes minutes)"),
      Flag.optional
    ),
    contribution,
    json
  },
  Effect.fn(function*({ circuit, contribution, directory, json, ptau }) {
    const report = yield* verifyKeys(directory, {
      circuit: Option.getOrUndefined(circuit),
      ptau: Option.getOrUndefined(ptau),
      onProgress: keyProgress(json)
    })
    const { ceremony } = report.manifest
    if (Option.isSome(contribution)) yield* expectContribution(directory, ceremony?.contributors ?? [], contribution.value)
    if (json) return yield* Console.log(JSON.stringify({ ...report, manifest: JSON.parse(encodeManifest(report.manifest)) }))
    yield* Console.log(`the keys in ${directory} are complete and match the circuits${Option.isSome(ptau) ? ", and their setup is valid" : ""}`)
    yield* printLines(ceremony === undefined ? ["They are for development only."] : proceedings(ceremony))
  })
).pipe(Command.withDescription("Check keys against their manifest and circuits; with --ptau, also the setup"))
