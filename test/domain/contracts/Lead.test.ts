import { expect, it } from "vitest"
import { leadAt } from "../../../src/domain/contracts/Lead.ts"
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
