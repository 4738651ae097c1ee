/**
 * Lets a ledger follow only the revert that the registry's state confirms (CP-4). Logs are one provider's word,
 * and a rebuild cannot be undone.
 */
import { Effect } from "effect"
import { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import type { RollupView } from "../../chains/l1/RollupView.ts"
import { retryForever } from "../../platform/telemetry/Retry.ts"
import type { Reverted } from "../ledger/LedgerTables.ts"
import type { RevertFollowerOptions } from "./RevertFollower.ts"

type Rebuild = RevertFollowerOptions["rebuild"]

/** The number of reverts so far, and the proven tip's number at the last one. */
interface NewestRevert {
  readonly generation: number
  readonly tip: number
}

interface Ports {
  readonly present: RollupView["Service"]["present"]
  /** The registry's newest revert as of an L1 block. */
  readonly newestRevert: (block: number) => Effect.Effect<NewestRevert, L1StepFailed>
  readonly rebuild: Rebuild
}

const asking = { what: "follow a revert", pause: { first: "250 millis", longest: "1 minute" }, reportAfter: 0 } as const

const isConfirmed = Effect.fnUntraced(function*({ newestRevert, present }: Ports, revert: Reverted) {
  const { block, reverts } = yield* present
  const place = reverts.findLastIndex(({ event, tip }) => {
    return event.generation === revert.generation && tip.hash === revert.tip.hash
  })
  if (place < 0) return false
  const { generation, tip } = yield* newestRevert(block.number)
  // The ledger has followed an older revert, or L1 would have had no later checkpoint to revert.
  if (revert.generation < generation) return false
  if (generation >= 1 && revert.generation === generation && revert.tip.number === tip) return true
  // An invented revert must not hold up a later one.
  if (place < reverts.length - 1) return false
  const reason = `the logs show a revert to block ${revert.tip.number} that the registry does not have, ` +
    "so the ledger does not follow it. Check the first L1 provider"
  return yield* new L1StepFailed({ step: `confirming revert ${revert.generation}`, reason })
})

/** Waits until the registry confirms a revert. Returns false if it is an older one, or the view no longer has it. */
export const confirmedRebuild = (ports: Ports): Rebuild => (revert) =>
  Effect.flatMap(
    retryForever(isConfirmed(ports, revert), asking),
    (confirmed) => confirmed ? ports.rebuild(revert) : Effect.succeed(false)
  )
