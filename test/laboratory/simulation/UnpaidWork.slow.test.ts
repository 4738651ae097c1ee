/** Whole nodes leave work alone that cannot pay. */
import { assert, describe } from "@effect/vitest"
import { Duration, Effect, Ref } from "effect"
import { ProverPrice } from "../../../src/domain/Amount.ts"
import { makeOperator } from "./EagerOperator.ts"
import { sendAs } from "../../../src/laboratory/ModelConsensus.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { pass, virtual } from "./virtual.ts"
import { hour, minute, said, until, worldOf } from "./world.ts"

const alice = simulatedAccount(1)
const bob = simulatedAccount(2)
const gwei = 10n ** 9n
const asking = (price) => ({ reservationPrice: Effect.succeed(ProverPrice.make(price)) })

describe("RW-4: a redundancy turn", () => {
  /** Alice settles two blocks before Bob starts. Returns the blocks that he then proves. */
  const provenInTurn = (planning) =>
    Effect.gen(function*() {
      const first = yield* makeOperator({ name: "alice", account: alice, settling: { blocksPerUpdate: 2 } })
      const second = yield* makeOperator({
        name: "bob",
        account: bob,
        planning,
        proofs: { blockTime: () => Duration.seconds(5) }
      })
      yield* first.start
      yield* until("the update", Effect.map(said("StateUpdated"), (all) => all.length === 1))
      yield* second.start
      yield* pass(5 * minute)
      return (yield* Ref.get(second.prover.begun)).toSorted()
    })
  const at = (gasPrice) =>
    Effect.provide(worldOf("turn", { ledger: { length: 2 }, provers: [alice, bob], chain: { gasPrice } }))

  virtual("is proven and sent if it pays for gas and proving", () =>
    Effect.gen(function*() {
      assert.deepStrictEqual(yield* provenInTurn(asking(gwei)), [1, 2])
      assert.lengthOf(yield* said("RedundancyProven"), 1)
    }).pipe(at(gwei / 10n)))

  virtual(
    "is not proven if its prize pays for only a part of the gas",
    () => Effect.map(provenInTurn({}), (proven) => assert.deepStrictEqual(proven, [])).pipe(at(gwei / 2n))
  )

  virtual(
    "is not proven if its prize pays for the gas, but not for proving",
    () =>
      Effect.map(provenInTurn(asking(2n * gwei)), (proven) => assert.deepStrictEqual(proven, [])).pipe(
        at(gwei / 10n)
      )
  )
})

virtual("RW-6: a node counts an age bonus only once the reserve has it", () =>
  Effect.gen(function*() {
    const node = yield* makeOperator({ name: "alice", account: alice, planning: asking(16n * gwei) })
    yield* node.start
    yield* pass(2 * hour)
    assert.notInclude(yield* Ref.get(node.prover.begun), 1)
    yield* sendAs(bob, { kind: "endow", amount: 10n ** 16n })
    yield* until("the proof", Effect.map(Ref.get(node.prover.begun), (begun) => begun.includes(1)))
  }).pipe(Effect.provide(worldOf("bonus", { ledger: { length: 2 }, provers: [alice], endowment: 0n }))))

describe("OC-3: full blocks raise the price above a node's own", () => {
  const ledger = { length: 12, blockTime: Duration.seconds(30), demand: () => 64_000n }
  const provesFirst = (unblockAtLoss) =>
    Effect.gen(function*() {
      const node = yield* makeOperator({
        name: "alice",
        account: alice,
        planning: { ...asking(30n * gwei), unblockAtLoss }
      })
      yield* node.start
      yield* pass(15 * minute)
      return (yield* Ref.get(node.prover.begun)).includes(1)
    }).pipe(Effect.provide(worldOf("raise", { ledger, provers: [alice], endowment: 0n })))

  virtual("it proves the older blocks with `work.unblockAtLoss`", () => Effect.map(provesFirst(true), assert.isTrue))
  virtual("it skips them without that setting", () => Effect.map(provesFirst(undefined), assert.isFalse))
})
