/**
 * Scenarios in which L1, the account or the signer keeps a node from sending as usual (ND-3).
 */
import { Clock, Effect, Ref } from "effect"
import { grossBudgetOf } from "../../../../src/domain/outbox/NetBudget.ts"
import { type Call, CallRefused, outOfGas, SignatureMissing, TransactionRefused } from "../../../../src/chains/l1/L1.ts"
import { Wei } from "../../../../src/domain/Amount.ts"
import { gasCap } from "../../../../src/domain/outbox/TransactionSize.ts"
import { modelGas, ModelTransaction, rawOf, transactionOf } from "../../../../src/laboratory/ModelTransaction.ts"
import { usualGasPrice } from "../World.ts"
import { type Episode, episodes, type Finding, lasting, noUpdate } from "./Episode.ts"
import type { Stage } from "./Stage.ts"

const blocksIn = (call: Call): number => call.kind === "update" ? call.update.statement.leaves.length : 0

const updatesSigned = ({ node }: Stage) =>
  node.records.signatures.filter(({ hash, kind, replaces }) => {
    return kind === "update" && !replaces && node.records.sent.has(hash)
  })

const signedAnUpdate = (stage: Stage): Finding => {
  return Effect.sync(() => updatesSigned(stage).length > 0 ? "it has signed an update" : undefined)
}

const emptyAccount = ({ chain, node: { operator: { account, line } } }: Stage): Episode => ({
  fault: Effect.gen(function*() {
    const funds = yield* Ref.get(line.funds)
    yield* lasting(
      Ref.set(line.funds, funds - chain.balanceIn(yield* chain.head, account) + 1_000n),
      Ref.set(line.funds, funds)
    )
  }),
  alarms: ["AccountLow", "AccountEmpty"],
  within: 8
})

/** The books have a transaction that took the whole gross budget, and leaves it after five minutes. */
const spentBudget = (stage: Stage): Episode => ({
  fault: Effect.flatMap(Clock.currentTimeMillis, (now) => {
    const cost = String(grossBudgetOf(stage.node.settings))
    const at = Math.floor(now) - (24 * 60 - 5) * 60_000
    return Effect.orDie(stage.sql`INSERT INTO spendings VALUES (-1, 'flag', 'done', ${cost}, ${at})`)
  }),
  alarms: ["BudgetSpent"],
  reaction: signedAnUpdate(stage),
  within: 5,
  afterwards: Effect.sync(() => {
    return updatesSigned(stage)[0]!.second < 300 ? "it has signed beyond its budget" : undefined
  })
})

const silentSigner = (): Episode => ({
  quirks: () => ({ sign: () => Effect.fail(new SignatureMissing({ reason: "it does not answer", answered: false })) }),
  alarms: ["SignatureMissing"],
  within: 9
})

/** Lets something happen in the moment in which L1 first gets an update. */
const atFirstUpdate = (happen: (update: ModelTransaction) => Effect.Effect<unknown>): Stage["quirks"] => {
  let isFirst = true
  return (honest) => ({
    send: Effect.fnUntraced(function*(signed, ...rest) {
      yield* honest.send(signed, ...rest)
      const transaction = transactionOf(signed.raw)
      if (!isFirst || transaction.call.kind !== "update") return
      isFirst = false
      yield* happen(transaction)
    })
  })
}

/** Gas becomes ten times as dear while an update is pending, and stays so. */
const priceRise = (stage: Stage): Episode => ({
  fault: lasting(Effect.void, Ref.set(stage.chain.gasPrice, usualGasPrice)),
  quirks: atFirstUpdate(() => Ref.set(stage.chain.gasPrice, 10n * usualGasPrice)),
  reaction: noUpdate(stage),
  within: 10
})

