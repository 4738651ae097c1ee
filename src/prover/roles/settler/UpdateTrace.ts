/**
 * Traces this node's updates from the outbox to the claim of their rewards. A restart forgets the blocks of a pending
 * update.
 */
import { Clock, Effect } from "effect"
import type { BlockHash, TransactionHash } from "../../../domain/Hash.ts"
import type { OutboxActivity } from "../../../domain/outbox/OutboxActivity.ts"
import type { Outgoing } from "../../../domain/outbox/Outgoing.ts"
import type { UpdatePlan } from "../../../domain/settling/UpdatePlan.ts"
import { recordStage } from "../../../platform/telemetry/Traces.ts"
import type { FinishedTransaction } from "../outbox/Outbox.ts"

/** The stages of a transaction, in order. */
const stages = ["sent", "included", "confirmed"] as const

/** The maximum number of blocks that are tracked until the next claim. */
const maxUnpaid = 1_000

export const makeUpdateTrace = () => {
  /** The last update, how many stages it has passed, and when it passed the last one. */
  let update: { readonly blocks: ReadonlyArray<BlockHash>; readonly passed: number; readonly since: number } = {
    blocks: [],
    passed: 0,
    since: 0
  }
  let unpaid: ReadonlyArray<BlockHash> = []

  const pass = Effect.fnUntraced(function*(upTo: (typeof stages)[number], transaction: TransactionHash) {
    const next = stages.slice(update.passed, stages.indexOf(upTo) + 1)
    for (const stage of next) {
      yield* recordStage(stage, update.blocks, update.since, { transaction })
      update = { ...update, passed: update.passed + 1, since: yield* Clock.currentTimeMillis }
    }
  })

  return {
    /** The settler begins to build an update. */
    begins: ({ pieces }: UpdatePlan) =>
      Effect.map(Clock.currentTimeMillis, (since) => {
        const blocks = pieces.flatMap(({ statement }) => statement.leaves.map(({ blockHash }) => blockHash))
        update = { blocks, passed: 0, since }
      }),
    waits: (outgoing: Outgoing, { _tag }: OutboxActivity) =>
      outgoing.kind === "update"
        ? pass(_tag === "Confirming" ? "included" : "sent", outgoing.newest.hash)
        : Effect.void,
    ended: Effect.fnUntraced(function*({ outgoing, succeeded, transaction }: FinishedTransaction) {
      if (!succeeded) return
      if (outgoing.kind === "update") {
        yield* pass("confirmed", transaction)
        unpaid = [...unpaid, ...update.blocks].slice(-maxUnpaid)
      }
      if (outgoing.kind === "claim") {
        yield* recordStage("claimed", unpaid, undefined, { transaction })
        unpaid = []
      }
    })
  }
}
