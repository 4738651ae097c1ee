import { Effect } from "effect"
import { expect, it } from "vitest"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { noMarketRules, refundGas } from "../../../src/domain/contracts/MarketRules.ts"
import { paidCheckpointGas } from "../../../src/domain/fees/ForkGas.ts"
import { knownGas } from "../../../src/domain/fees/ReceiptGas.ts"
import { findGap } from "../../../src/domain/fees/RefundCover.ts"
import { refundFor } from "../../../src/domain/fees/RefundSizing.ts"
import { repricedGas } from "../../../src/domain/fees/Repricing.ts"

const led = { ...noMarketRules, refundMaxBaseFee: 10n ** 11n, updateBlocks: 8, leadTime: 600 }
const groth16 = { id: 1, system: builtInSystems.groth16 }
const own = { id: 1, system: { id: "sp1", merges: true, maxBlocks: 64 }, verifierGas: { update: 280_000 } }

const gasUnder = (fork, { system, verifierGas }) => knownGas(system, { ...led, verifierGas }, fork)

/** `receipts` are multiples of the refund. The simulation finds the gas of the fork `charged`. */
const judge = (
  { verifier = groth16, seen = verifier, sizedFor = "Osaka", fork = "Osaka", charged = fork, receipts = [] },
  before
) => {
  const pace = { ...verifier.system, updateBlocks: 8, checkpointInterval: 8 }
  const rules = { ...led, refunds: [refundFor(gasUnder(sizedFor, verifier), pace)] }
  const refund = refundGas(rules, 8)
  const facts = {
    rules,
    fork,
    verifiers: [seen],
    receipts: receipts.map((times) => ({ verifier: 1, refund, gas: times * refund }))
  }
  let simulations = 0
  const simulation = () => {
    simulations++
    return Effect.succeed(charged === null ? undefined : gasUnder(charged, seen))
  }
  return { gap: Effect.runSync(findGap(facts, simulation, before)), simulations }
}

const padded = [9n, 9n, 9n]

it.each([
  ["a covered rollup needs no simulation", { receipts: [1n, 1n, 1n] }, undefined, 0],
  ["two costly updates start none", { receipts: [1n, 9n, 9n] }, undefined, 0],
  ["the simulation refutes wasted gas", { receipts: padded }, undefined, 1],
  ["also with a stated verifier", { verifier: own, receipts: padded }, undefined, 1],
  ["a fork shows without any receipt", { fork: "Amsterdam" }, "trial", 1],
  ["also to a provider that cannot simulate", { verifier: own, fork: "Amsterdam", charged: null }, "table", 1],
  ["receipts reveal a repricing that lignum does not know", { charged: "Amsterdam", receipts: padded }, "trial", 1],
  ["a prepared refund holds before the fork", { sizedFor: "Amsterdam" }, undefined, 0],
  ["and after it", { sizedFor: "Amsterdam", fork: "Amsterdam" }, undefined, 0],
  [
    "an unknown verifier's receipts stay unconfirmed",
    { verifier: own, seen: { ...own, verifierGas: undefined }, receipts: padded },
    "receipts",
    1
  ]
])("RW-11: %s", (_, given, evidence, expectedSimulations) => {
  const { gap, simulations } = judge(given)
  expect([gap?.evidence, simulations]).toEqual([evidence, expectedSimulations])
})

const repriced = { charged: "Amsterdam", receipts: padded }
const unstated = { verifier: own, seen: { ...own, verifierGas: undefined } }

it.each([
  ["outlasts a failed simulation", repriced, { charged: null, receipts: padded }, "trial"],
  ["outlasts its receipts", repriced, { charged: "Amsterdam" }, "trial"],
  [
    "outlasts an unreadable rollup.json",
    { verifier: own, fork: "Amsterdam", charged: null },
    { ...unstated, fork: "Amsterdam", charged: null },
    "table"
  ],
  ["ends with a simulation that refutes it", repriced, { receipts: padded }, undefined],
  ["of an unknown verifier outlasts its receipts", { ...unstated, receipts: padded }, unstated, "receipts"],
  [
    "of an unknown verifier ends with a covered update",
    { ...unstated, receipts: padded },
    { ...unstated, receipts: [9n, 1n] },
    undefined
  ]
])("RW-11: a gap %s", (_, first, second, evidence) => {
  const { gap } = judge(first)
  expect(gap).toBeDefined()
  expect(judge(second, gap).gap).toEqual(evidence && { ...gap, evidence })
})

it("RW-11: wasted gas does not change the figures of a real gap", () => {
  expect(judge({ fork: "Amsterdam", receipts: padded }).gap).toEqual(judge({ fork: "Amsterdam" }).gap)
})

it("the gas of an old join.json follows the fork, and only once", () => {
  const gasOf = (fork) => {
    const { block, update } = gasUnder(fork, groth16)
    return { update, block, blocksPerUpdate: 16, checkpoint: paidCheckpointGas(fork) }
  }
  const reprice = (from, to) =>
    repricedGas({ proofSystems: { groth16 }, rollup: { parameters: { market: led }, settlementGas: gasOf(from) } }, to)
  expect(reprice("Osaka", "Osaka")).toEqual(gasOf("Osaka"))
  expect(reprice("Osaka", "Amsterdam")).toEqual(gasOf("Amsterdam"))
  expect(reprice("Amsterdam", "Amsterdam")).toEqual(gasOf("Amsterdam"))
  const { block, update } = gasOf("Amsterdam")
  const settlementGas = { ...gasOf("Amsterdam"), update: update - 64_000n, block: block + 64_000n / 16n }
  const bookedByBlocks = { proofSystems: { groth16 }, rollup: { parameters: { market: led }, settlementGas } }
  expect(repricedGas(bookedByBlocks, "Amsterdam")).toEqual(settlementGas)
})
