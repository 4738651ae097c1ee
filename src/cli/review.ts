/**
 * `lignum review`: tells an owner of the governor's Safe, or anyone else, what a proposal does.
 */
import { Effect, Schema } from "effect"
import { Command, Flag } from "effect/cli"
import { withL1Client } from "../chains/l1/L1Client.ts"
import { reviewProposal } from "../rollup/decisions/Review.ts"
import type { FileStep } from "../rollup/decisions/RollupFiles.ts"
import { readVerifierCode } from "../rollup/creation/VerifierCode.ts"
import { builtKeys, openRollup, proposalFile, readProposal, rollupFlags } from "./support/deciding.ts"
import { withUntimedLog } from "./support/log.ts"
import { printLines } from "./support/output.ts"

export const review = Command.make(
  "review",
  {
    file: proposalFile,
    ...rollupFlags,
    keys: builtKeys,
    nonce: Flag.Int("nonce").pipe(
      Flag.withSchema(Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))),
      Flag.withDescription("The transaction's nonce in the Safe's queue (default: the next one)"),
      Flag.withDefault(undefined)
    )
  },
  Effect.fn(function*({ file, keys, nonce, ...flags }): FileStep<void> {
    const proposal = yield* readProposal(file)
    const rollup = yield* openRollup(flags)
    const built = yield* Effect.forEach(keys, (folder) => readVerifierCode(folder))
    yield* printLines(yield* withL1Client(reviewProposal({ ...rollup, built, nonce }, proposal), rollup))
  }, withUntimedLog)
).pipe(
  Command.withExamples([{
    command: "lignum review proposal.json --join join.json --l1 https://l1.example",
    description: "Use your own join.json and your own L1 provider, not the proposer's"
  }])
)
