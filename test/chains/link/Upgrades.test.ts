/** How an upgrade that a server claims reaches a link's copy (LK-8). */
import { expect } from "@effect/vitest"
import { Effect, Fiber, Struct } from "effect"
import { TestClock } from "effect/testing"
import { readFileSync, writeFileSync } from "node:fs"
import { concat } from "viem"
import { designations } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { fileWith, test } from "./linkedCopy.ts"
import { whole } from "./whole.ts"

/** Returns a file without a fund, which the contracts of the first revision can confirm. */
const plainFileWith = (changes = {}) => {
  const { rollup, ...others } = fileWith(changes)
  return { ...others, rollup: { ...rollup, parameters: Struct.omit(rollup.parameters, ["market"]) } }
}

const withVerifier = (digit) => ({ proofSystems: { "stand-in": { verifier: `0x${digit.repeat(40)}` } } })
const withLongerTurns = { rollup: { parameters: { turnLength: whole.rollup.parameters.turnLength + 1 } } }

/** Gives L1 the contracts that a file describes. */
const deploy = (world, file, changes = {}) => {
  const { parameters } = file.rollup
  const { verifier, verifyingKeys } = file.proofSystems["stand-in"]
  const views = {
    ...file,
    ...parameters,
    designation: designations.indexOf(parameters.designation),
    reputation: file.vault,
    genesisId: file.genesis,
    successor: [zeroAddress, 0n],
    validatorKeys: concat(world.seated),
    verifierOf: verifier,
    verifyingKeysHash: verifyingKeys,
    ...changes
  }
  Object.assign(world.reader, {
    getChainId: async () => file.chainId,
    getCode: async () => "0x01",
    readContract: async ({ functionName }) => views[functionName]
  })
}

/** Starts a follower of a rollup without a fund. Returns its round, which gives the copy's JSON. */
const startPlain = (world) => {
  writeFileSync(world.path, JSON.stringify(plainFileWith()))
  return Effect.map(world.restart(), Effect.map(() => JSON.parse(readFileSync(world.path, "utf8"))))
}

test("takes the verifier and the parameters that L1 confirms, and no other field of that file", function*(world) {
  const round = yield* startPlain(world)
  const upgraded = plainFileWith({ ...withVerifier("8"), ...withLongerTurns })
  deploy(world, upgraded)
  world.answers["1/join.json"] = { ...upgraded, block: 99, rollup: { ...upgraded.rollup, checkpointInterval: 2 } }
  expect(yield* round).toEqual(upgraded)
})

test("takes an upgrade while the copy's verifier is switched off", function*(world) {
  const round = yield* startPlain(world)
  const upgraded = plainFileWith(withLongerTurns)
  deploy(world, upgraded, { verifierOf: zeroAddress })
  world.answers["1/join.json"] = upgraded
  expect(yield* round).toEqual(upgraded)
})

test("checks one claim in each round, so a false one only delays the true one", function*(world) {
  const round = yield* startPlain(world)
  const upgraded = plainFileWith(withVerifier("8"))
  deploy(world, upgraded)
  world.answers = { "1/join.json": plainFileWith(withVerifier("9")), "2/join.json": upgraded }
  expect([yield* round, yield* round]).toEqual([plainFileWith(), upgraded])
})

test("a round ends without the upgrade if L1 does not answer within 30 seconds", function*(world) {
  const round = yield* startPlain(world)
  world.answers["1/join.json"] = plainFileWith(withVerifier("8"))
  const asked = Promise.withResolvers()
  world.reader.getChainId = () => new Promise(() => asked.resolve())
  const running = yield* Effect.forkChild(round)
  yield* Effect.promise(() => asked.promise)
  yield* TestClock.adjust("30 seconds")
  expect(yield* Fiber.join(running)).toEqual(plainFileWith())
})

test("a claim may change the gas figures that follow from its refunds, but no others", function*(world) {
  const refresh = yield* world.restart()
  const refunds = [{ ...whole.rollup.parameters.market.refunds[0], updateGas: 848_000 }]
  const ofRefunds = { update: "848000", block: "13887" }
  const checksAfter = (settlementGas) => {
    world.answers["1/join.json"] = fileWith({ rollup: { parameters: { market: { refunds } }, settlementGas } })
    return Effect.map(refresh, () => world.upgradeChecks)
  }
  expect(yield* checksAfter({ ...ofRefunds, checkpoint: "1" })).toBe(0)
  expect(yield* checksAfter(ofRefunds)).toBe(1)
})

test("asks L1 once about a served upgrade, and takes none that L1 does not confirm", function*(world) {
  const refresh = yield* world.restart()
  const before = yield* world.copyAfter(refresh)
  const checksAfter = (changes) => {
    world.answers["1/join.json"] = fileWith(changes)
    return Effect.map(world.copyAfter(refresh), (copy) => expect(copy).toEqual(before) && world.upgradeChecks)
  }
  const verifier = { proofSystems: { "stand-in": { verifier: whole.vault } } }
  expect(yield* checksAfter({ proofSystems: { "stand-in": { id: 2 } } })).toBe(0)
  expect([yield* checksAfter(verifier), yield* checksAfter(verifier)]).toEqual([1, 1])
  expect(yield* checksAfter({ rollup: { parameters: { market: { minPot: "2" } } } })).toBe(2)
  yield* TestClock.adjust("2 minutes")
  expect(yield* checksAfter(verifier)).toBe(3)
})
