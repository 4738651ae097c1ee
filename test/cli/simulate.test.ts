// @module-tag realtime
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { afterAll, describe, expect, it } from "vitest"
import { saveCost } from "../../src/cli/price/saveCost.ts"
import { rollup } from "../laboratory/market/markets.ts"
import { lignumHere } from "./lignum.ts"

const folder = mkdtempSync(join(tmpdir(), "lignum-simulate-"))
afterAll(() => rmSync(folder, { recursive: true }))

const written = (name: string, content) => {
  writeFileSync(join(folder, name), typeof content === "string" ? content : JSON.stringify(content, null, 2))
  return join(folder, name)
}
const config = written("rollup.json", {
  ...rollup,
  market: "none",
  l1: { url: "to be chosen" },
  validators: ["not-made-yet.json"]
})
const simulate = (...flags) => lignumHere(["simulate", "--config", config, ...flags])

describe("lignum simulate", () => {
  it("answers for an unfinished rollup.json, and says what to change", async () => {
    const { code, stdout } = await simulate("--duration", "2 hours")
    expect(code).toBe(0)
    expect(stdout).toMatch(
      /live up to a base fee of 0\.\d+ gwei\. The limit is the nodes' settling\.grossDailyBudget/
    )
    expect(stdout).toMatch(/^The rollup is live at 0.1 gwei and 1 gwei, and late at 10 gwei\./)
    expect(stdout).toMatch(/two L1 providers for each node\. With one, the limit is 0\.1\d+ gwei/)
    expect(stdout).toMatch(/the fund needs at most .* 1\.3\d? ETH/)
    expect(stdout).toMatch(/the rollup is +live +live +late, at a loss/)
    expect(stdout).toMatch(
      /10 gwei: change these\n  rollup.json +market.highestBaseFee +"150 gwei" .*\n.* checkpointInterval +64 .*\n  The rollup is then live\./
    )
  })

  it("warns of a lead time as `deploy` does", async () => {
    const led = written("led.json", {
      ...rollup,
      market: { highestBaseFee: "100 gwei", ledRuns: true, leadTime: "2 minutes" }
    })
    const { stdout } = await lignumHere(["simulate", "--config", led, "--duration", "10 minutes"])
    expect(stdout.replace(/\s+/g, " ")).toContain("With these rules, the lead time can end before a run is complete")
  })

  it("takes a scenario whose files lie beside it, and prints JSON", async () => {
    mkdirSync(join(folder, "study"))
    written("study/fees.csv", "time,base_fee_gwei\n2024-03-02,0.1\n2024-03-03,50\n")
    written("study/times.csv", "proving_seconds\n10\n30\n")
    const scenario = written("study/scenario.json", {
      duration: "1 hour",
      l1: { fees: "fees.csv" },
      proving: { times: "times.csv" }
    })
    const answer = JSON.parse((await simulate("--scenario", scenario, "--json")).stdout)
    expect(answer).toMatchObject({
      provingTime: 20,
      cases: [{ name: "from 2024-03-02", blocks: 300, isLate: false, changed: null }]
    })
    expect(answer.cases[0].perBlock.proverFees).toBe("225000000000000")
  })

  it("runs as long as a short recording, whose fees are in two units, and recognises JSON", async () => {
    const fees = written(
      "short.csv",
      "time,base_fee_wei,base_fee_gwei\n2024-03-02 10:00,100000000,0.1\n2024-03-02 11:00,100000000,0.1\n"
    )
    const { stderr, stdout } = await simulate("--fees", fees, "--json")
    expect(stderr).not.toContain("also has")
    expect(JSON.parse(stdout).cases).toMatchObject([{ blocks: 300 }])
    expect((await simulate("--fees", written("history.json", { result: { baseFeePerGas: ["0x1"] } }))).stderr)
      .toContain("it is JSON")
  })

  it("reads the columns that the flags name, and shows what it has read", async () => {
    const fees = written("own.csv", "Tag,Uhr,Preis\n01/02/2024,10:00,3\n01/02/2024,11:00,5\n")
    const format = ["--time-column", "Tag,Uhr", "--fee-column", "Preis", "--date-order", "day-first"]
    const inUnit = (unit) => simulate("--fees", fees, ...format, "--fee-unit", unit, "--duration", "10 minutes")
    const { stdout } = await inUnit("gwei")
    expect(stdout).toContain(`2 rows of "Tag", "Uhr", "Preis"`)
    expect(stdout).toContain("2024-02-01 10:00 to 2024-02-01 11:00 UTC: lowest 3 gwei, median 3 gwei, highest 5 gwei")
    expect(await inUnit("wei")).toMatchObject({ code: 0, stderr: expect.stringMatching(/WARN .* median fee of 3 wei/) })
  })

  it("refuses sizes of updates that deploy refuses", async () => {
    const sizes = written("sizes.json", { ...rollup, settling: { blocksPerUpdate: 32, maxBlocks: 8 } })
    const { code, stderr } = await lignumHere(["simulate", "--config", sizes])
    expect([code, stderr]).toEqual([2, expect.stringMatching(/at most `maxBlocks`/)])
  })

  it("says that a shock comes after the end of the simulation", async () => {
    const scenario = written("late.json", { duration: "10 minutes", shocks: [{ at: "1 hour", demand: 2 }] })
    expect((await simulate("--scenario", scenario)).stdout).toContain("shocks[0].at is after the end of the simulation")
  })

  it("reports on the team's own rollup, and keeps its text as text", async () => {
    const scenario = written("named.json", { duration: "20 minutes", provers: [{ name: "<b>ours</b>", count: 3 }] })
    await simulate("--scenario", scenario, "--fees", "fitted", "--report", join(folder, "report.html"))
    const page = readFileSync(join(folder, "report.html"), "utf8")
    expect(page).toMatch(/<h1>The rollup is .*Values to deploy.*>150 gwei.*Daily cost.*<svg.*your rollup/s)
    expect(page).not.toMatch(/<b>|<script|NaN|undefined/)
  })

  it("prints one figure", async () => {
    expect((await simulate("--figure", "cost")).stdout).toMatch(
      /Amsterdam[^]*base fee, gwei +updates of 8 .*\n(.*\n){4}1 +0\.389 /
    )
  })

  it.each([
    [{ provers: [{ count: 0 }] }, /provers\[0\]\.count.*between 1 and/s, 4],
    [{ provers: [{ player: "lone racer" }] }, /provers\[0\]\.player.*lone-racer/s, 4],
    [{ provers: [{ stopsAt: "1 hour", startsAt: "2 hours" }] }, /provers\[0\]\.stopsAt.*after `startsAt`/s, 4],
    [{ demand: { target: 1 } }, /demand\.target.*targets/s, 3],
    [{ shocks: [{ at: "1 hour", outage: ["alice"] }] }, /shocks\[0\]\.outage.*names of provers: honest/s, 5],
    [{ duration: "5 years" }, /duration/, 2]
  ])("names the line and the field in %j", async (scenario, message, line) => {
    const { code, stderr } = await simulate("--scenario", written("broken.json", scenario))
    expect([code, stderr]).toEqual([2, expect.stringMatching(message)])
    expect(stderr).toContain(`line ${line}`)
  })

  it.each([
    [
      ["--fees", written("broken.csv", "time,base_fee_wei\n2024-03-02,x\n")],
      /line 2, field base_fee_wei: expected a number/
    ],
    [["--fees", "fitted", "--from", "2025-01-01"], /its fees are from 2023-12-22 to 2024-09-27/],
    [["--from", "2024-03-02"], /constant fees have no dates/],
    [
      ["--engine", "nodes", "--scenario", written("renames.json", { provers: [{ player: "renames" }] })],
      /whole nodes cannot play "renames".*--engine pure/
    ],
    [["--base-fee", "1"], /--base-fee.*unit/s],
    [["--report", config], /name a file like report.html/]
  ])("refuses %j", async (flags, message) => {
    const { code, stderr } = await simulate(...flags)
    expect([code, stderr]).toEqual([2, expect.stringMatching(message)])
  })
})

