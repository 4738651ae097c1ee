/** What `up` passes to the decision to pay for a deployment, and when it pays for a part again. */
import { Effect, Logger, Struct } from "effect"
import { existsSync, readFileSync } from "node:fs"
import { parseGwei } from "viem/utils"
import { expect, it } from "vitest"
import { L1Client } from "../../../src/chains/l1/L1Client.ts"
import { execute, isComplete, readState, reopenIfLost } from "../../../src/cli/up/deployOnce.ts"
import { whole } from "../../chains/link/whole.ts"
import { run, useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

const { chainId, feeSignal, payer } = whole
const url = "http://l1.example"
const addresses = Struct.pick(whole, [
  "chainId",
  "block",
  "registry",
  "provers",
  "stateUpdate",
  "vault",
  "feeSignal",
  "proofSystems",
  "genesis"
])

const folderWith = (value) => {
  const record = { value, set: (next) => Effect.sync(() => void (record.value = next)) }
  return { at, record, config: write("rollup.json", { l1: { url, chainId, keyFile: "l1.key" } }) }
}

/** `reader` is a STAND-IN for L1's client. */
const runOn = (reader, work) =>
  run(work.pipe(Effect.provideService(L1Client, { chainId, urls: [url], reader }), Effect.provide(Logger.layer([]))))

it.each([
  ["a new deployment keeps the prover's amount", "new", 900n],
  ["a begun deployment keeps nothing for the prover", "begun", 0n]
])("%s, and is judged by the stored bound, the payer's limits and the present price", async (_, stage, forProver) => {
  const folder = folderWith({ prover: 900n, maxBond: 800n, deployment: { maxCost: 5_000n, gas: 70n } })
  const plan = {
    stage,
    work: { gas: 60n, funds: 730n },
    market: { baseFee: 1n, priorityFee: 1n },
    firstDay: { rollup: 4_000n, prover: 950n },
    preview: { payer },
    rollup: { options: { maxFeePerGas: parseGwei("41"), maxPriorityFeePerGas: parseGwei("3") } }
  }
  const reader = {
    getBlock: async () => ({ baseFeePerGas: parseGwei("17") }),
    estimateMaxPriorityFeePerGas: async () => parseGwei("5"),
    getBalance: async ({ address }) => address === payer ? 6_000n : 0n
  }
  // A first offer has at most half of the highest priority fee.
  expect(await runOn(reader, readState(folder, plan))).toMatchObject({
    bound: { maxCost: 5_000n, gas: 70n },
    work: { gas: 60n, funds: 730n },
    market: { baseFee: parseGwei("17"), priorityFee: parseGwei("1.5") },
    maxFeePerGas: parseGwei("41"),
    balance: 6_000n,
    forProver,
    firstDay: 4_000n
  })
})

const started = { account: payer, nonce: 4, block: 17, contracts: whole.genesis }
const begun = { started, reserve: 700n, advance: 30n }

it("a deployment stores its payments first, and sends nothing if the disk is full", async () => {
  const stored = []
  const set = (next) => Effect.andThen(Effect.sync(() => stored.push(next)), Effect.fail("the disk is full"))
  const plan = { creation: { started }, rollup: { file: { reserve: 700n, market: { advance: 30n } } } }
  const failure = await runOn({}, Effect.flip(execute({ record: { value: { prover: 9n }, set } }, plan, 1n)))
  expect([failure, stored]).toEqual(["the disk is full", [{ prover: 9n, begun }]])
})

/** An L1 whose newest block is 50, and whose genesis has the number 6. Only block 50 has the given state. */
const l1With = ({ fund = 30n, hasCode = true, isDown = false, protocolReserve = 700n, settled = 6n }) => {
  const state = {
    settlementFund: fund,
    protocolReserve,
    tip: [whole.genesis, settled],
    record: { number: 6n, registeredAt: 1 }
  }
  return {
    getBlock: async ({ blockNumber = 50n } = {}) => {
      if (isDown) throw new Error("L1 is down")
      return { number: blockNumber, hash: `block ${blockNumber}` }
    },
    getCode: async ({ address, blockNumber }) =>
      hasCode && address === feeSignal && blockNumber === 50n ? "0x60" : undefined,
    multicall: async ({ blockNumber, contracts }) =>
      contracts.map(({ functionName }) => ({ result: blockNumber === 50n ? state[functionName] : undefined }))
  }
}

const anchored = { begun, anchor: { number: 20, hash: "block 20" } }
const reorged = { begun, anchor: { number: 20, hash: "a dropped block" } }
const anchoredNow = { begun, anchor: { number: 50, hash: "block 50" } }
const empty = { fund: 0n, protocolReserve: 0n }

it.each([
  ["stays closed with exactly its payments", { begun }, {}, undefined, anchoredNow],
  ["stays closed if a reorg has included it again", reorged, {}, undefined, anchoredNow],
  ["stays closed with empty funds while L1 has its block", anchored, empty, undefined, anchored],
  [
    "stays closed with empty funds once one block has settled",
    reorged,
    { ...empty, settled: 7n },
    undefined,
    anchoredNow
  ],
  ["stays closed while L1 is down", reorged, { ...empty, isDown: true }, undefined, reorged],
  ["stays closed if another command has made it", {}, { hasCode: false }, undefined, {}],
  ["is reopened if L1 lacks its last contract", reorged, { hasCode: false }, started, reorged],
  ["is reopened if the reserve lacks a wei", reorged, { protocolReserve: 699n, fund: 9_000n }, started, reorged],
  ["is reopened if the fund lacks a wei", { begun }, { fund: 29n }, started, { begun }]
])("a finished deployment %s", async (_, record, onL1, marker, recorded) => {
  write("addresses.json", addresses)
  const folder = folderWith(record)
  await runOn(l1With(onL1), reopenIfLost(folder))
  const written = existsSync(at("deployment.json"))
    ? JSON.parse(readFileSync(at("deployment.json"), "utf8"))
    : undefined
  expect([written, folder.record.value]).toEqual([marker, recorded])
})

it("an unfinished deployment keeps its own marker", async () => {
  write("addresses.json", addresses)
  write("deployment.json", "the marker")
  await runOn(l1With({ hasCode: false }), reopenIfLost(folderWith(reorged)))
  expect(readFileSync(at("deployment.json"), "utf8")).toBe("the marker")
})

const files = { "addresses.json": addresses, "join.json": whole }

it.each([
  ["is complete with a consent and both files", {}, files, true],
  ["is incomplete without a consent", undefined, files, false],
  ["is incomplete with its marker", {}, { ...files, "deployment.json": started }, false],
  ["is incomplete without addresses.json", {}, { "join.json": whole }, false],
  ["is incomplete with a damaged join.json", {}, { ...files, "join.json": "{" }, false]
])("a deployment %s", async (_, record, contents, expected) => {
  for (const [name, content] of Object.entries(contents)) write(name, content)
  expect(await run(isComplete(folderWith(record)))).toBe(expected)
})
