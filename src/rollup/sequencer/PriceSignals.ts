/**
 * Reads what L1 says about the price of proving: the overdue prover gas (FM-2) and the multiplier of the provers' fee
 * signal (FM-3). Both go into the next header. They are consensus' business, so it reads L1 directly and not through a
 * prover's node.
 */
import { Effect, Stream } from "effect"
import { BlockNumber } from "../../domain/Amount.ts"
import { GasTotals, overdueGas } from "../../domain/fees/Backlog.ts"
import { epochOf, multiplierIn, quietSignal } from "../../domain/fees/FeeSignal.ts"
import type { PriceSignals } from "../../domain/fees/NextHeader.ts"
import type { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import { type Rollup, RollupView } from "../../chains/l1/RollupView.ts"
import { retryStream } from "../../platform/telemetry/Retry.ts"

/**
 * Answers at once, from what it read last. Nothing is overdue and the multiplier is unknown until {@link
 * PriceSignalReader.follow} has read L1.
 */
export interface PriceSignalReader extends PriceSignals {
  /** Reads L1 and the ledger continuously. */
  readonly follow: Effect.Effect<never, never, RollupView | LedgerSource>
}

/**
 * The number of settled blocks that are read before the last one, because a reorg may take back L1's newest updates.
 */
const before = 1_000

/** Makes a reader that has not read anything yet, for a rollup whose contracts have these parameters. */
export const makePriceSignals = (parameters: ProtocolParameters): PriceSignalReader => {
  const gas = new GasTotals()
  let last: Rollup | undefined

  const blocks = Stream.unwrap(Effect.gen(function*() {
    const ledger = yield* LedgerSource
    const { tip } = yield* (yield* RollupView).present
    const genesis = yield* ledger.genesis
    // A stream that broke may have missed replaced blocks (CP-4). These are beyond the tip, so they are read again.
    return ledger.blocks(BlockNumber.make(Math.max(genesis.number, tip.number - before)))
  }))
  const readLedger = retryStream(blocks, { what: "read the ledger's blocks", pause: "1 second", reportAfter: 0 }).pipe(
    Stream.runForEach((header) => Effect.sync(() => gas.record(header.number, header.proverGasUsed))),
    // It is repeated without a limit, so no error remains.
    Effect.orDie
  )

  const readL1 = Effect.flatMap(RollupView, ({ changes }) =>
    Stream.runForEach(changes, (rollup) =>
      Effect.sync(() => {
        last = rollup
      })))

  return {
    overdue: (timestamp) => {
      const checkpoints = last?.beyond.map(({ checkpoint: { number }, registeredAt }) => ({ number, registeredAt })) ??
        []
      return overdueGas(
        gas,
        { tip: last?.tip.number ?? BlockNumber.make(0), checkpoints },
        timestamp,
        BigInt(parameters.targetLag)
      )
    },
    // The newest quorum is enough: flags below a quorum change nothing, and decay depends only on time.
    multiplier: (timestamp) =>
      last &&
      multiplierIn(
        parameters,
        last.raise === null ? quietSignal : { ...quietSignal, ...last.raise, raised: true },
        epochOf(parameters, timestamp)
      ),
    follow: Effect.andThen(Effect.all([readLedger, readL1], { concurrency: "unbounded" }), Effect.never)
  }
}
