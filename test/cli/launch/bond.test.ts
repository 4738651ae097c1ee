/** What `up` and `join` read from L1 about a prover's bond, and what they record in its folder. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { L1Client } from "../../../src/chains/l1/L1Client.ts"
import { readEnlistment } from "../../../src/cli/launch/bond.ts"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"

const [account, provers, other] = ["1", "2", "3"].map((digit) => `0x${digit.repeat(40)}`)
const url = "http://l1.example"
const rollup = {
  chainId: 77,
  block: 10,
  provers,
  proofSystems: {},
  settling: { blocksPerUpdate: 4 },
  rollup: {
    parameters: { ...defaultParameters, bond: 70n },
    settlementGas: { update: 500_000n, block: 9_000n, blocksPerUpdate: 4 }
  }
}

/** STAND-IN for the client of an L1 whose newest block is 50. */
const readerOf = ({ departures = [], isRegistered = false, nonce = 0, unlocksAt = 0n }) => ({
  getBlock: async ({ blockNumber = 50n } = {}) => ({ number: blockNumber, hash: `block ${blockNumber}` }),
  multicall: async ({ contracts }) =>
    contracts.map(({ functionName }) => ({ result: { bond: 70n, isRegistered, unlocksAt }[functionName] })),
  getTransactionCount: async () => nonce,
  getContractEvents: async () => departures,
  getBalance: async () => 5n,
  estimateMaxPriorityFeePerGas: async () => 1n
})

const consent = { account, provers, maxBond: 90n, nonce: 3 }
const bonded = { ...consent, maxBond: 70n, hasLeft: false, anchor: { number: 20, hash: "block 20" } }
const reorged = { ...bonded, anchor: { number: 20, hash: "a dropped block" } }
const bondedNow = { ...bonded, anchor: { number: 50, hash: "block 50" } }
const left = { ...bonded, hasLeft: true }
const registered = { isRegistered: true }
const withdrawn = { nonce: 5, departures: [{}] }

it.effect.each([
  ["has never registered", consent, {}, "New", consent],
  ["has just registered", consent, registered, "Registered", bondedNow],
  ["is still registered", bonded, registered, "Registered", bonded],
  ["has registered again after a reorg", reorged, registered, "Registered", bondedNow],
  ["has lost its registration in a reorg", reorged, { nonce: 3 }, "New", reorged],
  ["waits for its bond", bonded, { unlocksAt: 9n }, "Left", left],
  ["has withdrawn its bond", bonded, {}, "Left", left],
  ["has returned with `lignum register`", left, registered, "Registered", bonded],
  ["has left with two transactions since its consent", consent, withdrawn, "Left", { ...consent, hasLeft: true }],
  ["has sent other transactions since its consent", consent, { nonce: 5 }, "New", consent],
  ["has only another account's record", { ...left, account: other }, {}, "New", { ...left, account: other }],
  ["has only another rollup's record", { ...left, provers: other }, {}, "New", { ...left, provers: other }]
])("the status and the record of a prover that %s", ([, record, onL1, status, recorded]) =>
  Effect.gen(function*() {
    const bondFile = { value: record, set: (value) => Effect.sync(() => void (bondFile.value = value)) }
    const prover = { address: account, bondFile, rollup, node: { data: "no such folder", l1: { url } } }
    const client = { chainId: 77, urls: [url], reader: readerOf(onL1) }
    const { _tag } = yield* Effect.provideService(readEnlistment(prover), L1Client, client)
    expect([_tag, bondFile.value]).toEqual([status, recorded])
  }))
