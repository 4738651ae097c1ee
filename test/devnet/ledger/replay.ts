/**
 * The block circuit's statement, written down a second time: from the witness that provers get, without tree or
 * executor.
 */
import { assert } from "@effect/vitest"
import { Schema } from "effect"
import type { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { poseidon2, poseidon2Node, poseidon2Tagged } from "../../../src/domain/Hash.ts"
import { verifyMessage } from "../../../src/devnet/payments/EddsaPoseidon.ts"

export const transferGas = 11_000n

const Numbers = Schema.Array(Schema.BigIntFromString)
const Pairs = Schema.Array(Schema.Tuple([Schema.BigIntFromString, Schema.BigIntFromString]))
const Triple = Schema.Tuple([Schema.BigIntFromString, Schema.BigIntFromString, Schema.BigIntFromString])
const Paths = Schema.Array(Schema.Array(Triple))
type Path = ReadonlyArray<readonly [bigint, bigint, bigint]>

/** The private inputs of the circuit, without unused slots. */
const Data = Schema.Struct({
  state: Numbers,
  enabled: Numbers,
  from: Numbers,
  to: Numbers,
  toOwner: Numbers,
  amount: Numbers,
  maxProverFee: Numbers,
  nonce: Numbers,
  publicKey: Pairs,
  signatureR8: Pairs,
  signatureS: Numbers,
  senderBalance: Numbers,
  senderSiblings: Paths,
  recipientCreated: Numbers,
  recipientBalance: Numbers,
  recipientNonce: Numbers,
  recipientSiblings: Paths
})
const decode = Schema.decodeUnknownSync(Data, { onExcessProperty: "error" })

/** The node that a leaf and the siblings on its path lead to, and what is left of the path. */
const climbTo = (leaf: bigint, index: bigint, siblings: Path) => {
  let hash = leaf
  let path = index
  for (const level of siblings) {
    const place = Number(path & 3n)
    const child = (at: number) => at === place ? hash : level[(at ^ place) - 1]!
    hash = poseidon2Node([child(0), child(1), child(2), child(3)])
    path >>= 2n
  }
  return { hash, path }
}

/** The root that a leaf and the siblings on its whole path lead to. */
export const climb = (leaf: bigint, index: number, siblings: Path): bigint => {
  const { hash, path } = climbTo(leaf, BigInt(index), siblings)
  assert.strictEqual(path, 0n, "the index lies in the tree")
  return hash
}

/** Asserts that a block follows from its parent header and witness; answers the balance that left the state. */
export const replay = (
  { data, header, parent }: BlockWitness,
  parameters: { readonly chainId: bigint; readonly slots: number; readonly depth: number }
): bigint => {
  assert.strictEqual(header.parentHash, parent.hash)
  assert.strictEqual(header.number, parent.number + 1)
  assert.isAtLeast(Number(header.timestamp), Number(parent.timestamp))
  const inputs = decode(data)
  const count = inputs.enabled.length
  const { state, ...slots } = inputs
  for (const [name, values] of Object.entries(slots)) assert.lengthOf(values, count, name)
  assert.isAtMost(count, parameters.slots)
  const fee = transferGas * header.proverPrice
  const top = [...state] as [bigint, bigint, bigint, bigint]
  assert.strictEqual(poseidon2Node(top), BigInt(parent.stateRoot))

  /** Replaces a leaf, whose path must open the present state. */
  const replace = (index: bigint, siblings: Path, before: bigint, after: bigint) => {
    assert.lengthOf(siblings, parameters.depth - 1)
    const { hash, path } = climbTo(before, index, siblings)
    assert.strictEqual(top[Number(path)], hash, "the path opens the state")
    top[Number(path)] = climbTo(after, index, siblings).hash
  }

  const digests = Array.from({ length: count }, (_, i) => {
    const from = inputs.from[i]!
    const to = inputs.to[i]!
    const toOwner = inputs.toOwner[i]!
    const amount = inputs.amount[i]!
    const nonce = inputs.nonce[i]!
    const maxProverFee = inputs.maxProverFee[i]!
    const publicKey = inputs.publicKey[i]!
    const balance = inputs.senderBalance[i]!
    assert.strictEqual(inputs.enabled[i], 1n)
    assert.isTrue(fee <= maxProverFee && balance >= amount + fee)
    const digest = poseidon2Tagged(
      1n,
      parameters.chainId * 2n ** 128n + from * 2n ** 96n + to * 2n ** 64n + nonce,
      amount * 2n ** 96n + maxProverFee,
      toOwner
    )
    assert.isTrue(verifyMessage(digest, { R8: inputs.signatureR8[i]!, S: inputs.signatureS[i]! }, publicKey))
    const owner = poseidon2(...publicKey)
    replace(
      from,
      inputs.senderSiblings[i]!,
      poseidon2(owner, balance, nonce),
      poseidon2(owner, balance - amount - fee, nonce + 1n)
    )
    const created = inputs.recipientCreated[i] === 1n
    const held = inputs.recipientBalance[i]!
    const sent = inputs.recipientNonce[i]!
    assert.isTrue(held + amount < 2n ** 96n && (!created || held + sent === 0n))
    replace(
      to,
      inputs.recipientSiblings[i]!,
      created ? 0n : poseidon2(toOwner, held, sent),
      poseidon2(toOwner, held + amount, sent)
    )
    return digest
  })
  assert.strictEqual(BigInt(header.stateRoot), poseidon2Node(top))
  let room = 1
  while (room < parameters.slots) room *= 4
  let level = Array.from({ length: room }, (_, slot) => digests[slot] ?? 0n)
  while (level.length > 1) {
    level = level.flatMap((first, i) =>
      i % 4 === 0 ? [poseidon2Node([first, level[i + 1]!, level[i + 2]!, level[i + 3]!])] : []
    )
  }
  assert.strictEqual(BigInt(header.transactionsRoot), level[0])
  const gas = transferGas * BigInt(count)
  assert.strictEqual(header.proverGasUsed, gas)
  assert.strictEqual(header.proverFees, gas * header.proverPrice)
  return header.proverFees
}
