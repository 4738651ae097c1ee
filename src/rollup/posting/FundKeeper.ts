/**
 * Pays for every block into the settlement fund (RW-11), before the block's checkpoint is registered. Nothing here
 * fails: a deposit that cannot be made is a warning, and a later one makes up for it.
 */
import { Effect, Struct } from "effect"
import { encodeFunctionData, type PublicClient } from "viem"
import { type Allowance, allowedFor, startAllowance, withProgress, withSigned } from "../../domain/Allowance.ts"
import type { Checkpoint } from "../../domain/Checkpoint.ts"
import { hasFund, type MarketRules, noMarketRules, type WithMarket } from "../../domain/contracts/MarketRules.ts"
import { ether } from "../../domain/Ether.ts"
import { type Deposit, depositDue, depositGrant, keptCheckpoints, limitDeposit } from "../../domain/fees/FundDeposit.ts"
import { advanceFor } from "../../domain/fees/MarketSizing.ts"
import { depositRules } from "../../domain/fees/RefundSizing.ts"
import { L1StepFailed, onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import { offerBurst } from "../../chains/l1/account/Burst.ts"
import { readerOf } from "../../chains/l1/account/Inclusion.ts"
import { type PaidContracts, payerOf } from "../../chains/l1/account/Registration.ts"
import { rewardVaultAbi } from "../../chains/l1/contracts/abi.ts"
import { headOf } from "../../chains/l1/view/Head.ts"
import type { Standing } from "./PosterState.ts"
import { readFundRules } from "./PostingGetters.ts"

export interface FundOptions {
  /** The rollup's parameters. With them, no provider can invent other rules. Default: L1 is believed. */
  readonly parameters?: WithMarket | undefined
  /** What the fund holds beyond the cost of the blocks that wait. Default: two updates at the highest base fee. */
  readonly advance?: bigint | undefined
  /** Blocks between checkpoints. With it, deposits include the refund of ancestry proofs. */
  readonly checkpointInterval?: number | undefined
}

/** What the account must have for a checkpoint and its payment, in gas at the base fee. An offer allows for twice it. */
export const checkpointGas = 600_000n

const step = "paying into the settlement fund"

const explainLimit = ({ amount, limitedBy }: Deposit, due: bigint, account: string): string =>
  `the settlement fund gets ${ether(amount)} of the ${ether(due)} that are due, ` + (
    limitedBy === "balance"
      ? `because ${account} keeps the ether for ${keptCheckpoints} more checkpoints. Send ether to it`
      : "because this program's blocks can cost no more. Later checkpoints pay the rest. If this goes on, look up " +
        "the vault's `settlementFund` in a block explorer: if it holds enough, replace the L1 provider"
  )

/** Reads the rules from L1. Fails if they are not the configured ones. */
const readRules = Effect.fnUntraced(function*(
  client: PublicClient,
  { deployment, parameters }: PaidContracts & FundOptions
): Effect.fn.Return<MarketRules | undefined, L1StepFailed> {
  if (parameters !== undefined && !hasFund(parameters)) return undefined
  const rules = yield* onL1Step(step, () => readFundRules(client, deployment))
  if (parameters === undefined) return rules
  // Only the vault's rules are compared, because the program may start before or after a successor takes office.
  if (Struct.keys(noMarketRules).every((name) => rules?.[name] === parameters.market?.[name])) return parameters.market
  const reason = "L1 shows other market rules than the rollup's parameters. Run `lignum check deployment`"
  return yield* new L1StepFailed({ step, reason })
})

/** The block up to which the fees are paid. Another account may have registered later ones, without a deposit. */
const lastPaidBlock = ({ paid, seen }: Standing): number => {
  const live = [seen.behind, ...seen.beyond.map(({ checkpoint }) => checkpoint)]
  return (live.find(({ totalProverFees }) => totalProverFees >= paid) ?? headOf(seen)).number
}

interface Fund {
  readonly rules: MarketRules
  readonly advance: bigint
  allowance: Allowance
}

export class FundKeeper {
  readonly #contracts: PaidContracts & FundOptions
  readonly #client: PublicClient
  readonly #firstBlock: number
  /** Undefined until L1 has told its rules. */
  #fund: Fund | "none" | undefined
  /** About the prover fees of one checkpoint. */
  #fees = 0n
  /** The last occasion that has got its deposit. A fund that always seems empty must not hold up the checkpoints. */
  #served: string | undefined
  /** The checkpoint that was warned of, while the fund lacks something. */
  #warned: string | undefined

  constructor(contracts: PaidContracts & FundOptions, start: Standing) {
    this.#contracts = contracts
    this.#client = readerOf(payerOf(contracts))
    this.#firstBlock = lastPaidBlock(start)
  }

  /**
   * Deposits what the fund lacks for the blocks up to a checkpoint. Returns false if the standing's nonce is still free.
   *
   * @param fees the unpaid prover fees for each checkpoint, for which the account keeps ether
   */
  deposit(checkpoint: Checkpoint, standing: Standing, fees: bigint): Effect.Effect<boolean> {
    return Effect.gen({ self: this }, function*() {
      if (fees > 0n) this.#fees = fees
      const fund = this.#fund ??= yield* this.#open()
      const occasion = [checkpoint.id, standing.head, standing.seen.reorganisations].join()
      if (fund === "none" || this.#served === occasion) return false
      const value = yield* this.#plan(fund, checkpoint, standing)
      if (value === 0n) return false
      const data = encodeFunctionData({ abi: rewardVaultAbi, functionName: "fundSettlement" })
      const onSigned = (): void => void (fund.allowance = withSigned(fund.allowance, standing.nonce, value))
      const call = { step, transaction: { to: this.#contracts.deployment.vault, value, data }, onSigned }
      if ((yield* offerBurst(payerOf(this.#contracts), standing.nonce, [call])) !== "unsent") this.#served = occasion
      return true
    }).pipe(Effect.catch(({ message }) => Effect.as(this.#warn(checkpoint, message), false)))
  }

  /** Waits until a deposit that fell short is to be tried again, because no further checkpoint may come. */
  untilRetry(): Effect.Effect<void> {
    if (this.#warned === undefined) return Effect.never
    return Effect.delay(Effect.sync(() => void (this.#served = undefined)), "1 minute")
  }

  #open(): Effect.Effect<Fund | "none", L1StepFailed> {
    return Effect.map(readRules(this.#client, this.#contracts), (read) => {
      this.#warned = undefined
      if (read === undefined) return "none"
      const rules = depositRules(read, this.#contracts.checkpointInterval ?? 1)
      const advance = this.#contracts.advance ?? advanceFor(rules)
      return { rules, advance, allowance: startAllowance(BigInt(this.#firstBlock), depositGrant(rules, advance).once) }
    })
  }

  #plan(fund: Fund, checkpoint: Checkpoint, standing: Standing): Effect.Effect<bigint, L1StepFailed> {
    return Effect.gen({ self: this }, function*() {
      const { account, deployment } = this.#contracts
      const { baseFee, seen: { block, tip } } = standing
      const { advance, rules } = fund
      fund.allowance = withProgress(fund.allowance, BigInt(checkpoint.number), depositGrant(rules, advance))
      const vault = { address: deployment.vault, abi: rewardVaultAbi, blockNumber: BigInt(block.number) } as const
      const held = yield* onL1Step(step, () => this.#client.readContract({ ...vault, functionName: "settlementFund" }))
      const due = depositDue(rules, { fund: held, advance, waitingBlocks: checkpoint.number - tip.number, baseFee })
      const checkpointCost = checkpointGas * baseFee + this.#fees
      const deposit = limitDeposit(due, allowedFor(fund.allowance, standing.nonce), standing.balance, checkpointCost)
      if (due === 0n) this.#warned = undefined
      if (deposit.limitedBy !== undefined) yield* this.#warn(checkpoint, explainLimit(deposit, due, account.address))
      return deposit.amount
    })
  }

  #warn({ id }: Checkpoint, message: string): Effect.Effect<void> {
    if (this.#warned === id) return Effect.void
    this.#warned = id
    return Effect.logWarning(`${message}. Checkpoints go on, but provers may get less than their gas back`)
  }
}
