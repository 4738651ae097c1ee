/** Files whose cells are all valid, and which still may not hold what their user means. */
import { Effect, Schema } from "effect"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, describe, expect, it } from "vitest"
import { loadFees, loadTimes } from "../../../src/laboratory/market/Inputs.ts"
import { Scenario } from "../../../src/laboratory/market/ScenarioFile.ts"

const folder = mkdtempSync(join(tmpdir(), "lignum-inputs-"))
afterAll(() => rmSync(folder, { recursive: true }))

const fileWith = (lines: ReadonlyArray<string>): string => {
  const file = join(mkdtempSync(join(folder, "case-")), "data.csv")
  writeFileSync(file, lines.join("\n"))
  return file
}

const start = Date.UTC(2024, 2, 1) / 1_000
const gwei = 10n ** 9n

const hourly = (hours: number, rowsAt: (time: number, hour: number) => string | Array<string>): Array<string> => {
  return Array.from({ length: hours }, (_, hour) => rowsAt(start + 3_600 * hour, hour)).flat()
}

const feesOf = (rows: ReadonlyArray<string>, header = "time,base_fee_gwei", format = {}) => {
  const scenario = { duration: "1 day", l1: { fees: fileWith([header, ...rows]), ...format } }
  return Effect.runPromise(loadFees(Schema.decodeSync(Scenario)(scenario)))
}

describe("a file of base fees", () => {
  it("is described, and daily spikes raise no doubt", async () => {
    expect(await feesOf(hourly(72, (time, hour) => `${time},${hour % 24 < 18 ? 2 : 300}`))).toMatchObject({
      read: { columns: ["time", "base_fee_gwei"], rows: 72, from: start, median: 2n * gwei, highest: 300n * gwei },
      notes: [],
      warnings: []
    })
  })

  it.each([
    ["repeated times", hourly(72, (time) => [`${time},45`, `${time},0.005`]), /different fees for 72 times/],
    ["alternating chains", hourly(72, (time) => [`${time},45`, `${time + 2},0.5`]), /jumps from 45 gwei to 0.5 gwei/],
    ["a change of unit", hourly(72, (time, hour) => `${time},${hour < 50 ? 45 : 45e-9}`), /to 45 wei at 2024-03-03/],
    ["a gap", hourly(600, (time, hour) => hour > 0 && hour < 480 ? [] : `${time},45`), /no fee for 20 days/],
    ["an early end", hourly(3, (time) => `${time},45`), /no fee for 22 h/],
    ["ether for gwei", hourly(72, (time) => `${time},0.000000045`), /median fee of 45 wei/],
    ["a stray value", hourly(72, (time, hour) => `${time},${hour === 50 ? 4550 : 45.5}`), /one fee of 4,?550 gwei/],
    ["zeros", hourly(72, (time, hour) => `${time},${hour < 8 ? 0 : 45}`), /8 fees near 0/]
  ])("gets a warning for %s", async (_, rows, warning) => {
    expect((await feesOf(rows)).warnings).toEqual([expect.stringMatching(warning)])
  })

  it.each([
    ["arbitrum_base_fee_gwei", "ethereum_base_fee_gwei"],
    ["gas_price_gwei", "l1_gas_price_gwei"],
    ["p10_base_fee_gwei", "p90_base_fee_gwei"]
  ])("gets a warning for %s beside %s, until one is chosen", async (first, second) => {
    const load = (format) => feesOf(hourly(72, (time) => `${time},0.5,45`), `time,${first},${second}`, format)
    expect((await load({})).warnings).toEqual([
      expect.stringContaining(`"${second}", and the simulation takes "${first}"`)
    ])
    expect(await load({ feeColumn: second })).toMatchObject({ read: { lowest: 45n * gwei }, warnings: [] })
  })

  it("gets a warning if its only chain is not Ethereum, until that chain is chosen", async () => {
    const load = (format) => feesOf(hourly(72, (time) => `gnosis,${time},2`), "chain,time,base_fee_gwei", format)
    expect((await load({})).warnings).toEqual([expect.stringContaining(`only the chain "gnosis"`)])
    expect((await load({ chain: "gnosis" })).warnings).toEqual([])
  })

  it("is refused with the flag for a heading in another language", async () => {
    await expect(feesOf(["01.03.2024;45,1"], "Datum;Basisgebühr (Gwei)")).rejects.toThrow(/--time-column.* "Datum"/)
  })

  it("gives Ethereum's rows, or those of the chosen chain", async () => {
    const rows = hourly(72, (time) => [`Ethereum,${time},45`, `polygon,${time},90`])
    const chosen = (format) => feesOf(rows, "blockchain,hour,avg_base_fee_gwei", format)
    expect(await chosen({})).toMatchObject({ read: { highest: 45n * gwei }, warnings: [] })
    expect((await chosen({ chain: "Polygon" })).read.lowest).toBe(90n * gwei)
    await expect(chosen({ chain: "base" })).rejects.toThrow(`one of "ethereum", "polygon"`)
  })

  it("is used from its end if it is a chain's whole history", async () => {
    const { cases, notes } = await feesOf(Array.from({ length: 400 }, (_, day) => `${start + 86_400 * day},${day}`))
    expect([cases[0].baseFees(0), notes[0]]).toEqual([398n * gwei, expect.stringContaining("takes its end")])
  })

  it("gets a note if the run misses its highest fee", async () => {
    const { notes } = await feesOf(hourly(72, (time, hour) => `${time},${hour === 60 ? 90 : 5}`))
    expect(notes).toEqual([expect.stringContaining("90 gwei, on 2024-03-03, outside the simulation")])
  })
})

it("proving times in seconds under a heading in milliseconds get a warning, until the unit is stated", async () => {
  const times = fileWith(["proving_ms", "16", "20", "31"])
  const load = (format) => Effect.runPromise(loadTimes(Schema.decodeSync(Scenario)({ proving: { times, ...format } })))
  expect((await load({})).warnings).toEqual([expect.stringContaining("median time of 0.02 s")])
  expect(await load({ unit: "s" })).toMatchObject({ read: { lowest: 16, median: 20, highest: 31 }, warnings: [] })
})

it("proving times get a warning if two columns could be meant", async () => {
  const proving = { times: fileWith(["proving_seconds,total_proving_ms", "16,31000"]) }
  const { warnings } = await Effect.runPromise(loadTimes(Schema.decodeSync(Scenario)({ proving })))
  expect(warnings).toEqual([expect.stringContaining("choose with --proving-column")])
})
