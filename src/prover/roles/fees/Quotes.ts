/**
 * Quotes a transaction's fee, and the cap that keeps it valid for the next blocks (FM-4, FM-5).
 */
import { Effect, Option, Stream } from "effect"
import { ProverGas } from "../../../domain/Amount.ts"
import { L1 } from "../../../chains/l1/L1.ts"
import { highestSignalWithin, quote } from "../../../domain/fees/Quote.ts"
import { makeGasMeter } from "./GasMeter.ts"
import { FeeOptions } from "./FeeOptions.ts"
import type { PriceFollower } from "./PriceFollower.ts"

interface QuoteRequest {
  readonly proverGas: ProverGas
  readonly blocks: number
  readonly overdue?: ProverGas
  readonly highestSignal?: bigint
}

/** Returns the handler of `quote`, which computes a transaction's fee and fee cap from the newest block's price. */
export const makeQuotes = Effect.fnUntraced(function*(options: FeeOptions, prices: PriceFollower) {
  const settlementGas = options.settlement && (yield* makeGasMeter(options.settlement.gas))
  const deployedRules = Option.getOrUndefined(yield* Effect.serviceOption(L1))?.deployedRules
  /** The active market rules. A successor may refund other gas (ST-10). */
  const activeMarket = Effect.suspend(() => {
    const configured = options.settlement?.market
    return prices.isUpgraded() && configured && deployedRules
      ? Effect.orElseSucceed(deployedRules, () => configured)
      : Effect.succeed(configured)
  })
  return Effect.fn("FeeController.quote")(function*(asked: QuoteRequest) {
    const { settlement, signal } = options
    const l1GasPrice = settlement === undefined ? Option.none<bigint>() : yield* settlement.l1GasPrice
    const gas = settlementGas && (yield* settlementGas)
    const { block, price, signalMultiplier } = yield* Effect.orDie(
      Effect.flatMap(Stream.runHead(prices.changes), Effect.fromOption)
    )
    const highestSignal = asked.highestSignal ??
      (signal === undefined ? undefined : highestSignalWithin(signalMultiplier, asked.blocks, signal))
    return quote(
      { number: block, proverPrice: price, signalMultiplier },
      asked.proverGas,
      {
        rule: options.rule,
        blockGas: options.blockGas,
        blocks: asked.blocks,
        ...(asked.overdue === undefined ? {} : { overdue: asked.overdue }),
        ...(highestSignal === undefined ? {} : { highestSignal })
      },
      gas === undefined || Option.isNone(l1GasPrice)
        ? {}
        : { settlement: { gas, l1GasPrice: l1GasPrice.value, market: yield* activeMarket } }
    )
  })
})
