import { cpSync, mkdirSync, rmSync } from "node:fs"
import { join } from "node:path"
import { Duration, Effect, Logger } from "effect"
import { TestClock } from "effect/testing"
import { expect, it } from "vitest"
import { readJoinFile } from "../../../src/chains/JoinFile.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { openPaymentBudget } from "../../../src/rollup/config/PaymentBudget.ts"
import { run, useFolder } from "../../support/files.ts"

const { at, write } = useFolder()
const eth = 10n ** 18n

const open = async (name, stated?) => {
  cpSync(join(packageRoot, "test/e2e/promises/formats/3", name, "join.json"), at("join.json"))
  const joinFile = await run(readJoinFile(at("join.json")))
  return {
    joinFile,
    budget: await run(openPaymentBudget(stated, joinFile, { terms: at("terms.json"), payments: at("payments.json") }))
  }
}

it("a deployed rollup without a ceiling or a limit gets one from the highest price that provers can vote for", async () => {
  // Two days of blocks of 100 gas, twice a second, at 8 times 20 gwei.
  expect((await open("sequencer-0.10.0")).budget.daily).toBe(56n * eth / 10n)
})

it("the team's own limit stays as it is", async () => {
  expect((await open("recommended", 5n * eth)).budget).toEqual({
    daily: 5n * eth,
    read: expect.anything(),
    write: expect.anything()
  })
})

it("the limit follows terms.json without a restart, and survives the loss of that file", async () => {
  const { budget, joinFile: { genesis, registry } } = await open("recommended")
  const change = (fromBatch, floor) => ({
    fromBatch,
    floor: `${floor} gwei`,
    ceiling: `${4 * floor} gwei`,
    blockGas: 1e9,
    blockTime: "1 minute"
  })
  write("terms.json", { genesis, registry, changes: [change(100, 0.1), change(200, 0.001)] })
  const limits = () => run(Effect.forEach([1, 199, 200], budget.derivedFrom))
  const [before, during, after] = await limits()
  expect(during).toBeGreaterThan(5_760n * eth)
  expect([before, after < 500n * eth]).toEqual([during, true])
  rmSync(at("terms.json"))
  expect(await limits()).toEqual([before, during, after])
})

it("a poster that cannot write its record keeps it in memory, and goes on", async () => {
  mkdirSync(at("payments.json"))
  const { budget } = await open("recommended")
  const entry = { account: `0x${"11".repeat(20)}`, nonce: 1, worst: 5n, cost: 5n, at: 1 }
  expect(await run(Effect.provide(Effect.andThen(budget.write([entry]), budget.read), Logger.layer([])))).toEqual([
    entry
  ])
})

it.each([
  [
    "smaller",
    ({ blockGas, blockTime }) => ({
      blockGas: Number(blockGas) / 10,
      blockTime: `${Duration.toSeconds(blockTime)} seconds`
    })
  ],
  ["slower", ({ blockGas }) => ({ blockGas: Number(blockGas), blockTime: "1 hour" })]
])("%s batches do not lower the limit, because the chain's traffic stays", async (_, sizesAfter) => {
  const { budget, joinFile: { genesis, registry, rollup } } = await open("recommended")
  const prices = { floor: `${rollup.price.floor} wei`, ceiling: `${8n * rollup.price.floor} wei` }
  write("terms.json", { genesis, registry, changes: [{ fromBatch: 100, ...prices, ...sizesAfter(rollup) }] })
  expect(await run(budget.derivedFrom(100))).toBeGreaterThanOrEqual(budget.daily)
})

it("the limit follows batches that have settled faster than `blockTime`", async () => {
  const { budget, joinFile: { rollup, source } } = await open("recommended")
  const planned = 86_400_000 / Duration.toMillis(rollup.blockTime)
  const afterTwoDays = (settled) => {
    const limit = Effect.andThen(
      TestClock.setTime(1_000 * (Number(source.start.timestamp) + 2 * 86_400)),
      budget.derivedFrom(settled + 1)
    )
    return run(Effect.provide(limit, TestClock.layer()))
  }
  expect(await afterTwoDays(2 * planned)).toBe(budget.daily)
  expect(await afterTwoDays(100 * planned)).toBeGreaterThan(30n * budget.daily)
})
