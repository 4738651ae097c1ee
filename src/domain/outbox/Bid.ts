/**
 * The rules that every sender follows before it signs: the node, `post`, `deploy` and the commands
 * that move a prover's money (ND-3). Pure: facts go in, and out comes a gas limit with fees, or the
 * reason to wait.
 */
import { Result } from "effect"
import type { Hold } from "./OutboxActivity.ts"
import type { Cost } from "./Budget.ts"
import {
  type Fees,
  type GasMarket,
  initialFees,
  type PriceBound,
  bumpFee,
  replacementOffer,
  stopLoss,
  type TooDear,
  defaultMinPriorityFeePerGas,
  withTipLimit
} from "./GasPolicy.ts"
import { type Earnings, overBudgets } from "./NetBudget.ts"
import { emptyGas, gasLimit, type Margin, defaultMargin } from "./TransactionSize.ts"

/** An operator's limits. Fees are in wei per gas. */
export interface SenderLimits {
  /** The stop-loss: no transaction offers more. */
  readonly maxFeePerGas: bigint
  /** The highest tip. It takes precedence over the lowest. */
  readonly maxPriorityFeePerGas: bigint
  /** The lowest tip. Default: {@link defaultMinPriorityFeePerGas}. */
  readonly minPriorityFeePerGas?: bigint | undefined
  /** The most wei that L1 may take for gas in 24 hours, beyond confirmed earnings. Default: no limit. */
  readonly dailyBudget?: bigint | undefined
  /**
   * The same for all gas, without an offset by earnings. It applies only if `dailyBudget` is set. Default: five times
   * `dailyBudget`.
   */
  readonly grossDailyBudget?: bigint | undefined
}

/** L1's gas prices, the account's balance, and its recent spendings and earnings. */
export interface Funds {
  /** Milliseconds since 1970. */
  readonly now: number
  readonly market: GasMarket
  readonly balance: bigint
  /** Those of the last day at least. */
  readonly spendings: ReadonlyArray<Cost>
  /** Default: nothing offsets the spendings. */
  readonly earnings?: Earnings | undefined
}

/** A transaction that is not signed yet. */
export interface Candidate {
  /** L1's estimate of its gas. */
  readonly gas: bigint
  /** The wei that it transfers. They do not count against the budget. Default: 0. */
  readonly value?: bigint
  /** The highest price of gas that it is worth. Default: the stop-loss. */
  readonly bound?: PriceBound
  /** Default: the usual one. */
  readonly margin?: Margin | undefined
}

/** The terms to sign a transaction with. */
export interface Bid {
  /** The gas limit. */
  readonly gas: bigint
  readonly fees: Fees
}

/** Why there is no bid. */
export type NoBid = Extract<Hold, { readonly _tag: "GasTooDear" | "BudgetSpent" | "AccountEmpty" }>

/** The most that L1 can charge for a bid, in wei. */
export const worstCostOf = ({ fees, gas }: Bid): bigint => gas * fees.maxFeePerGas

/** L1's prices, with the suggested tip brought within the operator's limits. */
export const marketWithin = (limits: SenderLimits, market: GasMarket): GasMarket => {
  const { maxPriorityFeePerGas, minPriorityFeePerGas = defaultMinPriorityFeePerGas } = limits
  return withTipLimit(market, maxPriorityFeePerGas, minPriorityFeePerGas)
}

/**
 * The tip of an update that would lose money at the suggested one. The fund refunds an eighth of the base fee (RW-11).
 */
export const lowTipAt = (limits: SenderLimits, baseFee: bigint): bigint => {
  return marketWithin(limits, { baseFee, priorityFee: baseFee / 8n }).priorityFee
}

/** Wraps a price and the bound that it exceeds as a `GasTooDear` hold. */
const tooExpensive = (reason: TooDear): NoBid => ({ _tag: "GasTooDear", ...reason })

/** The fees of a first transaction, or of one that must outbid `pending`. */
const feesFor = (
  limits: SenderLimits,
  suggested: GasMarket,
  bound: PriceBound,
  pending: Fees | undefined
): Result.Result<Fees, NoBid> => {
  const market = marketWithin(limits, suggested)
  const fees = pending === undefined
    ? initialFees(market, bound)
    : replacementOffer(pending, market, bound, limits.maxPriorityFeePerGas)
  return Result.mapError(fees, tooExpensive)
}

