/**
 * Asks the ledger for witnesses until it answers, and raises alarms meanwhile.
 */
import { Effect } from "effect"
import { findAny } from "../../chains/ledger/Failover.ts"
import { askingLedger } from "../../chains/ledger/Follower.ts"
import { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import type { BlockNumber } from "../../domain/Amount.ts"
import type { BlockWitness } from "../../domain/BlockWitness.ts"
import type { BlockHash } from "../../domain/Hash.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { retry, retryForever } from "../../platform/telemetry/Retry.ts"

/** Returns the witness of another block than `hash` only if every server has replaced that block. */
export type WitnessReader = (block: BlockNumber, hash?: BlockHash) => Effect.Effect<BlockWitness>

export const makeWitnessReader: Effect.Effect<WitnessReader, never, LedgerSource | Alarms> = Effect.gen(function*() {
  const ledger = yield* LedgerSource
  const alarms = yield* Alarms
  return (block, hash) =>
    findAny(ledger, (server) => server.witness(block), ({ header }) => hash === undefined || header.hash === hash).pipe(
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
