/**
 * What proves a block of the payment rollup: its transfers, and the state that they touch.
 */
import { Schema } from "effect"
import { Account } from "./Account.ts"
import { Header } from "../../domain/Block.ts"
import { BlockWitness } from "../../domain/BlockWitness.ts"
import { FieldElement, toHex32 } from "../../domain/Hash.ts"
import { PaymentBlock } from "./PaymentBlock.ts"
import { SignedTransfer } from "./Transfer.ts"

/** A leaf of the state tree with its authentication path. */
export class LeafWitness extends Schema.Class<LeafWitness>("lignum/LeafWitness")({
  /** The account before the change; `null` for an empty leaf. */
  account: Schema.NullOr(Account),
  /**
   * The siblings on each level, from the leaf's up to the root's children. A node's place among its parent's children
   * has two bits: the siblings are those whose place differs in the lower bit, in the upper one, and in both.
   */
  siblings: Schema.Array(Schema.Tuple([FieldElement, FieldElement, FieldElement]))
}) {}

/** The two leaves that one transfer changes, in the order in which it changes them. */
export class TransferWitness extends Schema.Class<TransferWitness>("lignum/TransferWitness")({
  /** The sender's leaf before the transfer. */
  sender: LeafWitness,
  /** The recipient's leaf after the sender's was changed. */
  recipient: LeafWitness
}) {}

/** A block, its parent's header, and the state behind each of its transfers. */
export class PaymentWitness extends Schema.Class<PaymentWitness>("lignum/PaymentWitness")(
  Schema.Struct({
    parent: Header,
    block: PaymentBlock,
    /** The four children of the parent's state root. */
    state: Schema.Tuple([FieldElement, FieldElement, FieldElement, FieldElement]),
    /** One per transfer, in order. */
    transfers: Schema.Array(TransferWitness)
  }).check(
    Schema.makeFilter(({ block, parent }) => block.header.number === parent.number + 1 || "the block after its parent")
  )
) {
  /** The witness as provers pass it on. */
  get sealed(): BlockWitness {
    const { block: { header }, parent } = this
    return new BlockWitness({ parent, header, data: circuitData(this) })
  }
}

type Data = string | ReadonlyArray<Data>

const text = (value: bigint | number | string): string => BigInt(value).toString()

/** The private inputs of `circuits/block.circom`, which documents them. Unused slots are left out. */
const circuitData = ({ block, state, transfers }: PaymentWitness): Readonly<Record<string, Data>> => {
  const signed = block.transfers
  /** The circuit has the root's children once, for all paths. */
  const siblings = ({ siblings }: LeafWitness) => siblings.slice(0, -1).map((level) => level.map(text))
  return {
    state: state.map(text),
    enabled: signed.map(() => "1"),
    from: signed.map(({ transfer }) => text(transfer.from)),
    to: signed.map(({ transfer }) => text(transfer.to)),
    toOwner: signed.map(({ transfer }) => text(transfer.toOwner)),
    amount: signed.map(({ transfer }) => text(transfer.amount)),
    maxProverFee: signed.map(({ transfer }) => text(transfer.maxProverFee)),
    nonce: signed.map(({ transfer }) => text(transfer.nonce)),
    publicKey: signed.map(({ publicKey }) => publicKey.map(text)),
    signatureR8: signed.map(({ signature }) => signature.R8.map(text)),
    signatureS: signed.map(({ signature }) => text(signature.S)),
    senderBalance: transfers.map(({ sender }) => text(sender.account?.balance ?? 0n)),
    senderSiblings: transfers.map(({ sender }) => siblings(sender)),
    recipientCreated: transfers.map(({ recipient }) => recipient.account === null ? "1" : "0"),
    recipientBalance: transfers.map(({ recipient }) => text(recipient.account?.balance ?? 0n)),
    recipientNonce: transfers.map(({ recipient }) => text(recipient.account?.nonce ?? 0n)),
    recipientSiblings: transfers.map(({ recipient }) => siblings(recipient))
  }
}

const Texts = Schema.Array(Schema.String)
const Points = Schema.Array(Schema.Tuple([Schema.String, Schema.String]))
const decodeTransfers = Schema.decodeUnknownSync(Schema.Struct({
  from: Texts,
  to: Texts,
  toOwner: Texts,
  amount: Texts,
  maxProverFee: Texts,
  nonce: Texts,
  publicKey: Points,
  signatureR8: Points,
  signatureS: Texts
}))
const decodeSigned = Schema.decodeUnknownSync(SignedTransfer)

/** The transfers of a block, from the private inputs of its witness. */
export const transfersIn = (data: Schema.Json): ReadonlyArray<SignedTransfer> => {
  const { amount, from, maxProverFee, nonce, publicKey, signatureR8, signatureS, to, toOwner } = decodeTransfers(data)
  return from.map((sender, i) => decodeSigned({
    transfer: {
      from: Number(sender),
      to: Number(to[i]),
      toOwner: toHex32(BigInt(toOwner[i]!)),
      amount: amount[i],
      maxProverFee: maxProverFee[i],
      nonce: nonce[i]
    },
    publicKey: publicKey[i],
    signature: { R8: signatureR8[i], S: signatureS[i] }
  }))
}