/**
 * Returns the bid if its worst cost fits into the daily budgets, or if there is no budget. Otherwise fails with
 * `BudgetSpent`.
 */
const withinBudget = (limits: SenderLimits, funds: Funds, bid: Bid): Result.Result<Bid, NoBid> => {
  const { dailyBudget, grossDailyBudget } = limits
  if (dailyBudget === undefined) return Result.succeed(bid)
  const { earnings, now, spendings } = funds
  const hold = overBudgets({ dailyBudget, grossDailyBudget }, spendings, earnings, worstCostOf(bid), now)
  return hold === undefined ? Result.succeed(bid) : Result.fail(hold)
}

/** Returns the bid if the balance covers its worst cost plus `value`, and otherwise fails with `AccountEmpty`. */
const withinBalance = ({ balance }: Funds, bid: Bid, value: bigint): Result.Result<Bid, NoBid> => {
  const needed = worstCostOf(bid) + value
  return needed <= balance ? Result.succeed(bid) : Result.fail({ _tag: "AccountEmpty", balance, needed })
}

/** The bid with the widest margin whose worst cost fits into the budget, and into the balance beside the value. */
export const widestBid = (
  limits: SenderLimits,
  funds: Funds,
  { gas, margin: { least, wanted } = { least: defaultMargin, wanted: defaultMargin }, value = 0n }: Candidate,
  fees: Fees
): Result.Result<Bid, NoBid> => {
  // A mempool refuses a limit below an empty transaction's, and then no receipt would show the fault.
  const estimate = gas > emptyGas ? gas : emptyGas
  for (let margin = wanted;; margin = Math.max(Math.floor(0.9 * margin), least)) {
    const bid = { gas: gasLimit(estimate, funds.market.blockGasLimit, margin), fees }
    const checked = Result.flatMap(withinBudget(limits, funds, bid), () => withinBalance(funds, bid, value))
    if (Result.isSuccess(checked) || margin <= least) return checked
  }
}

/**
 * The bid for a transaction. At its worst price, it fits into the budget and the balance.
 *
 * @param pending the fees of the transaction that it replaces
 */
export const bidFor = (
  limits: SenderLimits,
  funds: Funds,
  { bound = stopLoss(limits.maxFeePerGas), ...candidate }: Candidate,
  pending?: Fees
): Result.Result<Bid, NoBid> => {
  const offered = feesFor(limits, funds.market, bound, pending)
  return Result.flatMap(offered, (fees) => widestBid(limits, funds, candidate, fees))
}

/**
 * The bid for an empty transaction that takes the place of another one.
 *
 * @param committed the worst cost of what is signed with this nonce. Up to it, no budget is needed.
 * @param pending the fees to outbid, if L1 has the other transaction
 */
export const cancellationBid = (
  limits: SenderLimits,
  funds: Funds,
  committed: bigint,
  pending?: Fees
): Result.Result<Bid, NoBid> =>
  feesFor(limits, funds.market, stopLoss(limits.maxFeePerGas), pending).pipe(
    Result.map((fees): Bid => ({ gas: emptyGas, fees })),
    Result.flatMap((bid) => worstCostOf(bid) <= committed ? Result.succeed(bid) : withinBudget(limits, funds, bid))
  )

/**
 * Says why a late transaction is not replaced. Undefined if it may be.
 *
 * Each replacement must raise both fees, so the limits allow only a few. While the pending fees
 * cover the market, the last two are saved for a jump of the base fee and for a cancellation.
 */
export const savesLastRaises = (limits: SenderLimits, suggested: GasMarket, pending: Fees): NoBid | undefined => {
  const { baseFee, priorityFee } = marketWithin(limits, suggested)
  if (pending.maxPriorityFeePerGas < priorityFee || pending.maxFeePerGas < baseFee + priorityFee) return undefined
  const afterThree = (fee: bigint) => bumpFee(bumpFee(bumpFee(fee)))
  const price = afterThree(pending.maxFeePerGas)
  const tip = afterThree(pending.maxPriorityFeePerGas)
  if (price > limits.maxFeePerGas) return tooExpensive({ price, bound: stopLoss(limits.maxFeePerGas) })
  if (tip <= limits.maxPriorityFeePerGas) return undefined
  return tooExpensive({ price: tip, bound: { _tag: "Tip", price: limits.maxPriorityFeePerGas } })
}
