/**
 * The invariants that show only in what a node does, and not on L1: it stores a transaction before it
 * sends it, and signs nothing while its providers disagree.
 */
import { Effect, Option } from "effect"
import type { L1, SignedTransaction } from "../../chains/l1/L1.ts"
import type { Node, Run } from "./Node.ts"

/** An answer that was on its way when providers began to disagree may still be used for so long. */
const disagreementGrace = 5

const isStored = Effect.fnUntraced(function*({ operator: { store } }: Node, { hash, nonce }: SignedTransaction) {
  const known = [...Option.toArray(yield* store.inFlight), ...yield* store.confirmedFrom(nonce)]
  return known.some(({ variants }) => variants.some((variant) => variant.hash === hash))
}, Effect.orDie)

/** A node's port to L1, with a check of each signature and of each transaction that it sends. */
export const checkedL1 = ({ journal }: Run, node: Node, l1: L1["Service"]): L1["Service"] => {
  const checkAgreed = Effect.sync(() => {
    const dispute = node.alarms.find(({ cause }) => cause._tag === "ProvidersDisagree")
    if (dispute === undefined || journal.now - journal.secondOf(dispute.since) < disagreementGrace) return
    journal.violate("limits", `${node.name} signs although ${dispute.message}`)
  })
  return {
    ...l1,
    sign: (...call) => Effect.andThen(checkAgreed, l1.sign(...call)),
    send: Effect.fnUntraced(function*(transaction) {
      if (!(yield* isStored(node, transaction))) {
        journal.violate("once", `${node.name} sends nonce ${transaction.nonce} before it has stored it`)
      }
      return yield* l1.send(transaction)
    })
  }
}
