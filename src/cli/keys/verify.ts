/**
 * `lignum keys verify`: checks that a folder of keys is complete and matches its circuits.
 */
import { Console, Effect, Option, Schema } from "effect"
import { Command, Flag } from "effect/cli"
import { readSystemName } from "../../proofs/KeyFolder.ts"
import { verifyKeys } from "../../proofs/keys/CircuitKeys.ts"
import { devnetKeysDirectory, encodeManifest } from "../../proofs/keys/CircuitManifest.ts"
import { expectContribution } from "../../proofs/keys/ceremony/Ceremony.ts"
import { contribution, json, proceedings } from "./proceedings.ts"
import { keyProgress } from "./progress.ts"
import { circuit } from "./sizes.ts"
import { printLines } from "../support/output.ts"

/** `keys verify` got a folder of another proof system than Groth16. */
export class KeysNotCircom extends Schema.TaggedError<KeysNotCircom>()("KeysNotCircom", {
  directory: Schema.String,
  system: Schema.String
}) {
  override get message(): string {
    const instead = this.system === "ultrahonk"
      ? "Run `lignum keys build` into a new folder, with the same circuit, setup and version of lignum, and compare all files"
      : "Use `lignum check prover FOLDER --ledger URL`"
    return `cannot verify ${this.directory}: its keys are for the proof system ${this.system}, and this command reads only circom keys. ${instead}.`
  }
}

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
    // `verifyKeys` explains a folder that cannot be read.
    const system = yield* Effect.orElseSucceed(readSystemName(directory), () => "groth16")
    if (system !== "groth16") return yield* new KeysNotCircom({ directory, system })
    const report = yield* verifyKeys(directory, {
      circuit: Option.getOrUndefined(circuit),
      ptau: Option.getOrUndefined(ptau),
      onProgress: keyProgress(json)
    })
    const { ceremony } = report.manifest
    if (Option.isSome(contribution))
      yield* expectContribution(directory, ceremony?.contributors ?? [], contribution.value)
    if (json)
      return yield* Console.log(JSON.stringify({ ...report, manifest: JSON.parse(encodeManifest(report.manifest)) }))
    yield* Console.log(
      `the keys in ${directory} are complete and match the circuits${
        Option.isSome(ptau) ? ", and their setup is valid" : ""
      }`
    )
    yield* printLines(ceremony === undefined ? ["They are for development only."] : proceedings(ceremony))
  })
).pipe(
  Command.withDescription("Check circom keys against manifest and circuits; with --ptau, also the setup"),
  Command.withExamples([{ command: "lignum keys verify --directory keys --ptau setup.ptau" }])
)
