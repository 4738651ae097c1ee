/** The rules of `work.unblockAtLoss` reach a whole node. Each block pays its prover `pay`. */
import { Duration, Effect, Layer } from "effect"
import { expect } from "vitest"
import { layerNetwork } from "../../../../src/laboratory/MemoryGossip.ts"
import { ModelChain } from "../../../../src/laboratory/ModelChain.ts"
import { defaultModelLedger } from "../../../../src/laboratory/ModelLedger.ts"
import { gwei, startBuyer, startRival } from "../../../laboratory/simulation/buyer.ts"
import { accounts, begunBy } from "../../../laboratory/simulation/sharingNodes.ts"
import { pass, virtual } from "../../../laboratory/simulation/virtual.ts"
import { worldOf } from "../../../laboratory/simulation/world.ts"

const price = { ...defaultModelLedger.price, demand: false, backlogStep: 0n }
const gas = 8_000n
const pay = gas * price.floor * 6n / 10n

const story = (name, steps) => {
  const ledger = { blockTime: Duration.seconds(1), checkpointInterval: 6, length: 6, price, demand: () => gas }
  const world = worldOf(name, { provers: accounts.slice(0, 1), endowment: 0n, ledger, chain: { gasPrice: 1_000n } })
  virtual(name, () => Effect.provide(Effect.scoped(Effect.gen(steps)), Layer.merge(world, layerNetwork())))
}

const consenting = (planning = {}) => ({
  planning: { unblocksAtLoss: true, updates: { blocksPerUpdate: 6, patience: 30_000 }, ...planning },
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
