/**
 * The rollup's price rule, and the operator's settings for voting on the price.
 */
import { Context, Effect, Option } from "effect"
import { ProverGas } from "../../../domain/Amount.ts"
import type { MarketRules } from "../../../domain/contracts/MarketRules.ts"
import type { PriceRule } from "../../../domain/fees/ProverPrice.ts"
import { type SettlementGas, type SignalCourse } from "../../../domain/fees/Quote.ts"
import { type FlagOptions } from "./Flagger.ts"

/**
 * The parts of the rollup's price rule that a quote needs, and the operator's flagging policy. The price rule is
 * consensus.
 */
export interface FeeOptions {
  readonly rule: PriceRule
  /** Prover gas of a full block. */
  readonly blockGas: ProverGas
  /** L1 gas of settlement. Without it, quotes do not include settlement. */
  readonly settlement?: {
    /** Used until L1 shows other figures. */
    readonly gas: SettlementGas
    readonly market?: MarketRules | undefined
    /** Wei per L1 gas, or none while it is unknown. Quotes wait for this effect, so it must complete quickly. */
    readonly l1GasPrice: Effect.Effect<Option.Option<bigint>>
  }
  /** How fast the L1 signal can rise. Without it, price bounds assume a constant signal. */
  readonly signal?: SignalCourse
  /** When to flag on L1. Without it, the node never flags. */
  readonly flagging?: FlagOptions
  /** The idle time from which L1 counts flags, in seconds. Default: 0 (FM-7). */
  readonly signalIdle?: number
}

export const FeeOptions = Context.Service<FeeOptions>("lignum/FeeOptions")
