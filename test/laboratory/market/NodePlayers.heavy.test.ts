/** Whole nodes as players. */
import { expect, it } from "vitest"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { nodeEngine } from "../../../src/laboratory/market/NodeEngine.ts"
import { outcomeOf, settingOf } from "./markets.ts"

const beside = (player, duration) => {
  const honest = { count: 2, settling: { redundancy: false } }
  return outcomeOf(settingOf(0.1, { duration, provers: [honest, player] }), nodeEngine)
}

it("nodes that all stand back are paid again soon after the lone racer stops", async () => {
  const { longestWait, provesAgainAfter } = await beside({ player: "lone-racer", stopsAt: "35 minutes" }, "45 minutes")
  expect(longestWait, "they stood back").toBeGreaterThan(180)
  expect(provesAgainAfter).toBeGreaterThan(120)
  expect(provesAgainAfter).toBeLessThan(600)
}, 600_000)

it("a node that gives no proofs earns less than those that share", async () => {
  const { provers: [honest, player] } = await beside({ player: "gives-none" }, "15 minutes")
  expect(player.proving).toBeGreaterThan(0n)
  expect(player.earned).toBeLessThan(honest.earned)
}, 600_000)

it("ST-12: leaders of merged proofs earn the same in both engines", async () => {
  const terms = {
    blockTime: "30 seconds",
    settling: { blocksPerUpdate: 8, maxBlocks: 16 },
    market: { highestBaseFee: "100 gwei", ledRuns: true }
  }
  const setting = settingOf(10, { duration: "10 minutes", provers: [{ count: 2 }] }, terms, builtInSystems.ultrahonk)
  const pure = await outcomeOf(setting)
  const nodes = await outcomeOf(setting, nodeEngine)
  expect([nodes.updates, nodes.provers[0].earned]).toEqual([2, pure.provers[0].earned])
}, 600_000)

it("ST-12: whole nodes book as the pure engine's do, beside a dead prover and a visitor", async () => {
  const market = { highestBaseFee: "100 gwei", ledRuns: true, leadTime: "8 minutes" }
  const terms = {
    blockTime: "60 seconds",
    checkpointInterval: 1,
    settling: { blocksPerUpdate: 4, maxBlocks: 8 },
    market
  }
  const visitor = { player: "visits", startsAt: "1 minute", stopsAt: "19 minutes" }
  const provers = [{}, { name: "dead", stopsAt: "1 second" }, visitor]
  const setting = settingOf(10, { duration: "27 minutes", provers }, terms, builtInSystems.ultrahonk)
  const pure = await outcomeOf(setting)
  const nodes = await outcomeOf(setting, nodeEngine)
  expect([nodes.updates, nodes.bookings, nodes.missedRuns]).toEqual([pure.updates, 3, pure.missedRuns])
  expect(nodes.provers[1].gas, "one booking").toBe(pure.provers[1].gas)
  expect(nodes.provers[2].earned).toBeGreaterThan(0n)
}, 600_000)
