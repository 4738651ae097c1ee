/** Lost races in the pure engine. A stand-in plays 0.9.0, whose wait does not depend on the node's last transaction. */
import { Effect } from "effect"
import { beforeAll, expect, it, vi } from "vitest"
import { Prover } from "../../../src/laboratory/market/pure/PureProver.ts"
import { pureEngine } from "../../../src/laboratory/market/PureEngine.ts"
import { afterSpike, besideOutbidder } from "./races.ts"

const released = new Set()

beforeAll(() => {
  const { get } = Object.getOwnPropertyDescriptor(Prover.prototype, "busyUntil")
  const spy = vi.spyOn(Prover.prototype, "busyUntil", "get").mockImplementation(function() {
    return released.has(this.address) ? -Infinity : get.call(this)
  })
  return () => spy.mockRestore()
})

/** The lost races after three spikes, if so many of the provers run 0.9.0. */
const lostRaces = async (old, provers = undefined) => {
  let lost = 0
  for (const seed of [1, 2, 3]) {
    const market = afterSpike(seed, provers)
    for (const { address } of market.groups[0].accounts.slice(0, old)) released.add(address)
    const outcome = await Effect.runPromise(pureEngine(market))
    expect(outcome.settledBlocks).toBeGreaterThan(200)
    lost += outcome.lostRaces
  }
  released.clear()
  return lost
}

it("ST-5: honest provers that catch up lose no race, and each upgraded one saves the fleet some", async () => {
  const none = await lostRaces(0)
  const one = await lostRaces(1)
  const two = await lostRaces(2)
  const all = await lostRaces(3)
  expect(none).toBe(0)
  expect(one).toBeLessThan(two)
  expect(two).toBeLessThan(all)
}, 120_000)

it("ST-5: a rival that ignores the order causes about as many lost races as beside 0.9.0", async () => {
  const provers = [{ count: 2 }, { count: 1, player: "no-head-start" }]
  expect(await lostRaces(0, provers)).toBeLessThanOrEqual(1.25 * await lostRaces(2, provers))
}, 120_000)

it("ST-5: a node pays for only two races that it loses to an outbidder", async () => {
  const { lostRaces, updates } = await Effect.runPromise(pureEngine(besideOutbidder("3 hours")))
  expect(updates).toBeGreaterThan(8)
  expect(lostRaces).toBe(2)
}, 120_000)
