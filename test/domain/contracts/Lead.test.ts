import { expect, it } from "vitest"
import { backlogLeadOf, hasShortLead, leadAt } from "../../../src/domain/contracts/Lead.ts"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { priorityTimeOf } from "../../../src/domain/fees/MarketSizing.ts"
import { prover } from "../builders.ts"

const leader = prover(1)
const rota = { assignment: { order: [leader], among: 1 }, bookings: [{ leader, deputy: null, lastBlock: 16 }] }

it.each([
  ["a short lead", { leadTime: 480 }, 480n, 1_260],
  ["a lead as long as the patience", { leadTime: 840 }, 840n, 1_260],
  ["a longer lead", { leadTime: 844 }, 211n, 844],
  ["a short lead of the seventh revision", { leadTime: 480, dividesLead: true }, 120n, 480],
  ["a short lead of rotating runs", { leadTime: 480, rotates: true }, 60n, 480]
])("ST-12, OC-6: the time in a backlog and the priority time with %s", (_, rules, inBacklog, priorityTime) => {
  const market = { ...noMarketRules, updateBlocks: 8, updateInterval: 840, ...rules }
  const facts = { ...rota, tip: 8, updatedAt: 3_600n, since: 0n, inFallback: false }
  expect(leadAt({ ...defaultParameters, market }, facts, 3_600n).endsAt).toBe(3_600n + inBacklog)
  expect(priorityTimeOf(market)).toBe(priorityTime)
})

it.each([
  ["an open race", {}, false, 0, 0],
  ["a lead of 0", { leadTime: 0 }, false, 0, 0],
  ["a lead of one second", { leadTime: 1 }, true, 1, 902],
  ["a lead as long as the patience", { leadTime: 601 }, true, 601, 902],
  ["a lead that is one second longer", { leadTime: 602 }, false, 150, 602],
  ["a long lead of rotating runs", { leadTime: 607, rotates: true }, false, 75, 607]
])("ST-12: the backlog's time is rounded down, and the priority time up, with %s", (_, change, ...expected) => {
  const rules = { updateInterval: 601, ...change }
  expect([hasShortLead(rules), backlogLeadOf(rules), priorityTimeOf(rules)]).toEqual(expected)
})

it.each([
  ["from the previous run's end in a backlog", { tip: 8, since: 3_599n }, 3_900n],
  ["from the checkpoint if that is later", { tip: 8, since: 3_601n }, 3_901n],
  ["from the checkpoint after an update that has ended no run", { tip: 9, since: 3_000n }, 3_300n]
])("ST-12: a short lead counts %s", (_, change, from) => {
  const deputy = prover(2)
  const market = { ...noMarketRules, updateBlocks: 8, updateInterval: 840, leadTime: 300 }
  const schedule = { assignment: { order: [leader, deputy], among: 2 }, bookings: [{ leader, deputy, lastBlock: 16 }] }
  const facts = { ...schedule, updatedAt: 3_600n, inFallback: false, ...change }
  // The deputy has an eighth of the lead.
  expect(leadAt({ ...defaultParameters, market }, facts, 3_601n))
    .toEqual({ leader, deputy: { prover: deputy, from }, lastBlock: 16, endsAt: from + 37n })
})
