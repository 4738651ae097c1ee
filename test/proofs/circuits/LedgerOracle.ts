/**
 * A ledger of its own, small enough to check by eye, that turns transfers into inputs of the block circuit.
 *
 * It never refuses: balances are field elements, signatures and nonces are taken as given. So a test can build a block
 * that is consistent in every respect but one, and see that one constraint reject it.
 */
import { permute, poseidon2Hash } from "@zkpassport/poseidon2"
import { createRequire } from "node:module"
import type { CircuitInput } from "../../../src/proofs/circom/WitnessCalculator.ts"
import { memoize } from "../../../src/domain/Memoize.ts"

// The ES module build of this package imports names that its CommonJS dependency does not export to Node.
const { derivePublicKey, signMessage } = createRequire(import.meta.url)(
  "@zk-kit/eddsa-poseidon"
) as typeof import("@zk-kit/eddsa-poseidon")

export const FIELD = 21888242871839275222246405745257275088548364400416034343698204186575808495617n
export const SLOTS = 2
export const DEPTH = 4
export const CHAIN_ID = 1818717805n
export const TRANSFER_GAS = 11_000n
export const PROVER = 0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266n

export const hash = (...inputs: ReadonlyArray<bigint>): bigint => poseidon2Hash([...inputs])
const field = (value: bigint): bigint => ((value % FIELD) + FIELD) % FIELD
/** A tree's node over its four children. */
export const node = (children: ReadonlyArray<bigint>): bigint => field(permute([...children])[0]! + children[0]!)

export interface Wallet {
  readonly privateKey: string
  readonly publicKey: readonly [bigint, bigint]
  readonly owner: bigint
}

export const wallet = (name: string): Wallet => {
  const [x, y] = derivePublicKey(name)
  return { privateKey: name, publicKey: [x, y], owner: hash(x, y) }
}

export interface Account {
  readonly owner: bigint
  readonly balance: bigint
  readonly nonce: bigint
}

export class Ledger {
  readonly accounts: Map<number, Account>
  readonly depth: number
  private readonly levels: Array<Map<number, bigint>>
  private readonly empty: ReadonlyArray<bigint>

  constructor(accounts: Iterable<readonly [number, Account]> = [], depth = DEPTH) {
    this.accounts = new Map()
    this.depth = depth
    this.levels = Array.from({ length: depth + 1 }, () => new Map<number, bigint>())
    const empty = [0n]
    for (let level = 0; level < depth; level++) empty.push(node(Array.from({ length: 4 }, () => empty[level]!)))
    this.empty = empty
    for (const [index, account] of accounts) this.set(index, account)
  }

  clone(): Ledger {
    return new Ledger(this.accounts, this.depth)
  }

  node(level: number, index: number): bigint {
    return this.levels[level]!.get(index) ?? this.empty[level]!
  }

  /** The four children of a node. */
  children(level: number, index: number): ReadonlyArray<bigint> {
    return [0, 1, 2, 3].map((place) => this.node(level - 1, 4 * index + place))
  }

  get root(): bigint {
    return this.node(this.depth, 0)
  }

  get top(): ReadonlyArray<bigint> {
    return this.children(this.depth, 0)
  }

  /** What the circuit is shown of a leaf's path. */
  siblings(index: number): Array<ReadonlyArray<bigint>> {
    return Array.from({ length: this.depth - 1 }, (_, level) => {
      const at = Math.floor(index / 4 ** level)
      return [1, 2, 3].map((other) => this.node(level, at - (at % 4) + ((at % 4) ^ other)))
    })
  }

  set(index: number, account: Account): void {
    this.accounts.set(index, account)
    this.levels[0]!.set(index, hash(account.owner, account.balance, account.nonce))
    for (let level = 1; level <= this.depth; level++) {
      const at = Math.floor(index / 4 ** level)
      this.levels[level]!.set(at, node(this.children(level, at)))
    }
  }
}

export interface Transfer {
  readonly from: number
  readonly to: number
  readonly toOwner: bigint
  readonly amount: bigint
  readonly maxProverFee: bigint
  readonly nonce: bigint
}

export interface SignedTransfer extends Transfer {
  readonly publicKey: readonly [bigint, bigint]
  readonly signatureR8: readonly [bigint, bigint]
  readonly signatureS: bigint
}

export const transferDigest = (transfer: Transfer, chainId: bigint = CHAIN_ID): bigint =>
  permute([
    chainId * 2n ** 128n + BigInt(transfer.from) * 2n ** 96n + BigInt(transfer.to) * 2n ** 64n + transfer.nonce,
    field(transfer.amount * 2n ** 96n + transfer.maxProverFee),
    transfer.toOwner,
    3n * 2n ** 64n + 1n
  ])[0]!

/** Root over the digests of a block of up to four slots. */
export const transactionsRoot = (...digests: ReadonlyArray<bigint>): bigint =>
  digests.length === 1 ? digests[0]! : node([0, 1, 2, 3].map((slot) => digests[slot] ?? 0n))

/** The library takes a tenth of a second for a signature, and most tests need the same one. */
const signOnce = memoize(signMessage, (key, message) => `${String(key)} ${String(message)}`)

export const sign = (signer: Wallet, transfer: Transfer, chainId: bigint = CHAIN_ID): SignedTransfer => {
  const { R8, S } = signOnce(signer.privateKey, transferDigest(transfer, chainId))
  return { ...transfer, publicKey: signer.publicKey, signatureR8: [R8[0], R8[1]], signatureS: S }
}

export interface Header {
  readonly parentHash: bigint
  readonly number: bigint
  readonly stateRoot: bigint
  readonly transactionsRoot: bigint
  readonly inbox: bigint
  readonly proverGasUsed: bigint
  readonly proverPrice: bigint
  readonly proverFees: bigint
  readonly signalMultiplier: bigint
  readonly timestamp: bigint
}

