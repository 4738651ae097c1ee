/** When `up` and `join` go on to lock a bond. */
import { Duration, Effect } from "effect"
import { TestClock } from "effect/testing"
import { setImmediate } from "node:timers/promises"
import { parseEther, parseGwei } from "viem/utils"
import { expect, it } from "vitest"
import { awaitLostBond, contractsFor, ensureBond } from "../../../src/cli/launch/bond.ts"
import { storeFile } from "../../../src/prover/node/NodeFiles.ts"
import { useFolder } from "../../support/files.ts"
import { account, join, modelL1, payer, proverWith, registers, stopAtWait, url } from "./newProver.ts"

const { at, write } = useFolder()

const earnings = `0x${"8".repeat(40)}`
const other = `0x${"9".repeat(40)}`
const own = { account: account.address, provers: join.provers }
const consent = { ...own, maxBond: parseEther("0.7") }
const funded = { balance: parseEther("5") }

const bond = (prover, onL1, options) => {
  const obtainConsent = () => Effect.succeed(prover.bondFile.value)
  return modelL1(onL1).outcomeOf(ensureBond(prover, { account, obtainConsent, waits: stopAtWait, ...options }))
}

// The registration's 500,000 gas cost 0.0015 ETH at twice the base fee plus the tip.
const justEnough = parseEther("0.7015")

it.each([
  ["registers with a bond of exactly the bound", consent, funded, registers],
  ["waits if the bond is a wei above the bound", { ...consent, maxBond: parseEther("0.7") - 1n }, funded, `"0.7 ETH"`],
  ["registers at exactly the node's fee limit", consent, { ...funded, baseFee: parseGwei("39") }, registers],
  [
    "waits above the node's fee limit",
    consent,
    { ...funded, baseFee: parseGwei("40") },
    "L1 asks for 41 gwei, and settling.maxFeePerGas in prover.json allows 40 gwei"
  ],
  [
    "registers with the balance that was enough",
    { ...consent, enough: justEnough },
    { balance: justEnough },
    registers
  ],
  ["asks for the starting gas without such a balance", consent, { balance: justEnough }, `ETH to ${account.address}.`]
])("a new prover %s", async (_, record, onL1, expected) => {
  expect(await bond(proverWith(at("data"), record), onL1)).toContain(expected)
})

it.each([
  ["is registered", consent, { isRegistered: true }, account],
  ["waits for its bond", consent, { unlocksAt: 9n }, account],
  ["has left and withdrawn its bond", { ...consent, hasLeft: true }, {}, account],
  ["has its bond's key on another machine", consent, {}, payer]
])("a prover that %s starts without a question or a payment", async (_, record, onL1, sender) => {
  const options = { account: sender, obtainConsent: () => Effect.fail("asked"), fund: () => Effect.fail("funded") }
  expect(await bond(proverWith(at("data"), record), { ...funded, ...onL1 }, options)).toBe(false)
})

it.each([
  ["the consent is refused", { obtainConsent: () => Effect.fail("no consent") }, {}, "no consent"],
  ["the consent cannot be stored", {}, { flush: Effect.fail("the disk is full") }, "the disk is full"]
])("nothing is paid if %s", async (_, options, file, expected) => {
  const prover = proverWith(at("data"), consent)
  Object.assign(prover.bondFile, file)
  expect(await bond(prover, funded, { fund: () => Effect.fail("funded"), ...options })).toBe(expected)
})

it("a node that could not start is refused before the question", async () => {
  const prover = proverWith(write("data", "a file in the folder's place"), consent)
  expect(await bond(prover, funded, { obtainConsent: () => Effect.fail("asked") })).toContain(at("data"))
})

it("a node that has become unable to start since the consent locks no bond", async () => {
  const obtainConsent = () => Effect.as(Effect.sync(() => write("data", "a file in the folder's place")), consent)
  expect(await bond(proverWith(at("data"), consent), funded, { obtainConsent })).toContain(at("data"))
})

const anchor = { number: 20, hash: "block 20" }

it.each([
  ["starts if it was registered", { ...consent, anchor }, true, false],
  ["starts if it has left", { ...consent, hasLeft: true }, true, false],
  ["starts if it has run without a record", undefined, true, false],
  ["fails if it still owes its bond", consent, true, "L1 is down"],
  ["fails if it has never run", { ...consent, anchor }, false, "L1 is down"]
])("while L1 is down, a prover %s", async (_, record, hasRun, expected) => {
  if (hasRun) write(`data/${storeFile}`, "")
  expect(await bond(proverWith(at("data"), record), { isDown: true })).toBe(expected)
})

const question = `add --accept-unused ${earnings}`

it.each([
  ["needs consent before any payment", earnings, {}, undefined, question, undefined],
  ["needs consent although another one was confirmed", earnings, { payee: other }, undefined, question, other],
  ["is recorded once its flag accepts it", earnings, {}, earnings, "funded", earnings],
  ["needs no second consent", earnings, { payee: earnings }, undefined, "funded", earnings],
  ["needs none if it is the prover's own", account.address, {}, undefined, "funded", undefined]
])("an unused address for the rewards %s", async (_, address, record, acceptUnused, expected, recorded) => {
  const prover = proverWith(at("data"), { ...consent, ...record }, { earnings: address })
  const outcome = await bond(prover, { nonce: 0 }, { acceptUnused, json: true, fund: () => Effect.fail("funded") })
  expect([outcome, prover.bondFile.value.payee]).toEqual([expect.stringContaining(expected), recorded])
})

it("the address for the rewards is set before the bond is locked", async () => {
  const prover = proverWith(at("data"), { ...consent, payee: earnings }, { earnings })
  expect(await bond(prover, { ...funded, payoutOf: other })).toContain(`L1 pays them out to ${other}`)
})

it("the registration has the node's fee limits, gas budget and confirmations", () => {
  const limits = {
    maxFeePerGas: 41n,
    maxPriorityFeePerGas: 7n,
    minPriorityFeePerGas: 2n,
    replaceAfter: Duration.seconds(95)
  }
  const node = {
    l1: { url: [url, "http://second.example"], confirmations: 5 },
    settling: { ...limits, dailyBudget: 900n }
  }
  expect(contractsFor({ node, rollup: join }, account)).toEqual({
    ...limits,
    url: "http://l1.example,http://second.example",
    deployment: join,
    account,
    budget: expect.objectContaining({ daily: 900n }),
    confirmations: 5
  })
})

it.each([
  ["goes back to its bond if L1 lacks the registration", {}, account, true],
  ["keeps running while it is registered", { isRegistered: true }, account, false],
  ["keeps running after it has left", { unlocksAt: 9n }, account, false],
  ["keeps running while L1 is down", { isDown: true }, account, false],
  ["keeps running if its bond's key is on another machine", {}, payer, false]
])("a running prover %s", async (_, onL1, sender, expected) => {
  const watching = Effect.gen(function*() {
    const fiber = yield* Effect.forkChild(awaitLostBond(proverWith(at("data"), consent), sender))
    yield* TestClock.adjust("2 seconds")
    // The stand-in answers without I/O, so a check ends within a few turns of the event loop.
    for (let turn = 0; turn < 20; turn++) yield* Effect.promise(() => setImmediate())
    return fiber.pollUnsafe() !== undefined
  })
  expect(await modelL1(onL1).outcomeOf(Effect.provide(watching, TestClock.layer()))).toBe(expected)
})
