/**
 * Asks the ledger for witnesses until it answers, and raises alarms meanwhile.
 */
import { Effect } from "effect"
import { askingLedger } from "../../chains/ledger/Follower.ts"
import { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import type { BlockNumber } from "../../domain/Amount.ts"
import type { BlockWitness } from "../../domain/BlockWitness.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { retry, retryForever } from "../../platform/telemetry/Retry.ts"

export type WitnessReader = (block: BlockNumber) => Effect.Effect<BlockWitness>

export const makeWitnessReader: Effect.Effect<WitnessReader, never, LedgerSource | Alarms> = Effect.gen(function*() {
  const ledger = yield* LedgerSource
  const alarms = yield* Alarms
  return (block) =>
    ledger.witness(block).pipe(
      retry({ ...askingLedger(`witness of block ${block}`), while: ({ exceededLimit }) => exceededLimit === undefined }),
      retryForever({
        what: `read the witness of block ${block}`,
        // Only the rollup's team can make a witness smaller.
        pause: "5 minutes",
        reportAfter: 0,
        alarm: ({ exceededLimit }) => ({ _tag: "WitnessTooLarge", block, limit: exceededLimit! })
      }),
      Effect.provideService(Alarms, alarms)
    )
})