export const headerFields = (header: Header): Array<bigint> => [
  header.parentHash,
  header.number,
  header.stateRoot,
  header.transactionsRoot,
  header.inbox,
  header.proverGasUsed,
  header.proverPrice,
  header.proverFees,
  header.signalMultiplier * 2n ** 64n + header.timestamp
]

export const headerHash = (header: Header): bigint => hash(...headerFields(header))

export const parentOf = (ledger: Ledger, overrides: Partial<Header> = {}): Header => ({
  parentHash: 0n,
  number: 0n,
  stateRoot: ledger.root,
  transactionsRoot: transactionsRoot(0n, 0n),
  inbox: 0n,
  proverGasUsed: 0n,
  proverPrice: 1_000n,
  proverFees: 0n,
  signalMultiplier: 1_000_000n,
  timestamp: 1_700_000_000n,
  ...overrides
})

const unusedSlot = (depth: number) => ({
  enabled: 0n,
  from: 0n,
  to: 0n,
  toOwner: 0n,
  amount: 0n,
  maxProverFee: 0n,
  nonce: 0n,
  publicKey: [0n, 0n] as ReadonlyArray<bigint>,
  signatureR8: [0n, 0n] as ReadonlyArray<bigint>,
  signatureS: 0n,
  senderBalance: 0n,
  senderSiblings: Array.from({ length: depth - 1 }, () => [0n, 0n, 0n]) as ReadonlyArray<ReadonlyArray<bigint>>,
  recipientCreated: 0n,
  recipientBalance: 0n,
  recipientNonce: 0n,
  recipientSiblings: Array.from({ length: depth - 1 }, () => [0n, 0n, 0n]) as ReadonlyArray<ReadonlyArray<bigint>>
})
export type Slot = ReturnType<typeof unusedSlot>

/** Moves `ledger` by one transfer, whatever it says, and returns what the circuit must be shown. */
export const applyTransfer = (ledger: Ledger, transfer: SignedTransfer, price: bigint): Slot => {
  const sender = ledger.accounts.get(transfer.from)!
  const senderSiblings = ledger.siblings(transfer.from)
  ledger.set(transfer.from, {
    owner: sender.owner,
    balance: field(sender.balance - transfer.amount - TRANSFER_GAS * price),
    nonce: sender.nonce + 1n
  })
  const recipient = ledger.accounts.get(transfer.to)
  const recipientSiblings = ledger.siblings(transfer.to)
  const before = recipient ?? { balance: 0n, nonce: 0n }
  ledger.set(transfer.to, {
    owner: transfer.toOwner,
    balance: field(before.balance + transfer.amount),
    nonce: before.nonce
  })
  return {
    enabled: 1n,
    from: BigInt(transfer.from),
    to: BigInt(transfer.to),
    toOwner: transfer.toOwner,
    amount: transfer.amount,
    maxProverFee: transfer.maxProverFee,
    nonce: transfer.nonce,
    publicKey: transfer.publicKey,
    signatureR8: transfer.signatureR8,
    signatureS: transfer.signatureS,
    senderBalance: sender.balance,
    senderSiblings,
    recipientCreated: recipient === undefined ? 1n : 0n,
    recipientBalance: before.balance,
    recipientNonce: before.nonce,
    recipientSiblings
  }
}

export interface BlockOptions {
  /** Transfers that a block can hold, at most four. */
  readonly size?: number
  /** Wei per prover gas. */
  readonly price?: bigint
  /** Replaces header fields before the block is hashed. */
  readonly header?: Partial<Header>
  /** Replaces inputs of single slots, before the header is computed from nothing but the ledger. */
  readonly slots?: ReadonlyArray<Partial<Slot>>
}

export interface Block {
  readonly header: Header
  readonly ledger: Ledger
  readonly inputs: CircuitInput
}

/** One block over `ledger` (left untouched), with the inputs of the block circuit. */
export const buildBlock = (
  ledger: Ledger,
  parent: Header,
  transfers: ReadonlyArray<SignedTransfer>,
  options: BlockOptions = {}
): Block => {
  const price = options.price ?? 1_000n
  const size = options.size ?? SLOTS
  const after = ledger.clone()
  const slots = Array.from({ length: size }, (_, i) => ({
    ...(transfers[i] === undefined ? unusedSlot(ledger.depth) : applyTransfer(after, transfers[i]!, price)),
    ...options.slots?.[i]
  }))
  const digests = Array.from(
    { length: size },
    (_, i) => (transfers[i] === undefined ? 0n : transferDigest(transfers[i]!))
  )
  const gas = TRANSFER_GAS * BigInt(transfers.length)
  const header: Header = {
    parentHash: headerHash(parent),
    number: parent.number + 1n,
    stateRoot: after.root,
    transactionsRoot: transactionsRoot(...digests),
    inbox: parent.inbox,
    proverGasUsed: gas,
    proverPrice: price,
    proverFees: field(gas * price),
    signalMultiplier: 1_000_000n,
    timestamp: parent.timestamp + 12n,
    ...options.header
  }
  const columns = Object.fromEntries(
    (Object.keys(slots[0]!) as Array<keyof Slot>).map((name) => [name, slots.map((slot) => slot[name])])
  )
  return {
    header,
    ledger: after,
    inputs: {
      parentHash: headerHash(parent),
      blockHash: headerHash(header),
      prover: PROVER,
      proverFees: header.proverFees,
      proverGas: header.proverGasUsed,
      parentHeader: headerFields(parent),
      header: headerFields(header),
      state: ledger.top,
      ...columns
    }
  }
}