/** The operator's wallet outbids a pending update. */
const nonceTaken = (stage: Stage): Episode => {
  let taken: number | undefined
  const outbid = ({ maxFeePerGas, nonce, sender }: ModelTransaction) => {
    const call = { kind: "fund", amount: Wei.make(1n) } as const
    const fee = 2n * maxFeePerGas
    const fields = { sender, nonce, call, gas: modelGas(call), maxFeePerGas: fee, maxPriorityFeePerGas: fee }
    taken = nonce
    return Effect.orDie(stage.chain.send(rawOf(new ModelTransaction(fields))))
  }
  return {
    quirks: atFirstUpdate(outbid),
    reaction: noUpdate(stage),
    within: 11,
    afterwards: Effect.map(stage.node.operator.store.spendings(0), (spendings) => {
      const outcome = spendings.find(({ nonce }) => nonce === taken)?.outcome
      return outcome === "foreign" ? undefined : `the wallet's nonce counts as ${outcome}`
    })
  }
}

/** L1's mempool takes no update. The node cancels it, and rests before it signs one of that size again. */
const refusedUpdates = (stage: Stage): Episode => ({
  quirks: (honest) => ({
    send: (signed) =>
      transactionOf(signed.raw).call.kind === "update"
        ? Effect.fail(new TransactionRefused({ reason: "exceeds block gas limit" }))
        : honest.send(signed)
  }),
  reaction: Effect.map(stage.mined, (mined) => {
    return mined.some(({ transaction }) => transaction.call.kind === "nothing") ? undefined : "it has not cancelled"
  }),
  within: 13,
  mayRaise: ["TransactionRefused"],
  afterwards: Effect.sync(() => {
    const [first, next] = updatesSigned(stage)
    const cancelled = stage.node.records.signatures
      .find(({ kind, second }) => kind === "nothing" && second > first!.second)!
    if (cancelled.second < first!.second + 180) return "it has given up before three replacements"
    const isSmaller = 20n * next!.gas < 19n * first!.gas
    return isSmaller || next!.second >= cancelled.second + 290 ? undefined : "it has signed the same again at once"
  })
})

/** L1 estimates updates, and reverts them. The node backs off after three. */
const revertedUpdates = (stage: Stage): Episode => {
  const spoil = (call: Call): Call => {
    return call.kind === "update" ? { ...call, update: { ...call.update, proof: "0x00" } } : call
  }
  return {
    quirks: (honest) => ({
      sign: (call, ...terms) => honest.sign(spoil(call), ...terms),
      dryRunSigned: ({ raw }) => Effect.succeed(modelGas(transactionOf(raw).call))
    }),
    alarms: ["RepeatedReverts"],
    within: 14,
    afterwards: Effect.sync(() => {
      const [, , third, fourth] = updatesSigned(stage)
      if (third === undefined || fourth === undefined) return "it has backed off before the third revert"
      return fourth.second >= third.second + 600 ? undefined : "it has not backed off for ten minutes"
    })
  }
}

/** L1 has room for updates of one block only. */
const smallUpdates = (answer: Effect.Effect<bigint, CallRefused>) => (stage: Stage): Episode => ({
  quirks: (honest) => ({ dryRun: (call) => blocksIn(call) > 1 ? answer : honest.dryRun(call) }),
  reaction: noUpdate(stage),
  within: 9
})

const refusedCalls = (error: string, alarm: "ProofRefused" | "SettlingStalled", within: number) => (): Episode => ({
  quirks: (honest) => ({
    dryRun: (call) => call.kind === "update" ? Effect.fail(new CallRefused({ error })) : honest.dryRun(call)
  }),
  alarms: [alarm],
  within
})

export const sendingScenarios = episodes({
  emptyAccount,
  spentBudget,
  silentSigner,
  priceRise,
  nonceTaken,
  refusedUpdates,
  revertedUpdates,
  gasCap: smallUpdates(Effect.succeed(gasCap + 1n)),
  outOfGas: smallUpdates(Effect.fail(new CallRefused({ error: outOfGas }))),
  refusedProofs: refusedCalls("ST3_ProofInvalid()", "ProofRefused", 9),
  unknownRefusal: refusedCalls("Unknown()", "SettlingStalled", 20)
})
