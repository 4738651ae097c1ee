/**
 * Identifies an account's own transactions by their signatures, in the store and in L1's blocks.
 */
import {
  type Block,
  BlockNotFoundError,
  type Hex,
  keccak256,
  parseTransaction,
  type PublicClient,
  recoverTransactionAddress,
  serializeTransaction,
  type Transaction,
  type TransactionSerializable,
  type TransactionSerialized
} from "viem"
import { type Address, toAddress, TransactionHash } from "../../../domain/Hash.ts"
import type { EncodedCall } from "../Calls.ts"
import type { NonceUse, SignedTransaction } from "../L1.ts"
import { lacksHistory } from "../Providers.ts"
import { keptStates } from "../providers/Replies.ts"

/** The signer of a transaction. Undefined if the signature is invalid. */
const signerOf = async (raw: Hex): Promise<Address | undefined> => {
  try {
    return toAddress(await recoverTransactionAddress({ serializedTransaction: raw as TransactionSerialized }))
  } catch {
    return undefined
  }
}

/** Explains why a stored transaction was not signed by a node with this account. Returns undefined if it was. */
export const whyForeign = async (
  { hash, nonce, raw }: SignedTransaction,
  own: { readonly account: Address; readonly chainId: number; readonly isNodeCall: (call: EncodedCall) => boolean }
): Promise<string | undefined> => {
  if (keccak256(raw) !== hash) return "its bytes have another hash"
  const signer = await signerOf(raw)
  if (signer !== own.account) return signer === undefined ? "it has no valid signature" : `it is signed by ${signer}`
  const { chainId, data = "0x", nonce: signed = 0, to, value = 0n } = parseTransaction(raw as TransactionSerialized)
  if (chainId !== own.chainId) return `it is for chain ${chainId}`
  if (signed !== nonce) return `it has nonce ${signed} and is stored with ${nonce}`
  if (value !== 0n) return `it sends ${value} wei`
  if (to === null || to === undefined) return "it deploys a contract"
  const target = toAddress(to)
  const isOwn = (target === own.account && data === "0x") || own.isNodeCall({ to: target, data })
  return isOwn ? undefined : `it makes a call to ${target} that the node never makes`
}

/** The signed bytes of a transaction in a block. */
const bytesOf = (transaction: Transaction): Hex => {
  const { input, r, s, v, yParity, ...rest } = transaction
  const signature = yParity === undefined ? { r, s, v } : { r, s, yParity }
  return serializeTransaction({ ...rest, data: input } as unknown as TransactionSerializable, signature as never)
}

/**
 * Fetches a block with its transactions. Returns undefined if the providers give the header, but twice refuse the
 * transactions, whose size anyone can inflate.
 */
const fetchBlockWithTransactions = async (
  client: PublicClient,
  blockNumber: bigint
): Promise<Block<bigint, true> | undefined> => {
  const read = (): Promise<Block<bigint, true>> => client.getBlock({ blockNumber, includeTransactions: true })
  return await read().catch(async () => {
    await client.getBlock({ blockNumber })
    return await read().catch(() => undefined)
  })
}

/**
 * Finds the transaction with which an account used a nonce. Returns undefined if L1's blocks show none that the
 * account's key signed for this chain.
 *
 * Searches backwards from the newest block, because only archive nodes have old state. Where the provider gives no
 * older state or block, it returns how far it got.
 */
export const findNonceUse = async (
  client: PublicClient,
  account: Address,
  nonce: number
): Promise<NonceUse | undefined> => {
  const isUsedIn = async (number: number) =>
    (await client.getTransactionCount({ address: account, blockNumber: BigInt(number) })) > nonce
  let used = Number(await client.getBlockNumber({ cacheTime: 0 }))
  // The search would take a thousand requests.
  if (!Number.isSafeInteger(used)) throw new Error(`the provider says that L1's newest block is ${used}`)
  if (!(await isUsedIn(used))) return undefined
  const oldestKept = used - keptStates + 1
  /**
   * Besu answers 0 for a nonce in a pruned state. The search then ends at its oldest state, in a block without the
   * transaction.
   */
  const ifPruned = async (): Promise<NonceUse | undefined> => {
    const before = { address: account, blockNumber: BigInt(Math.max(used - 1, 0)) }
    const isPruned = used <= oldestKept || await client.getCode(before).then(() => false, lacksHistory)
    return isPruned ? { hash: undefined, block: used } : undefined
  }
  const search = async () => {
    let free = used - 1
    for (let step = 2; free >= 0 && (await isUsedIn(free)); step *= 2) [used, free] = [free, Math.max(free - step, -1)]
    while (used - free > 1) {
      const middle = Math.floor((used + free) / 2)
      if (await isUsedIn(middle)) used = middle
      else free = middle
    }
    return await fetchBlockWithTransactions(client, BigInt(used))
  }
  let block: Awaited<ReturnType<typeof search>>
  try {
    block = await search()
  } catch (error) {
    // Only missing history means that the transaction cannot be known. After another failure, the caller waits and asks
    // again.
    if (lacksHistory(error)) return { hash: undefined, block: used }
    if (error instanceof BlockNotFoundError) return ifPruned()
    throw error
  }
  if (block === undefined) return { hash: undefined, block: used }
  const found = block.transactions.find((each) => each.nonce === nonce && toAddress(each.from) === account)
  if (found === undefined) return ifPruned()
  const raw = bytesOf(found)
  const { chainId } = parseTransaction(raw as TransactionSerialized)
  return chainId === client.chain?.id && (await signerOf(raw)) === account
    ? { hash: TransactionHash.make(keccak256(raw)), block: used }
    : undefined
}
