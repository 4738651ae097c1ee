/**
 * `lignum keys start`: starts a ceremony of several people for keys that real money can depend on.
 */
import { Effect } from "effect"
import { Command, Flag } from "effect/cli"
import { start } from "../../proofs/keys/ceremony/Ceremony.ts"
import { json, output, report } from "./proceedings.ts"
import { keyProgress } from "./progress.ts"
import { parametersFrom, sizes } from "./sizes.ts"

export const keysStart = Command.make(
  "start",
  {
    ...sizes,
    contributors: Flag.String("contributor").pipe(
      Flag.withDescription("Name of a contributor; once for each, in their order"),
      Flag.atLeast(2)
    ),
    beacon: Flag.String("beacon").pipe(
      Flag.withDescription("Future randomness that ends the ceremony, as in \"Ethereum block NUMBER\"")
    ),
    ptau: Flag.String("ptau").pipe(
      Flag.withDescription("Powers of tau of the public ceremony: powersOfTau28_hez_final_NN.ptau")
    ),
    otherPowersOfTau: Flag.Boolean("other-ptau").pipe(
      Flag.withDescription("Accept powers of tau whose maker all must trust; the manifest says so"),
      Flag.withDefault(false)
    ),
    output,
    json
  },
  Effect.fn(function*({ json, ...given }) {
    const record = yield* Effect.scoped(
      start({ ...given, parameters: yield* parametersFrom(given), onProgress: keyProgress(json) })
    )
    yield* report(record, given.output, json, [`Started a ceremony in ${given.output}.`])
  })
).pipe(
  Command.withDescription("Start a ceremony for keys that real money can depend on"),
  Command.withExamples([{
    command: "lignum keys start --chain-id 7001 --contributor Ada --contributor Ben " +
      `--beacon "Ethereum block NUMBER" --ptau setup.ptau --out start.tar`
  }])
)
