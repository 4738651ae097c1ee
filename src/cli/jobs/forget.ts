/**
 * `lignum jobs forget`: deletes what a node has stored to prove a block, so that the node starts again from the ledger.
 */
import { Console, Effect, Schema } from "effect"
import { Argument, Command } from "effect/cli"
import { BlockNumber } from "../../domain/Amount.ts"
import { configurationOrOperator } from "../support/configuration.ts"
import { json } from "../support/output.ts"
import { openDesk } from "./desk.ts"
import { countOf } from "../../domain/CountText.ts"
import { unitOf } from "../../domain/BatchWords.ts"
import { hasSource } from "../../prover/node/hasSource.ts"

export class NothingToForget extends Schema.TaggedError<NothingToForget>()("NothingToForget", {
  block: BlockNumber,
  noun: Schema.String
}) {
  override get message() {
    return `no job or proof of ${this.noun} ${this.block} is stored: \`lignum jobs list\` shows all jobs`
  }
}

const block = Argument.Int("block").pipe(
  Argument.withSchema(Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))),
  Argument.map((number) => BlockNumber.make(number)),
  Argument.withDescription("Number of the block, or of the batch for an existing L2")
)

export const jobsForget = Command.make(
  "forget",
  { block, ...configurationOrOperator, json },
  Effect.fn(function*({ block, json, ...given }) {
    const { desk, node } = yield* openDesk(given)
    const { one } = unitOf(node && (yield* hasSource(node)))
    const { jobs, proofs } = yield* desk.forget(block)
    if (jobs.length + proofs === 0) return yield* new NothingToForget({ block, noun: one })
    if (json) return yield* Console.log(JSON.stringify({ block, jobs, proofs }))
    const deleted = `deleted ${countOf(jobs.length, "job")} and ${countOf(proofs, "proof")} of ${one} ${block}`
    yield* Console.log(`${deleted}. If the ${one} is not settled, the node gets a new proof.`)
  }, Effect.scoped)
).pipe(
  Command.withDescription("Delete the jobs and proofs that contain a block, so that it is proven again"),
  Command.withExamples([{ command: "lignum jobs forget 6 --config prover.json", description: "Prove block 6 again" }])
)
