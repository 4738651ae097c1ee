// @module-tag realtime
/** The limits of spending that `lignum init` writes. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { expect, it, onTestFinished } from "vitest"
import { lossLimitOf } from "../../src/domain/outbox/GasPolicy.ts"
import { readNodeConfig } from "../../src/prover/node/NodeConfig.ts"
import { leastJoin, withFund } from "../prover/node/configurations.ts"
import { lignumHere } from "./lignum.ts"

const initWith = async (joinFile, providers, ...flags) => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-init-"))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const config = join(folder, "prover.json")
  const joinPath = join(folder, "join.json")
  const publish = (json) => writeFileSync(joinPath, JSON.stringify(json))
  publish(joinFile)
  const key = ["--l1-key-file", join(folder, "l1.key")]
  return {
    ...await lignumHere(["init", "--join", joinPath, "--config", config, ...key, "--l1", providers, ...flags]),
    publish,
    written: () => JSON.parse(readFileSync(config, "utf8")).settling,
    read: async (texts?) =>
      (await Effect.runPromise(Effect.provide(readNodeConfig(config, texts), NodeServices.layer))).settling
  }
}

const one = "https://l1.example"
const two = "https://l1.example,https://other.example"

it("writes and prints the limits of a rollup with a fund, which a later join.json does not raise", async () => {
  const { publish, read, stdout, written } = await initWith(withFund("100000000000"), two, "--log-level=debug")
  expect(written()).toEqual({
    maxFeePerGas: "113 gwei",
    dailyBudget: "0.684 ETH",
    grossDailyBudget: "285 ETH",
    claimAtLeast: "0.171 ETH"
  })
  for (const [name, value] of Object.entries(written()))
    expect(stdout).toMatch(new RegExp(`settling.${name} +${value}\n`))
  expect(stdout).toMatch(
    /An update costs 0\.\d+ ETH for each gwei.*Amsterdam[^]*Only to go on settling in a spike of 100 gwei, keep 0\.855 ETH/
  )
  expect(stdout).not.toMatch(/One L1 provider|maxLoss/)

  const before = await read()
  publish(withFund("900000000000"))
  expect(await read()).toEqual(before)
})

it("takes the operator's price, also without a fund, and warns of a single provider", async () => {
  const lower = await initWith(withFund("100000000000"), `${one}/a,${one}/b`, "--highest-base-fee", "10 gwei")
  expect(lower.written().maxFeePerGas).toBe("12.5 gwei")
  expect(lower.stdout).toContain("One L1 provider confirms no earnings")

  const unfunded = await initWith(leastJoin, two, "--highest-base-fee", "10 gwei")
  expect(unfunded.written()).toEqual(lower.written())
  expect(unfunded.stdout).toMatch(/refunds no gas.*0\.01 ETH \(settling\.maxLoss\)/)
  expect(unfunded.stdout).toMatch(/keep up only to [\d.]+ gwei\. Raise settling\.dailyBudget/)
  expect(unfunded.stdout).not.toContain("The limits are for")
})

it("derives a limit of loss of at most 2 ETH, so more needs the operator's own figure", async () => {
  const { stdout } = await initWith(withFund("900000000000"), two)
  expect(stdout).toMatch(/at most 2 ETH a day beyond what it earns, and [\d,]+ ETH a day including/)
  expect((await initWith(withFund("900000000000"), two, "--daily-budget=7 ETH")).written().dailyBudget).toBe("7 ETH")

  const chosen = await initWith(withFund("900000000000"), two, "--daily-budget=2 ETH", "--gross-daily-budget=5 ETH")
  expect(chosen.written()).toMatchObject({ dailyBudget: "2 ETH", grossDailyBudget: "5 ETH" })
  expect(chosen.stdout).toMatch(/keep up only to .*Raise settling\./)
})

it.each(["100", "0 gwei", "1 ETH"])("refuses the highest base fee %s", async (fee) => {
  const { code, stderr } = await initWith(leastJoin, one, "--highest-base-fee", fee)
  expect([code, stderr]).toEqual([2, expect.stringContaining("highest-base-fee")])
})

it("keeps the limit of an update's loss without `profitableOnly`", async () => {
  const { read } = await initWith({ ...leastJoin, settling: { ...leastJoin.settling, profitableOnly: false } }, one)
  expect(lossLimitOf(await read())).toBe(10n ** 16n)
  expect(lossLimitOf(await read({ "settling.profitableOnly": "false" }))).toBe(10n ** 16n)
})
