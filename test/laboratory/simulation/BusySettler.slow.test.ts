/** The settler keeps no other transaction waiting: not while it waits for a proof, and not with a backlog (ND-3). */
import { assert, describe } from "@effect/vitest"
import { Clock, Context, Effect, Option, Ref, Stream } from "effect"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { noReputation } from "../../../src/domain/contracts/Reputation.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { layer, makeOperator, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { RewardAuditor } from "../../../src/prover/roles/auditor/RewardAuditor.ts"
import { FeeController } from "../../../src/prover/roles/fees/FeeController.ts"
import { virtual } from "./virtual.ts"
import { activityOf, deedsOf, until } from "./world.ts"

const account = simulatedAccount(1)
const slot = 12
const replaceAfter = 36

const world = layer({
  seed: "slow",
  parameters: defaultParameters,
  provers: [account],
  ledger: { blockTime: "2 minutes", checkpointInterval: 1, length: 12 }
})

/** The seconds until a condition holds. */
const timeUntil = Effect.fnUntraced(function*(what, condition) {
  const since = yield* Clock.currentTimeMillis
  yield* until(what, condition)
  return ((yield* Clock.currentTimeMillis) - since) / 1_000
})

const assembles = (node) => Effect.map(activityOf(node), ({ _tag }) => _tag === "Assembling")

/** Whether the node has sent so many variants of a transaction of this kind. */
const hasSent = Effect.fnUntraced(function*(node, kind, count = 1) {
  const stored = yield* node.store.allOutgoing
  const sent = yield* Ref.get(node.line.sent)
  return stored.some((each) =>
    each.kind === kind && each.variants.filter(({ hash }) => sent.includes(hash)).length >= count
  )
})

/** A node that has settled once, and has just begun its next final proof. */
const nodeThatAssembles = Effect.fnUntraced(function*(fees = {}) {
  const node = yield* makeOperator({
    name: "a",
    account,
    proofs: { mergeTime: "5 minutes" },
    settling: {
      blocksPerUpdate: 1,
      maxBlocks: 1,
      redundancy: false,
      profitableOnly: false,
      replaceAfter: replaceAfter * 1_000
    },
    auditing: { claimAtLeast: 10n ** 24n },
    fees
  })
  yield* node.start
  yield* until("the first update", Effect.map(deedsOf(account), ({ length }) => length === 1))
  yield* until("the next assembly", assembles(node))
  return node
})

describe("during a final proof of five minutes", () => {
  virtual("a claim is sent within a slot", () =>
    Effect.gen(function*() {
      const node = yield* nodeThatAssembles()
      yield* Context.get(node.roles, RewardAuditor).claim()
      assert.isAtMost(yield* timeUntil("the claim", hasSent(node, "claim")), slot)
      yield* until("its confirmation", Effect.map(node.store.inFlight, Option.isNone))
      assert.isTrue(yield* assembles(node))
    }).pipe(Effect.provide(world)))

  virtual("a replacement is sent within a slot of being due", () =>
    Effect.gen(function*() {
      const node = yield* nodeThatAssembles()
      yield* Context.get(node.roles, RewardAuditor).claim()
      yield* until("the claim", hasSent(node, "claim"))
      yield* Ref.update((yield* ModelChain).gasPrice, (price) => 5n * price)
      assert.isAtMost(yield* timeUntil("the replacement", hasSent(node, "claim", 2)), replaceAfter + slot)
      assert.isTrue(yield* assembles(node))
    }).pipe(Effect.provide(world)))

  virtual("a flag is sent within a slot of the block that pays too little", () =>
    Effect.gen(function*() {
      const flagging = { costPerGas: 0n, minMargin: 0n, leafShare: 7_500, flagAfter: 0n }
      const node = yield* nodeThatAssembles({ flagging })
      // L1 counts only the flags of provers with a record.
      yield* (yield* ModelChain).amend((state) => {
        const { credit } = state.vault.accounts.get(account)
        const accounts = new Map([[account, {
          credit,
          reputation: { ...noReputation, amount: 10n ** 18n, updates: 3 }
        }]])
        return { state: { ...state, vault: { ...state.vault, accounts } }, effects: [] }
      })
      flagging.costPerGas = 10n ** 15n
      const blocks = Stream.changes(Stream.map(Context.get(node.roles, FeeController).changes(), ({ block }) => block))
      yield* Stream.runDrain(Stream.take(blocks, 2))
      assert.isAtMost(yield* timeUntil("the flag", hasSent(node, "flag")), slot)
      assert.isTrue(yield* assembles(node))
    }).pipe(Effect.provide(world)))
})

virtual("a claim passes between the updates of a backlog", () =>
  Effect.gen(function*() {
    yield* Effect.sleep("25 minutes")
    const settling = { blocksPerUpdate: 1, maxBlocks: 1, redundancy: false, profitableOnly: false }
    const node = yield* makeOperator({ name: "a", account, settling, auditing: { claimAtLeast: 10n ** 24n } })
    yield* node.start
    yield* until("three updates", Effect.map(deedsOf(account), ({ length }) => length === 3))
    yield* Context.get(node.roles, RewardAuditor).claim()
    yield* until("two more transactions", Effect.map(deedsOf(account), ({ length }) => length === 5))
    assert.deepStrictEqual((yield* deedsOf(account)).slice(3), ["claim", "update to 4"])
  }).pipe(Effect.provide(world)))