describe("saving the cost of proving", () => {
  it.each([
    [
      `// {mine}\n{\n  "data": "d" // here\n}`,
      `// {mine}\n{\n  "flagging": { "provingCost": "7" },\n  "data": "d" // here\n}`
    ],
    [
      `{ "flagging": { "provingCost": 3, "flagAfter": "1m" } }`,
      `{ "flagging": { "provingCost": "7", "flagAfter": "1m" } }`
    ],
    [`{ "flagging": { "flagAfter": "1m" } }`, `{ "flagging": { "provingCost": "7", "flagAfter": "1m" } }`]
  ])("changes nothing else in %j", async (before, after) => {
    const file = join(mkdtempSync(join(folder, "prover-")), "prover.json")
    writeFileSync(file, before, { mode: 0o600 })
    await Effect.runPromise(Effect.provide(saveCost(file, 7n), NodeServices.layer))
    expect([readFileSync(file, "utf8"), statSync(file).mode & 0o777]).toEqual([after, 0o600])
  })

  it("keeps UTF-16, as PowerShell writes it", async () => {
    const file = join(mkdtempSync(join(folder, "prover-")), "prover.json")
    const textWith = (cost) => `\ufeff{\r\n  "data": "Zo\u00eb", "flagging": { "provingCost": "${cost}" }\r\n}`
    writeFileSync(file, textWith(3), "utf16le")
    await Effect.runPromise(Effect.provide(saveCost(file, 7n), NodeServices.layer))
    expect(readFileSync(file, "utf16le")).toBe(textWith(7))
  })
})
