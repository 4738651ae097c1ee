/**
 * Pays for every block into the settlement fund (RW-11), before the block's checkpoint is registered. Nothing here
 * fails: a deposit that cannot be made is a warning, and a later one makes up for it.
 */
import { Effect, Struct } from "effect"
import { encodeFunctionData } from "viem"
import { type Allowance, allowedFor, startAllowance, withProgress, withSigned } from "../../domain/Allowance.ts"
import type { Checkpoint } from "../../domain/Checkpoint.ts"
import { hasFund, type MarketRules, noMarketRules, type WithMarket } from "../../domain/contracts/MarketRules.ts"
import { ether } from "../../domain/Ether.ts"
import {
  blockCost,
  checkpointGas,
  type Deposit,
  depositDue,
  depositGrant,
  keptCheckpoints,
  limitDeposit
} from "../../domain/fees/FundDeposit.ts"
import { advanceFor } from "../../domain/fees/MarketSizing.ts"
import { depositRules } from "../../domain/fees/RefundSizing.ts"
import type { Address } from "../../domain/Hash.ts"
import { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import { rewardVaultAbi } from "../../chains/l1/contracts/abi.ts"
import { headOf } from "../../chains/l1/view/Head.ts"
import { TxManager } from "../../chains/l1/account/TxManager.ts"
import { L1Account } from "../../chains/l1/account/L1Account.ts"
import type { PaymentBudget } from "../config/PaymentBudget.ts"
import type { PaymentLimit } from "./PaymentLimit.ts"
import { PostingGetters } from "./PostingGetters.ts"
import type { PosterState } from "./PosterState.ts"

export interface FundOptions {
  /** The rollup's parameters. With them, no provider can invent other rules. Default: the provider is trusted. */
  readonly parameters?: WithMarket | undefined
  /** What the fund holds beyond the cost of the blocks that wait. Default: two updates at the highest base fee. */
  readonly advance?: bigint | undefined
  /** Blocks between checkpoints. With it, deposits include the refund of ancestry proofs. */
  readonly checkpointInterval?: number | undefined
  /** The maximum that deposits and prover fees may take in 24 hours. Default: no limit. */
  readonly paymentBudget?: PaymentBudget | undefined
}

const step = "paying into the settlement fund"

/** Explains why a deposit is less than is due: the account's balance, or the allowance for its blocks. */
const explainLimit = ({ amount, limitedBy }: Deposit, due: bigint, account: string): string =>
  `the settlement fund gets ${ether(amount, due)} of the ${ether(due, amount)} that are due, ` + (
    limitedBy === "balance"
      ? `because ${account} keeps the ether for ${keptCheckpoints} more checkpoints. Send ether to it`
      : "because this program's blocks can cost no more. Later checkpoints pay the rest. If this goes on, look up " +
        "the vault's `settlementFund` in a block explorer: if it holds enough, replace the L1 provider"
  )

/**
 * The maximum factor by which a successor contract raises the deposits if only one provider reports it. A sole provider
 * could invent one.
 */
const maxUnconfirmedRaise = 4n

/** Returns the wei that one block costs the settlement fund at the highest refunded base fee. */
const costOf = (rules: MarketRules, { checkpointInterval = 1 }: FundOptions): bigint => {
  return blockCost(depositRules(rules, checkpointInterval), rules.refundMaxBaseFee)
}

/**
 * Returns the refund rules to use after an upgrade (ST-10): those that were read, unless a sole provider reports an
 * implausible rise.
 */
const successorRules = Effect.fnUntraced(function*(
  read: MarketRules,
  configured: MarketRules,
  options: FundOptions
): Effect.fn.Return<MarketRules, never, PostingGetters> {
  if (
    (yield* PostingGetters).isCrossChecked || costOf(read, options) <= maxUnconfirmedRaise * costOf(configured, options)
  )
    return read
  yield* Effect.logWarning(
    `the only L1 provider shows a successor that refunds over ${maxUnconfirmedRaise} times as much as join.json says, so the ` +
      "deposits stay as they were. If that is true, run `lignum decide` and restart this program"
  )
  return configured
})

/**
 * Returns the market rules for deposits, or undefined without a settlement fund. Fails if `parameters` has a fund, and
 * the vault's rules on L1 are other ones. The refund rules are not compared, because an upgrade may change them.
 */
const readRules = Effect.fnUntraced(function*(
  options: FundOptions,
  isUpgraded: boolean
): Effect.fn.Return<MarketRules | undefined, L1StepFailed, PostingGetters> {
  const { parameters } = options
  if (parameters !== undefined && !hasFund(parameters)) return undefined
  const rules = yield* (yield* PostingGetters).fundRules
  if (parameters === undefined) return rules
  // Only the vault's rules are compared, because the program may start before or after a successor is activated.
  if (Struct.keys(noMarketRules).every((name) => rules?.[name] === parameters.market?.[name])) {
    return isUpgraded ? yield* successorRules(rules!, parameters.market!, options) : parameters.market
  }
  const reason = "L1 shows other market rules than the rollup's parameters. Run `lignum check deployment`"
  return yield* new L1StepFailed({ step, reason })
})

/** The block up to which the fees are paid. Another account may have registered later ones, without a deposit. */
const lastPaidBlock = ({ paid, seen }: PosterState): number => {
  const live = [seen.behind, ...seen.beyond.map(({ checkpoint }) => checkpoint)]
  return (live.find(({ totalProverFees }) => totalProverFees >= paid) ?? headOf(seen)).number
}

interface Fund {
  readonly rules: MarketRules
  readonly advance: bigint
  /** The number of upgrades before these rules. */
  readonly upgrades: number
  allowance: Allowance
}

export class FundKeeper {
  readonly #options: FundOptions
  readonly #vault: Address
  readonly #limit: PaymentLimit
  readonly #firstBlock: number
  /** The fund's rules and allowance. Undefined until they were read from L1. */
  #fund: Fund | "none" | undefined
  /** About the prover fees of one checkpoint. */
  #fees = 0n
  /** The last occasion that has got its deposit. A fund that always seems empty must not hold up the checkpoints. */
  #served: string | undefined
  /** The checkpoint that was warned of, while the fund lacks something. */
  #warned: string | undefined

  constructor(options: FundOptions, vault: Address, start: PosterState, limit: PaymentLimit) {
    this.#options = options
    this.#vault = vault
    this.#limit = limit
    this.#firstBlock = lastPaidBlock(start)
  }

  /**
   * Deposits what the fund lacks for the blocks up to a checkpoint. Returns false if the state's nonce is still free.
   *
   * @param fees the unpaid prover fees for each checkpoint, for which the account keeps ether
   */
  deposit(
    checkpoint: Checkpoint,
    state: PosterState,
    fees: bigint
  ): Effect.Effect<boolean, never, L1Account | PostingGetters | TxManager> {
    return Effect.gen({ self: this }, function*() {
      if (fees > 0n) this.#fees = fees
      const { predecessors } = state.seen
      const isOutdated = this.#fund === undefined || (this.#fund !== "none" && this.#fund.upgrades !== predecessors)
      const fund = this.#fund = isOutdated ? yield* this.#open(predecessors) : this.#fund!
      const occasion = [checkpoint.id, state.head, state.seen.reorganisations].join()
      if (fund === "none" || this.#served === occasion) return false
      const planned = yield* this.#plan(fund, checkpoint, state)
      const value = yield* this.#limit.allowed("deposits", state.nonce, planned)
      if (value < planned) this.#warned = checkpoint.id
      if (value === 0n) return false
      yield* this.#limit.count(state.nonce, value)
      const data = encodeFunctionData({ abi: rewardVaultAbi, functionName: "fundSettlement" })
      const onSigned = (): void => void (fund.allowance = withSigned(fund.allowance, state.nonce, value))
      const call = { step, transaction: { to: this.#vault, value, data }, onSigned }
      const outcome = yield* (yield* TxManager).offer(state.nonce, [call])
      if (outcome === "included" || outcome === "lost") this.#served = occasion
      return true
    }).pipe(Effect.catch(({ message }) => Effect.as(this.#warn(checkpoint, message), false)))
  }

  /** Waits until a deposit that fell short is to be tried again, because no further checkpoint may come. */
  untilRetry(): Effect.Effect<void> {
    if (this.#warned === undefined) return Effect.never
    return Effect.delay(Effect.sync(() => void (this.#served = undefined)), "1 minute")
  }

  /**
   * Reads the fund's rules after a start or an upgrade. It keeps the allowance, so that no invented upgrade renews it.
   */
  #open(upgrades: number): Effect.Effect<Fund | "none", L1StepFailed, PostingGetters> {
    return Effect.map(readRules(this.#options, upgrades > 0), (read) => {
      this.#warned = undefined
      if (read === undefined) return "none"
      const rules = depositRules(read, this.#options.checkpointInterval ?? 1)
      const advance = this.#options.advance ?? advanceFor(rules)
      const kept = typeof this.#fund === "object" ? this.#fund.allowance : undefined
      const allowance = kept ?? startAllowance(BigInt(this.#firstBlock), depositGrant(rules, advance).once)
      return { rules, advance, upgrades, allowance }
    })
  }

  /** Returns the wei to deposit now: what is due, limited by the allowance and the account's balance. */
  #plan(fund: Fund, checkpoint: Checkpoint, state: PosterState): Effect.Effect<bigint, never, L1Account> {
    return Effect.gen({ self: this }, function*() {
      const account = yield* L1Account
      const { baseFee, fund: held, seen: { tip } } = state
      const { advance, rules } = fund
      fund.allowance = withProgress(fund.allowance, BigInt(checkpoint.number), depositGrant(rules, advance))
      const due = depositDue(rules, { fund: held, advance, waitingBlocks: checkpoint.number - tip.number, baseFee })
      const checkpointCost = checkpointGas * baseFee + this.#fees
      const deposit = limitDeposit(due, allowedFor(fund.allowance, state.nonce), state.balance, checkpointCost)
      if (due === 0n) this.#warned = undefined
      if (deposit.limitedBy !== undefined) yield* this.#warn(checkpoint, explainLimit(deposit, due, account.address))
      return deposit.amount
    })
  }

  /** Logs that a deposit has failed or fallen short, once for each checkpoint. */
  #warn({ id }: Checkpoint, message: string): Effect.Effect<void> {
    if (this.#warned === id) return Effect.void
    this.#warned = id
    return Effect.logWarning(`${message}. Checkpoints go on, but provers may get less than their gas back`)
  }
}
