/**
 * The invariants that show only in what a node does, and not on L1: it stores a transaction before it
 * sends it, signs nothing while its providers disagree, and follows the rules for gas and fees (ND-3).
 */
import { Effect, Option } from "effect"
import type { L1, SignedTransaction } from "../../../src/chains/l1/L1.ts"
import { forkGas } from "../../../src/domain/fees/ForkGas.ts"
import { type ModelTransaction, modelGas, transactionOf } from "../../../src/laboratory/ModelTransaction.ts"
import { baseFeeOf } from "../../../src/laboratory/ModelExecution.ts"
import type { Node, Run } from "./Node.ts"
import { faultsOf } from "./Plan.ts"
import { usualGasPrice } from "./World.ts"

/** An answer that was on its way when providers began to disagree may still be used for so long. */
const disagreementGrace = 5

/** Says what is wrong with a transaction, if anything is. */
type Rule = (signed: ModelTransaction) => string | undefined

/** A row that a scenario has just damaged was stored, too. */
const isStored = Effect.fnUntraced(function*({ operator: { store } }: Node, { hash, nonce }: SignedTransaction) {
  const known = [...Option.toArray(yield* store.inFlight), ...yield* store.confirmedFrom(nonce)]
  return known.some(({ variants }) => variants.some((variant) => variant.hash === hash))
}, Effect.orElseSucceed(() => true))

const duringDispute = ({ journal }: Run, { alarms }: Node): string | undefined => {
  const dispute = alarms.find(({ cause }) => cause._tag === "ProvidersDisagree")
  if (dispute === undefined || journal.now - journal.secondOf(dispute.since) < disagreementGrace) return undefined
  return `although ${dispute.message}`
}

/** The nodes that have read two receipts of reverts. They may widen their limits, up to 10.8 times the need. */
const reverted = new WeakMap<object, ReadonlySet<string>>()

/** A call gets a fifth more gas than it needs, with any of the plan's provers as new payees. */
const wrongGas = (
  { plan: { economy = "Osaka", provers } }: Run,
  { call, gas }: ModelTransaction,
  widens: boolean
): string | undefined => {
  const needs = Array.from(
    { length: provers.length + 2 },
    (_, payees) => modelGas(call) + BigInt(payees) * forkGas[economy].newPayee
  )
  if (widens && gas >= needs[0]! * 12n / 10n && gas <= needs.at(-1)! * 108n / 10n) return undefined
  return call.kind === "nothing" || needs.some((need) => gas === need * 12n / 10n)
    ? undefined
    : `with ${gas} gas for ${needs[0]}`
}

/** A first offer has the usual tip, and lets the base fee double, unless the call is not worth that. */
const wrongFirstOffer = ({ call, maxFeePerGas, maxPriorityFeePerGas }: ModelTransaction): string | undefined => {
  const baseFee = baseFeeOf(usualGasPrice)
  const most = usualGasPrice + baseFee
  const least = ["update", "redundant", "claim"].includes(call.kind) ? usualGasPrice : most
  if (maxFeePerGas < least || maxFeePerGas > most) return `at ${maxFeePerGas} wei, while gas costs ${usualGasPrice}`
  return maxPriorityFeePerGas === usualGasPrice - baseFee
    ? undefined
    : `with a priority fee of ${maxPriorityFeePerGas} wei`
}

/** A replacement offers an eighth more of both fees. */
const wrongRaise = (next: ModelTransaction, before: ModelTransaction): string | undefined => {
  const tooLow = (["maxFeePerGas", "maxPriorityFeePerGas"] as const).find((fee) => 8n * next[fee] < 9n * before[fee])
  return tooLow && `with ${tooLow} ${next[tooLow]} after ${before[tooLow]}`
}

/** A node's port to L1, with a check of each signature and of each transaction that it sends. */
export const checkedL1 = (run: Run, node: Node, l1: L1["Service"]): L1["Service"] => {
  const { journal, plan } = run
  const wrongFirst = (signed: ModelTransaction) => {
    const hasUsualPrice = [...faultsOf(plan, "FeeSpike"), ...faultsOf(plan, "TipSpike")].length === 0 &&
      node.script === undefined
    return duringDispute(run, node) ?? (hasUsualPrice ? wrongFirstOffer(signed) : undefined)
  }
  const check = (replaces: boolean, wrong: Rule) => ({ hash, raw }: SignedTransaction) =>
    Effect.sync(() => {
      const signed = transactionOf(raw)
      const { call: { kind }, gas } = signed
      node.records.signatures.push({ second: journal.now, hash, kind, gas, replaces })
      const found = wrong(signed) ?? wrongGas(run, signed, (reverted.get(node.records)?.size ?? 0) >= 2)
      if (found !== undefined) journal.violate("limits", `${node.name} signs its ${kind} ${found}`)
    })
  return {
    ...l1,
    sign: (...call) => Effect.tap(l1.sign(...call), check(false, wrongFirst)),
    receipt: (hash) =>
      Effect.map(l1.receipt(hash), (found) => {
        if (found._tag === "Some" && !found.value.succeeded)
          reverted.set(node.records, new Set([...reverted.get(node.records) ?? [], hash]))
        return found
      }),
    resign: (before, gas, fees) => {
      const wrong: Rule = (signed) => wrongRaise(signed, transactionOf(before.raw))
      return Effect.tap(l1.resign(before, gas, fees), check(true, wrong))
    },
    cancel: (...call) => Effect.tap(l1.cancel(...call), check(true, () => undefined)),
    send: Effect.fnUntraced(function*(transaction) {
      if (!(yield* isStored(node, transaction))) {
        journal.violate("once", `${node.name} sends nonce ${transaction.nonce} before it has stored it`)
      }
      node.records.sent.add(transaction.hash)
      return yield* l1.send(transaction)
    })
  }
}
