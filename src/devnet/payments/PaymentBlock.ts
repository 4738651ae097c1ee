/**
 * A block of the payment rollup: the header, and the transfers that its transactions root commits to.
 */
import { Schema } from "effect"
import type { BlockNumber } from "../../domain/Amount.ts"
import { type BlockRef, Header } from "../../domain/Block.ts"
import { poseidon2Node, toHex32, TransactionsRoot } from "../../domain/Hash.ts"
import { SignedTransfer, type Transfer } from "./Transfer.ts"

export class PaymentBlock extends Schema.Class<PaymentBlock>("lignum/PaymentBlock")({
  header: Header,
  transfers: Schema.Array(SignedTransfer)
}) {
  get number(): BlockNumber {
    return this.header.number
  }

  get ref(): BlockRef {
    return this.header.ref
  }
}

/**
 * Root of the lowest tree with four children a node that has room for the digests of `slots` transfers, a power of two.
 * Every other leaf is 0, and the tree of one slot is that slot.
 */
export const transactionsRoot = (
  transfers: ReadonlyArray<Transfer>,
  chainId: bigint,
  slots: number
): TransactionsRoot => {
  const levels = Math.ceil(Math.log2(slots) / 2)
  let level = Array.from({ length: 4 ** levels }, (_, slot) => transfers[slot]?.digest(chainId) ?? 0n)
  while (level.length > 1) {
    level = Array.from(
      { length: level.length / 4 },
      (_, node) => poseidon2Node([level[4 * node]!, level[4 * node + 1]!, level[4 * node + 2]!, level[4 * node + 3]!])
    )
  }
  return TransactionsRoot.make(toHex32(level[0]!))
}
