/**
 * One round of offering a transaction to L1, for `Inclusion.ts`. `domain/outbox/Bid.ts` decides the
 * terms, as it does for a node.
 */
import { Clock, Effect, Result } from "effect"
import { type Hex, keccak256, type LocalAccount, type PublicClient, type TransactionReceipt } from "viem"
import { ether, gwei } from "../../../domain/Ether.ts"
import { type Address, toAddress } from "../../../domain/Hash.ts"
import { type Bid, bidFor, type NoBid, savesLastRaises, type SenderLimits, worstCostOf } from "../../../domain/outbox/Bid.ts"
import { type Fees, type GasMarket, usualMaxFeePerGas, usualMaxPriorityFeePerGas } from "../../../domain/outbox/GasPolicy.ts"
import { emptyGas } from "../../../domain/outbox/TransactionSize.ts"
import { reasonOf } from "../contracts/DeploymentFailed.ts"
import { answerIn } from "../Providers.ts"
import { L1StepFailed, onL1Step } from "./AccountSteps.ts"
import { countPaid, countSigned, type GasBudget, type Slot, spendingsBeside } from "./GasBudget.ts"
import { signed } from "./Signer.ts"

/** An account with its limits. Fees are in wei per gas. A faulty provider may name any price. */
export interface Bidder {
  readonly account: LocalAccount
  /** Highest fee. Default: 100 gwei. */
  readonly maxFeePerGas?: bigint | undefined
  /** Highest tip. Default: 5 gwei. */
  readonly maxPriorityFeePerGas?: bigint | undefined
  /** Lowest tip. Default: 0.001 gwei. */
  readonly minPriorityFeePerGas?: bigint | undefined
  /** What gas may cost in 24 hours. Default: no limit. */
  readonly budget?: GasBudget | undefined
  /** Whether a node may use the account, too. Then another process's pending transaction is never replaced. */
  readonly shared?: boolean | undefined
}

/** A transaction with the nonce that it must have. Without `to`, it creates a contract. */
export interface NumberedTransaction {
  readonly nonce: number
  readonly to?: Address
  readonly data: Hex
  /** In wei. Default: 0. */
  readonly value?: bigint
}

/** A transaction on its way into a block. */
export interface Bidding {
  readonly by: Bidder & { readonly chainId: number }
  readonly client: PublicClient
  /** Names the transaction in errors. */
  readonly step: string
  readonly transaction: NumberedTransaction
  /** Its gas, if L1 cannot estimate that before the transactions ahead of it are in. */
  readonly estimate?: Effect.Effect<bigint, L1StepFailed>
  /** Runs after each signature. A signed transaction may reach L1 even if sending it fails. */
  readonly onSigned?: () => void
  /** What was offered so far, oldest first. */
  readonly offers: Array<{ readonly raw: Hex; readonly fees: Fees; readonly taken: boolean }>
}

export const limitsOf = (by: Bidder): SenderLimits => ({
  maxFeePerGas: by.maxFeePerGas ?? usualMaxFeePerGas,
  maxPriorityFeePerGas: by.maxPriorityFeePerGas ?? usualMaxPriorityFeePerGas,
  minPriorityFeePerGas: by.minPriorityFeePerGas,
  dailyBudget: by.budget?.daily
})

/** What L1 takes for gas at the moment. */
export const marketOf = async (client: PublicClient): Promise<GasMarket> => {
  const [{ baseFeePerGas, gasLimit }, priorityFee] = await Promise.all([client.getBlock(), client.estimateMaxPriorityFeePerGas()])
  return { baseFee: baseFeePerGas ?? 0n, priorityFee, blockGasLimit: gasLimit }
}

/** Why an account does not sign, and what its owner can do. */
export const explainNoBid = (hold: NoBid, account: string): string => {
  switch (hold._tag) {
    case "GasTooDear": {
      const [what, field] = hold.bound._tag === "Tip" ? ["a tip of ", "maxPriorityFeePerGas"] : ["", "maxFeePerGas"]
      return `L1 asks for ${what}${gwei(hold.price)} per gas, and the limit is ${gwei(hold.bound.price)}. ` +
        `Wait until gas is cheaper, or raise ${field}`
    }
    case "AccountEmpty":
      return `${account} has ${ether(hold.balance)}, and the transaction may cost ${ether(hold.needed)}`
    case "BudgetSpent": {
      const wait = hold.resumesAt === null ? "Wait until gas is cheaper" : `Wait until ${new Date(hold.resumesAt).toISOString()}`
      return `its gas may cost ${ether(hold.needed)}, and ${ether(hold.spent)} of the ${ether(hold.budget)} ` +
        `for 24 hours are spent. ${wait}, or raise dailyBudget`
    }
  }
}

const slotOf = ({ by, transaction }: Bidding): Slot => ({ account: toAddress(by.account.address), nonce: transaction.nonce })

/** Whether L1 has a transaction with the nonce, in a block or also pending. Another process may have sent it. */
export const hasNonce = ({ by, client, step, transaction }: Bidding, blockTag: "latest" | "pending") =>
  onL1Step(step, async () => (await client.getTransactionCount({ address: by.account.address, blockTag })) > transaction.nonce)

