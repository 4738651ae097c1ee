/**
 * Pays for every block into the settlement fund (RW-11), before the block's checkpoint is registered. Nothing here
 * fails: a deposit that cannot be made is a warning, and the next checkpoint makes up for it.
 */
import { Effect, Equal } from "effect"
import { encodeFunctionData, type PublicClient } from "viem"
import { hasFund, type MarketRules, type WithMarket } from "../domain/contracts/MarketRules.ts"
import { ether } from "../domain/Ether.ts"
import {
  type Allowance,
  type Deposit,
  firstAllowance,
  type FundTerms,
  keptCheckpoints,
  limitDeposit,
  withBlocksUpTo,
  withDeposit
} from "../domain/fees/DepositCap.ts"
import { depositDue } from "../domain/fees/FundDeposit.ts"
import { advanceFor } from "../domain/fees/MarketSizing.ts"
import { L1StepFailed, onL1Step } from "../chains/l1/account/AccountSteps.ts"
import { offerNext, type Payer, readerOf } from "../chains/l1/account/Inclusion.ts"
import { type PaidContracts, payerOf } from "../chains/l1/account/Registration.ts"
import { rewardVaultAbi } from "../chains/l1/contracts/abi.ts"
import { readFundRules } from "./PostingState.ts"

export interface FundOptions {
  /** The rollup's parameters. With them, no provider can invent other rules. Default: L1 is believed. */
  readonly parameters?: WithMarket | undefined
  /** What the fund holds beyond the cost of the blocks that wait. Default: two updates at the highest base fee. */
  readonly advance?: bigint | undefined
}

/** A checkpoint that is about to be registered, and L1 as of one block. */
export interface Occasion {
  readonly checkpoint: { readonly id: string; readonly number: number }
  readonly l1Block: number
  readonly tip: number
  readonly nonce: number
  /** The newest payment of prover fees. */
  readonly fees: bigint
}

export interface FundKeeper {
  /** Tells the registry's head, after which the checkpoints begin. Only the first call counts. */
  readonly startAfter: (head: number) => void
  /** What to deposit before the checkpoint; 0 if nothing is due, or nothing can be paid. */
  readonly plan: (occasion: Occasion) => Effect.Effect<bigint>
  /** Deposits a planned amount. Returns false if it failed, so that the nonce is free for the checkpoint. */
  readonly pay: (occasion: Occasion, amount: bigint) => Effect.Effect<boolean>
}

/** What the account must have for a checkpoint and its payment, in gas at the base fee. An offer allows for twice it. */
const checkpointGas = 600_000n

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
  if (parameters === undefined || Equal.equals(rules, parameters.market)) return rules
  const reason = "L1 shows other market rules than the rollup's parameters. Run `lignum check deployment`"
  return yield* new L1StepFailed({ step, reason })
})

/** Returns a payer that calls `signed` after each signature, before the transaction is sent. */
const afterSigning = (payer: Payer, signed: () => void): Payer => ({
  ...payer,
  account: {
    ...payer.account,
    signTransaction: async (transaction, options) => {
      const raw = await payer.account.signTransaction(transaction, options)
      signed()
      return raw
    }
  }
})

export const makeFundKeeper = (contracts: PaidContracts & FundOptions): FundKeeper => {
  const payer = payerOf(contracts)
  const client = readerOf(payer)
  const { account: { address }, deployment } = contracts
  const vault = { address: deployment.vault, abi: rewardVaultAbi } as const

  let head: number | undefined
  /** Undefined until L1 has told its rules, which never change. */
  let fund: { readonly terms: FundTerms; allowance: Allowance } | "none" | undefined
  /** The last checkpoint that has got its deposit, and the last one that was warned of. */
  let served: string | undefined
  let warned: string | undefined

  const warn = ({ checkpoint: { id } }: Occasion, message: string): Effect.Effect<void> => {
    if (warned === id) return Effect.void
    warned = id
    return Effect.logWarning(`${message}. Checkpoints go on, but provers may get less than their gas back`)
  }

  const openFund = Effect.fnUntraced(function*({ checkpoint }: Occasion) {
    const rules = yield* readRules(client, contracts)
    if (rules === undefined) return "none" as const
    const terms = { rules, advance: contracts.advance ?? advanceFor(rules) }
    return { terms, allowance: firstAllowance(terms, head ?? checkpoint.number) }
  })

  const readFacts = (blockNumber: bigint) =>
    onL1Step(step, () =>
      Promise.all([
        client.readContract({ ...vault, functionName: "settlementFund", blockNumber }),
        client.getBlock({ blockNumber }).then(({ baseFeePerGas }) => baseFeePerGas ?? 0n),
        client.getBalance({ address, blockNumber })
      ]))

  const plan = Effect.fnUntraced(function*(occasion: Occasion) {
    const { checkpoint, fees, l1Block, nonce, tip } = occasion
    fund ??= yield* openFund(occasion)
    if (fund === "none" || served === checkpoint.id) return 0n
    const { advance, rules } = fund.terms
    fund.allowance = withBlocksUpTo(fund.allowance, fund.terms, checkpoint.number)
    const [held, baseFee, balance] = yield* readFacts(BigInt(l1Block))
    const due = depositDue(rules, { fund: held, advance, waitingBlocks: checkpoint.number - tip, baseFee })
    const deposit = limitDeposit(due, fund.allowance, { nonce, balance, checkpointCost: checkpointGas * baseFee + fees })
    if (deposit.limitedBy !== undefined) yield* warn(occasion, explainLimit(deposit, due, address))
    return deposit.amount
  })

  const pay = Effect.fnUntraced(function*({ checkpoint, nonce }: Occasion, value: bigint) {
    if (fund === undefined || fund === "none") return false
    const open = fund
    // Only a signed deposit can reach L1, and it may do so even if offering it fails.
    const counting = afterSigning(payer, () => void (open.allowance = withDeposit(open.allowance, nonce, value)))
    const data = encodeFunctionData({ ...vault, functionName: "fundSettlement" })
    if (yield* offerNext(counting, step, { nonce, to: vault.address, value, data })) served = checkpoint.id
    return true
  })

  return {
    startAfter: (number) => void (head ??= number),
    plan: (occasion) => Effect.catch(plan(occasion), ({ message }) => Effect.as(warn(occasion, message), 0n)),
    pay: (occasion, amount) => Effect.catch(pay(occasion, amount), ({ message }) => Effect.as(warn(occasion, message), false))
  }
}
