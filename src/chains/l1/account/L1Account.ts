/**
 * All that the `TxManager` needs from outside: L1 as one account sees it, the account's key, and its lock.
 * A simulation replaces this service.
 */
import { Context, Effect, Layer } from "effect"
import { type Hex, keccak256, type LocalAccount, type PublicClient } from "viem"
import { type Address, HexBytes, toAddress, TransactionHash } from "../../../domain/Hash.ts"
import type { Bid } from "../../../domain/outbox/Bid.ts"
import type { GasMarket } from "../../../domain/outbox/GasPolicy.ts"
import { reasonOf } from "../contracts/DeploymentFailed.ts"
import { type Receipt, type SignedTransaction, TransactionRefused } from "../L1.ts"
import { rpcErrorReason } from "../Providers.ts"
import { L1StepFailed, onL1Step } from "./AccountSteps.ts"
import { trySign } from "./Signer.ts"
import { L1Client } from "../L1Client.ts"
import { withAccountLock } from "./AccountLock.ts"
import { ranOutOfGas } from "../gas/OutOfGas.ts"
import { callWithFees, estimateWithFees } from "../gas/PricedCall.ts"

/** An unsigned transaction. Without `to`, it creates a contract. */
export interface Transaction {
  readonly to?: Address
  readonly data: Hex
  /** In wei. Default: 0. */
  readonly value?: bigint
}

export interface NumberedTransaction extends Transaction {
  readonly nonce: number
}

type Step<A> = Effect.Effect<A, L1StepFailed>

export class L1Account extends Context.Service<L1Account, {
  readonly address: Address
  readonly chainId: number
  readonly blockNumber: Step<number>
  readonly block: (number: number) => Step<{ readonly hash: Hex; readonly baseFee: bigint }>
  readonly nonceAt: (block: number | "latest" | "pending") => Step<number>
  readonly balanceAt: (block: number | "latest") => Step<bigint>
  readonly gasMarket: Step<GasMarket>
  /** Fails with the contract's error if L1 would revert the transaction. */
  readonly estimateGas: (transaction: Transaction) => Step<bigint>
  /**
   * Simulates whether the transaction would succeed with this gas limit. Without this member, estimates are trusted.
   */
  readonly fitsInto?: (transaction: Transaction, gas: bigint) => Effect.Effect<boolean>
  /** Checks whether a transaction that has reverted with this gas limit would have succeeded with more gas. */
  readonly ranOutOfGas?: (transaction: Transaction, gas: bigint) => Effect.Effect<boolean>
  readonly sign: (transaction: NumberedTransaction, bid: Bid) => Step<SignedTransaction>
  readonly send: (transaction: SignedTransaction) => Effect.Effect<void, TransactionRefused | L1StepFailed>
  /** Fetches a transaction's receipt. Fails if the provider has none. */
  readonly receipt: (hash: TransactionHash) => Step<Pick<Receipt, "cost" | "gasUsed" | "succeeded">>
  readonly withLock: (urgent: boolean) => <A, E, R>(work: Effect.Effect<A, E, R>) => Effect.Effect<A, E, R>
}>()("lignum/L1Account") {
  /** Provides the service for a signer's account, over the `L1Client`. */
  static readonly layer = (signer: LocalAccount): Layer.Layer<L1Account, never, L1Client> =>
    Layer.effect(L1Account, L1Client.useSync((l1) => make(l1, signer)))
}

/** Fetches L1's current base fee, suggested priority fee and block gas limit. */
export const fetchGasMarket = async (client: PublicClient): Promise<GasMarket & { readonly blockGasLimit: bigint }> => {
  const [block, priorityFee] = await Promise.all([client.getBlock(), client.estimateMaxPriorityFeePerGas()])
  return { baseFee: block.baseFeePerGas ?? 0n, priorityFee, blockGasLimit: block.gasLimit }
}

/** Builds the `L1Account` service, which reads L1 and sends through the viem client, and signs with `signer`. */
const make = ({ chainId, reader, urls }: L1Client["Service"], signer: LocalAccount): L1Account["Service"] => {
  const address = toAddress(signer.address)
  const at = (block: number | "latest" | "pending") =>
    typeof block === "number" ? { address, blockNumber: BigInt(block) } : { address, blockTag: block }
  return {
    address,
    chainId,
    blockNumber: onL1Step("reading the newest block", async () => Number(await reader.getBlockNumber())),
    block: (number) =>
      onL1Step(`reading block ${number}`, async () => {
        const { baseFeePerGas, hash } = await reader.getBlock({ blockNumber: BigInt(number) })
        return { hash, baseFee: baseFeePerGas ?? 0n }
      }),
    nonceAt: (block) => onL1Step("reading the account's nonce", () => reader.getTransactionCount(at(block))),
    balanceAt: (block) => onL1Step("reading the account's balance", () => reader.getBalance(at(block))),
    gasMarket: onL1Step("reading the price of gas", () => fetchGasMarket(reader)),
    estimateGas: (transaction) => {
      const call = { ...transaction, account: address }
      return onL1Step("estimating gas", () => estimateWithFees(reader, call, { blockTag: "latest" }))
    },
    fitsInto: (transaction, gas) => {
      return Effect.isSuccess(Effect.tryPromise(() => callWithFees(reader, { ...transaction, account: address }, gas)))
    },
    ranOutOfGas: (transaction, gas) => ranOutOfGas(reader, { ...transaction, account: address, gas }),
    sign: (transaction, { fees, gas }) =>
      Effect.mapBoth(
        trySign(() => signer.signTransaction({ type: "eip1559", chainId, ...transaction, gas, ...fees })),
        {
          onFailure: ({ message }) => new L1StepFailed({ step: "signing", reason: message }),
          onSuccess: (raw) => {
            return { nonce: transaction.nonce, raw: HexBytes.make(raw), hash: TransactionHash.make(keccak256(raw)) }
          }
        }
      ),
    send: ({ raw }) =>
      Effect.tryPromise({
        try: () => reader.sendRawTransaction({ serializedTransaction: raw }),
        catch: (error) =>
          rpcErrorReason(error) === undefined
            ? new L1StepFailed({ step: "sending", reason: reasonOf(error) })
            : new TransactionRefused({ reason: reasonOf(error) })
      }),
    receipt: (hash) =>
      onL1Step("reading a receipt", async () => {
        const { effectiveGasPrice, gasUsed, status } = await reader.getTransactionReceipt({ hash })
        return { succeeded: status === "success", gasUsed, cost: BigInt(gasUsed) * effectiveGasPrice }
      }),
    withLock: (urgent) => withAccountLock(address, urls, urgent)
  }
}