/** The terms of the next offer, or why there is none. */
const nextBid = Effect.fnUntraced(function*(bidding: Bidding): Effect.fn.Return<Result.Result<Bid, NoBid>, L1StepFailed> {
  const { by, client, offers, step, transaction } = bidding
  const { address } = by.account
  const { value = 0n } = transaction
  const [limits, last] = [limitsOf(by), offers.at(-1)]
  const [market, balance] = yield* onL1Step(step, () => Promise.all([marketOf(client), client.getBalance({ address })]))
  const saved = last !== undefined && offers.some(({ taken }) => taken) ? savesLastRaises(limits, market, last.fees) : undefined
  if (saved !== undefined) return Result.fail(saved)
  // L1 does not estimate a transfer of more than the account has.
  const gas = balance < value
    ? emptyGas
    : yield* bidding.estimate ?? onL1Step(step, () => client.estimateGas({ ...transaction, account: address, blockTag: "latest" }))
  const spendings = yield* spendingsBeside(by.budget, slotOf(bidding))
  return bidFor(limits, { now: yield* Clock.currentTimeMillis, market, balance, spendings }, { gas, value }, last?.fees)
})

/** Signs the transaction, and counts it against the budget. */
const sign = Effect.fnUntraced(function*(bidding: Bidding, bid: Bid) {
  const { by: { account, budget, chainId }, step, transaction } = bidding
  const raw = yield* Effect.mapError(
    signed(() => account.signTransaction({ type: "eip1559", chainId, ...transaction, gas: bid.gas, ...bid.fees })),
    ({ message }) => new L1StepFailed({ step, reason: message })
  )
  bidding.onSigned?.()
  if (budget !== undefined) yield* countSigned(budget, slotOf(bidding), worstCostOf(bid))
  return raw
})

const broadcast = ({ client }: Bidding, raw: Hex) =>
  Effect.result(Effect.tryPromise({ try: () => client.sendRawTransaction({ serializedTransaction: raw }), catch: (error) => error }))

/** Returns false if L1 keeps another transaction with the nonce, because the fees are too low to replace it. */
const send = Effect.fnUntraced(function*(bidding: Bidding, raw: Hex) {
  const sent = yield* broadcast(bidding, raw)
  if (Result.isSuccess(sent)) return true
  // A provider's pending count may leave out a transaction that its mempool has.
  if (/replacement transaction underpriced/i.test(answerIn(sent.failure) ?? "")) return false
  if (yield* hasNonce(bidding, "pending")) return answerIn(sent.failure) === undefined
  return yield* new L1StepFailed({ step: bidding.step, reason: reasonOf(sent.failure) })
})

/** Fails if nothing was offered yet. Otherwise the last offer stands, and is sent again because L1 may have lost it. */
const keepWaiting = Effect.fnUntraced(function*(bidding: Bidding, hold: NoBid) {
  const { by, offers, step } = bidding
  const reason = explainNoBid(hold, by.account.address)
  const last = offers.at(-1)
  if (last === undefined) return yield* new L1StepFailed({ step, reason })
  yield* Effect.logWarning(`${step} waits: ${reason}`)
  yield* broadcast(bidding, last.raw)
})

/** Makes the first offer or a higher one. `outbid` means that a still higher one is due at once. */
export const bid = Effect.fnUntraced(function*(bidding: Bidding): Effect.fn.Return<"wait" | "outbid", L1StepFailed> {
  const { by, offers, step, transaction: { nonce } } = bidding
  const defers = by.shared === true && offers.length === 0
  if (defers && (yield* hasNonce(bidding, "pending"))) {
    yield* Effect.logInfo(
      `${step} waits for the account's pending transaction with nonce ${nonce}. If that is stuck, run this again with --replace-pending`
    )
    return "wait"
  }
  const terms = yield* nextBid(bidding)
  if (Result.isFailure(terms)) return yield* Effect.as(keepWaiting(bidding, terms.failure), "wait" as const)
  const raw = yield* sign(bidding, terms.success)
  const taken = yield* send(bidding, raw)
  if (taken || !defers) offers.push({ raw, fees: terms.success.fees, taken })
  return taken ? "wait" : "outbid"
})

/** The receipt of the offer that L1 has included, if L1 shows one. */
export const findReceipt = Effect.fnUntraced(function*({ client, offers }: Bidding): Effect.fn.Return<TransactionReceipt | undefined> {
  for (const { raw } of offers.toReversed()) {
    const receipt = yield* Effect.result(Effect.tryPromise(() => client.getTransactionReceipt({ hash: keccak256(raw) })))
    if (Result.isFailure(receipt)) continue
    const { effectiveGasPrice, gasUsed } = receipt.success
    if (typeof gasUsed === "bigint" && typeof effectiveGasPrice === "bigint") return receipt.success
  }
  return undefined
})

/** Counts a transaction by its receipt. Without a receipt, the worst cost stays. */
export const countReceipt = (bidding: Bidding, receipt: TransactionReceipt | undefined): Effect.Effect<void, L1StepFailed> =>
  bidding.by.budget === undefined || receipt === undefined
    ? Effect.void
    : countPaid(bidding.by.budget, slotOf(bidding), receipt.gasUsed * receipt.effectiveGasPrice)
