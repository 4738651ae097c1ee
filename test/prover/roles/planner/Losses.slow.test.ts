/** The rules of `work.unblockAtLoss` reach a whole node. Each block pays its prover `pay`. */
import { Context, Duration, Effect, Layer, Stream } from "effect"
import { expect } from "vitest"
import { layerNetwork } from "../../../../src/laboratory/MemoryGossip.ts"
import { ModelChain } from "../../../../src/laboratory/ModelChain.ts"
import { defaultModelLedger } from "../../../../src/laboratory/ModelLedger.ts"
import { ProvingFailed } from "../../../../src/proofs/ProofSystem.ts"
import { TreePlanner } from "../../../../src/prover/roles/planner/TreePlanner.ts"
import { gwei, startBuyer, startRival } from "../../../laboratory/simulation/buyer.ts"
import { accounts, alarmsOf, begunBy } from "../../../laboratory/simulation/sharingNodes.ts"
import { pass, virtual } from "../../../laboratory/simulation/virtual.ts"
import { defaultWorldOf } from "../../../laboratory/simulation/world.ts"

const price = { ...defaultModelLedger.price, demand: false, backlogStep: 0n }
const gas = 8_000n
const pay = gas * price.floor * 6n / 10n

const story = (name, steps, provers = 1) => {
  const ledger = { blockTime: Duration.seconds(1), checkpointInterval: 6, length: 6, price, demand: () => gas }
  const world = defaultWorldOf(name, {
    provers: accounts.slice(0, provers),
    endowment: 0n,
    ledger,
    chain: { gasPrice: 1_000n }
  })
  virtual(name, () => Effect.provide(Effect.scoped(Effect.gen(steps)), Layer.merge(world, layerNetwork())))
}

const consenting = (planning = {}) => ({
  planning: { unblockAtLoss: true, blocksPerUpdate: 6, patience: 30_000, ...planning },
  l1Poll: "5 seconds",
  tick: "5 seconds"
})

const raiseTo = (multiplier) =>
  ModelChain.use((chain) =>
    chain.amend((state) => ({
      state: { ...state, signal: { ...state.signal, raised: true, multiplier } },
      effects: [{ _tag: "MultiplierRaised", epoch: state.signal.epoch, multiplier }]
    }))
  )

const leftTo = ({ roles }) =>
  Effect.map(Stream.runHead(Context.get(roles, TreePlanner).changes()), ({ value }) => value.lossAllowance.left)

const boughtBy = ({ service }) => service.sold.flatMap(({ block }) => block ?? []).toSorted()

story("OC-3: a vote on L1 starts underpriced blocks, although no header has it", function*() {
  const node = yield* startRival(0, [2, 2], consenting({ reservationPrice: Effect.succeed(2n * pay / gas) }))
  yield* pass(20)
  expect(yield* begunBy(node)).toEqual([])
  yield* raiseTo(3_000_000n)
  yield* pass(30)
  expect(yield* begunBy(node)).toHaveLength(6)
})

story("OC-8: pay that has covered one loss covers no second one", function*() {
  const prices = { 1: 4n * pay, merge: gwei, submission: gwei }
  const buyer = yield* startBuyer([2, 6], { ...consenting(), prices })
  Object.defineProperty(buyer.service.prices, 2, { get: () => boughtBy(buyer).includes(1) ? 4n * pay : pay + gwei })
  yield* pass(120)
  expect(boughtBy(buyer)).toEqual([1, 3, 4, 5, 6])
})

story("OC-3: the allowance bounds the loss of all workers, outlasts a restart, and raises an alarm", function*() {
  const planning = { reservationPrice: Effect.succeed(2n * pay / gas), lossAllowance: () => 5n * pay / 2n }
  const node = yield* startRival(0, [2, 6], consenting(planning))
  yield* pass(10)
  yield* raiseTo(3_000_000n)
  yield* pass(20)
  yield* Effect.andThen(node.stop, node.start)
  yield* pass(20)
  expect(yield* begunBy(node)).toEqual([1, 2])
  expect(yield* leftTo(node)).toBe(pay / 2n)
  expect(yield* alarmsOf(node)).toEqual(["LossAllowanceLow"])
})

story("OC-8: orders at a loss that give no proof draw on the allowance, too", function*() {
  const prices = { 1: 2n * pay, merge: gwei, submission: gwei }
  const buyer = yield* startBuyer([2, 6], { ...consenting({ lossAllowance: () => 9n * pay }), prices })
  buyer.service.loses = 1
  yield* pass(100)
  expect(boughtBy(buyer)).toEqual([1, 1, 2, 3, 4, 5, 6])
  expect((yield* leftTo(buyer)) / pay).toBe(9n - 1n - 4n)
})

story("OC-3: a block whose proof has failed draws nothing more after a restart", function*() {
  const planning = { reservationPrice: Effect.succeed(2n * pay / gas), lossAllowance: () => 9n * pay }
  const proveBlock = () => new ProvingFailed({ subject: "block", reason: "a broken prover", retry: false })
  const node = yield* startRival(0, [2, 6], {
    ...consenting(planning),
    programs: (model) => ({ ...model, proveBlock })
  })
  yield* pass(10)
  yield* raiseTo(3_000_000n)
  yield* pass(10)
  const before = yield* leftTo(node)
  yield* Effect.andThen(node.stop, node.start)
  yield* pass(10)
  expect([before, yield* leftTo(node)]).toEqual([3n * pay, 3n * pay])
})

for (const [seconds, orders] of [[120, 0], [9_000, 1]]) {
  story(`OC-8: a buyer waits only briefly for a peer that claims a costly block for ${seconds} s`, function*() {
    const blockTime = ({ header }) => Duration.seconds(header.number === 3 ? seconds : 5)
    yield* startRival(1, [1, 1], { ...consenting(), proofs: { blockTime, jitter: 0 } })
    yield* pass(3)
    const buyer = yield* startBuyer([10, 6], {
      ...consenting(),
      prices: { 3: 2n * pay, merge: gwei, submission: gwei }
    })
    yield* pass(240)
    expect(boughtBy(buyer).filter((block) => block === 3)).toHaveLength(orders)
  }, 2)
}

story("OC-8: a loss beyond the whole allowance raises the alarm, and a larger allowance ends the wait", function*() {
  let allowance = pay / 2n
  const prices = { 1: 2n * pay, merge: gwei, submission: gwei }
  const buyer = yield* startBuyer([2, 6], { ...consenting({ lossAllowance: () => allowance }), prices })
  yield* pass(50)
  expect([boughtBy(buyer)[0], yield* alarmsOf(buyer)]).toEqual([2, ["LossAllowanceLow"]])
  allowance = 3n * pay
  yield* pass(10)
  expect([boughtBy(buyer)[0], yield* alarmsOf(buyer)]).toEqual([1, []])
})
