/** The consents that `up` and `join` store in a folder. */
import { Effect, Option } from "effect"
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs"
import { parseEther } from "viem/utils"
import { expect, it } from "vitest"
import { updateRecord } from "../../../src/cli/launch/bond.ts"
import { openBondFile, recordDeparture } from "../../../src/cli/launch/BondFile.ts"
import { run, useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

const [account, provers, other] = ["1", "2", "3"].map((digit) => `0x${digit.repeat(40)}`)
const own = { account, provers }
const consent = { ...own, maxBond: "0.9 ETH", nonce: 3, payee: other }
const readBondJson = () => JSON.parse(readFileSync(at("bond.json"), "utf8"))

it("a stored bound keeps its last wei", async () => {
  const record = { ...own, maxBond: parseEther("1.5") + 1n, enough: parseEther("2") - 1n }
  const file = await run(openBondFile(at(".")))
  await run(file.set(record))
  expect((await run(openBondFile(at(".")))).value).toEqual(record)
})

it("a flush without a consent writes no file", async () => {
  await run(Effect.flatMap(openBondFile(at(".")), ({ flush }) => flush))
  expect(existsSync(at("bond.json"))).toBe(false)
})

it("a consent that cannot be written is kept, and each flush fails until the file has it", async () => {
  const file = await run(openBondFile(at(".")))
  const record = { ...own, maxBond: parseEther("0.9") }
  mkdirSync(at("bond.json"))
  expect([await run(Effect.isSuccess(file.set(record))), file.value]).toEqual([false, record])
  expect(await run(Effect.isSuccess(file.flush))).toBe(false)
  rmSync(at("bond.json"), { recursive: true })
  await run(file.flush)
  expect(readBondJson()).toEqual({ ...own, maxBond: "0.9 ETH" })
})

it("a bound that returns to its first value is written again", async () => {
  write("bond.json", consent)
  const file = await run(openBondFile(at(".")))
  const first = file.value
  await run(Effect.andThen(file.set({ ...first, maxBond: parseEther("8") }), file.set(first)))
  expect(readBondJson()).toEqual(consent)
})

const fresh = { ...own, maxBond: "0.7 ETH", nonce: 4 }

it.each([
  ["gives a new record the rollup's bond as its bound", undefined, fresh],
  ["keeps the stored bound and payee", consent, { ...consent, nonce: 4 }],
  ["takes nothing from another account's record", { ...consent, account: other }, fresh],
  ["takes nothing from another rollup's record", { ...consent, provers: other }, fresh]
])("an update %s", async (_, stored, expected) => {
  if (stored !== undefined) write("bond.json", stored)
  const rollup = { provers, rollup: { parameters: { bond: parseEther("0.7") } } }
  await run(updateRecord({ address: account, rollup, bondFile: await run(openBondFile(at("."))) }, { nonce: 4 }))
  expect(readBondJson()).toEqual(expected)
})

it.each([
  ["is recorded without consent to any bond", undefined, { ...own, maxBond: "0 ETH", hasLeft: true }],
  ["is added to the prover's record", { ...consent, hasLeft: false }, { ...consent, hasLeft: true }],
  ["leaves another account's record alone", { ...consent, account: other }, { ...consent, account: other }],
  ["leaves another rollup's record alone", { ...consent, provers: other }, { ...consent, provers: other }]
])("a departure %s", async (_, stored, expected) => {
  if (stored !== undefined) write("bond.json", stored)
  const given = { config: Option.some(write("prover.json", {})) }
  await run(recordDeparture(given, { account: { address: account }, deployment: { provers } }))
  expect(readBondJson()).toEqual(expected)
})
