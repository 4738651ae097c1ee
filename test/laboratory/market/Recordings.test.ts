/** CSV files as people save them. */
import { Effect } from "effect"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, describe, expect, it } from "vitest"
import { FeeColumns } from "../../../src/laboratory/market/FeeColumns.ts"
import { readFees, readProvingTimes } from "../../../src/laboratory/market/Recordings.ts"

const folder = mkdtempSync(join(tmpdir(), "lignum-csv-"))
afterAll(() => rmSync(folder, { recursive: true }))

const fileWith = (content: string | Buffer) => {
  const file = join(mkdtempSync(join(folder, "case-")), "data.csv")
  writeFileSync(file, content)
  return file
}
const feesIn = (content) => Effect.runPromise(readFees(fileWith(content)))
const timesIn = (content, client?) => Effect.runPromise(readProvingTimes(fileWith(content), client))

describe("base fees", () => {
  const expected = [
    { at: 1_710_342_000, baseFee: 12_500_000_000n },
    { at: 1_710_345_600, baseFee: 1_234_000_000n }
  ]
  const plain = "time,base_fee_wei\n2024-03-13T15:00:00Z,12500000000\n2024-03-13T16:00:00Z,1234000000\n"

  it.each([
    ["plainly", plain],
    [
      "in UTF-16 with tabs",
      Buffer.from(`\ufeff${plain.replaceAll(",", "\t").replaceAll("\n", "\r\n")}`, "utf16le")
    ],
    [
      "by a German spreadsheet",
      "\ufeffsep=;\nGebühren;;\n\nDate;Base fee (Gwei);\n13.03.2024 15:00;12,5;\n;;\n13.03.2024 16:00;1,234;\n"
    ],
    ["by an American one", `Base Fee,Time\n"12,500,000,000",3/13/2024 3:00 PM\n1.234E+09,3/13/2024 4:00:00 PM`],
    [
      "from JSON-RPC, newest first",
      "number,timestamp,baseFeePerGas\n2,0x65f1cd80,0x498d5880\n1,0x65f1bf70,0x2e90edd00\n"
    ],
    [
      "with units and zones",
      "time|base fee\n2024-03-13 16:00:00+01:00|12.5 gwei\nWed, 13 Mar 2024 16:00:00 GMT|1 234 000 000 wei\n"
    ],
    ["with a date before a finer time", plain.replace("time", "block_date,hour").replaceAll("\n2", "\n2024-03-13,2")],
    ["with a date and a time of day", "Date,Time,Base fee (Gwei)\n3/13/2024,3:00 PM,12.5\n3/13/2024,4:00 PM,1.234"],
    ["with a date and an hour", "day,hour,base_fee_gwei\n2024-03-13,15,12.5\n2024-03-13,16,1.234"],
    ["with three decimals and semicolons", "minute;base_fee_gwei\n2024-03-13 15:00;12,500\n2024-03-13 16:00;1,234"],
    ["with empty cells", `${plain}2024-03-14,\n2024-03-15,<nil>\n,5\n`],
    ["with a footer", `${plain}\n(2 rows)\nSource: an indexer, 2024\n`],
    ...["avg_gas_gwei", "mean_base_fee_gwei", "Average Gas Price (Gwei)", "gwei_median"].map((heading) => [
      `under ${heading}`,
      `time,min_base_fee_gwei,${heading}\n1710342000,1,12.5\n1710345600,1,1.234`
    ]),
    ["in milliseconds and in days", "timestamp,base_fee_gwei\n1710342000000,12.5\n45364.6666667,1.234\n"],
    [
      "as two files in one",
      plain.replace("\n2024-03-13T16", "\n# the second hour\ntime,base_fee_wei\n2024-03-13T16")
    ]
  ])("are read if saved %s", async (_, content) => expect(await feesIn(content)).toEqual(expected))

  it("are read beyond the part of the file that shows its conventions", async () => {
    const rows = Array.from({ length: 5_000 }, (_, i) => `${1_710_342_000 + i},${i},größer`)
    expect((await feesIn(["time,base_fee_gwei,note", ...rows].join("\n"))).at(-1).baseFee).toBe(
      4_999n * 10n ** 9n
    )
    await expect(feesIn(["time,base_fee_gwei,note", ...rows, "1710350000,x,"].join("\n"))).rejects.toThrow(
      "line 5002, field base_fee_gwei"
    )
  })

  it.each([
    [
      "title\n\ntime,base_fee_wei\n\n2024-03-13,many",
      /line 5, field base_fee_wei: expected a number that is not negative, not "many"/
    ],
    ["time,base_fee_wei\n2024-03-13,-5", /line 2, field base_fee_wei: expected a number/],
    ["time,base_fee_wei\n2024-03-13,", /it has no fees/],
    ["time,base_fee_wei\n2024-03-13,5\nsome day,5\n2024-03-15,5", /line 3, field time/],
    ["time,base_fee_wei\n2024-03-13,5\n14 March 2024,many", /line 3, field base_fee_wei/],
    ["time,blob_base_fee_gwei,priority_fee_gwei\n2024-03-13,5,1", /lacks the column .*--fee-column/],
    ["time,base_fee_wei\n2024-02-30,5", /line 2, field time: expected a time like/],
    ["time,base_fee_wei\n01/02/2024,5", /line 2, field time: .* order of day and month/],
    ["time|base_fee_gwei\n2024-03-13|1,234", /line 2, field base_fee_gwei: .* may be 1234 or 1.234/],
    ["time,base_fee\n2024-03-13,12", /line 2, field base_fee: expected a unit/],
    [
      "time,base_fee_gwei\n2024-03-13,12500000000",
      /line 2, field base_fee_gwei: expected a base fee of at most/
    ],
    ["time,base_fee_gwei\n2024-03-13,12,5", /line 2 has 3 fields, and the header has 2/],
    [`time,base_fee_gwei\n2024-03-13,"12`, /line 2: expected CSV with closed quotes/],
    ["2024-03-13,5", /expected a header that names the columns time, base_fee_gwei or base_fee_wei/],
    ["time,base_fe\n2024-03-13,5", /line 1: the header lacks the column base_fee_gwei or .* "base_fe"$/],
    ["time,base_fee_wei\n", /it has no fees/],
    ["", /the file is empty/],
    ["PK\u0003\u0004\0\0", /it is not text/]
  ])("are refused in %j", (content, message) => expect(feesIn(content)).rejects.toThrow(message))

  it("take the order of day and month from a late row", async () => {
    const rows = [...Array.from({ length: 2_100 }, () => "3/1/2024,5"), "3/13/2024,5"]
    expect((await feesIn(["date,base_fee_gwei", ...rows].join("\n")))[0].at).toBe(Date.UTC(2024, 2, 1) / 1_000)
  })

  it("take a point for the decimal mark if a whole column has three decimals", async () => {
    const rows = Array.from({ length: 10 }, (_, i) => `${1_710_342_000 + i}\t16.42${i}`)
    expect((await feesIn(["time\tbase_fee_gwei", ...rows].join("\n")))[1].baseFee).toBe(16_421_000_000n)
  })

  it("need a file", async () => {
    await expect(Effect.runPromise(readFees(join(folder, "none.csv")))).rejects.toThrow(/cannot use .*none.csv/)
    await expect(Effect.runPromise(readFees(folder))).rejects.toThrow(/cannot use/)
  })
})

describe("proving times", () => {
  it("are those of one client, without failed proofs", async () => {
    const content = "client,proving_ms\nreth-1,16000\nethrex,1\nreth-1,\nreth-1,2500\n"
    expect(await timesIn(content, "reth")).toMatchObject({ seconds: [16, 2.5], failed: 1, clients: ["reth-1"] })
  })

  it("do not include a row of totals", async () => {
    expect((await timesIn("block,proving_ms\n1,1000\n2,2000\nTotal,3000\n")).seconds).toEqual([1, 2])
  })

  it("may be a single column with decimal commas", async () => {
    expect((await timesIn("Proving time (s)\n16,5\n2\n")).seconds).toEqual([16.5, 2])
  })

  it.each([
    ["proving_time\n16", /line 2, field proving_time: expected a unit/],
    ["block,proving_ms\n1,16.000", /line 2, field proving_ms: .* may be 16 or 16000/],
    ["block,proving_ms\n1,0", /line 2, field proving_ms: expected a time from/]
  ])("are refused in %j", (content, message) => expect(timesIn(content)).rejects.toThrow(message))
})

it("refuses a file of over three million lines before it parses one", async () => {
  await expect(feesIn(`time,base_fee_wei\n${"x,y\n".repeat(3_000_000)}`)).rejects.toThrow("over 3,000,000 lines")
})

it("of a long recording, the checks get an outline with its peak, and the simulation gets every fee", () => {
  const read = new FeeColumns()
  for (let row = 300_000; row > 0; row--) read.add(12 * row, row === 1_001 ? 1e15 : row)
  const all = read.sorted(() => true)
  expect(all.outline.length).toBeLessThan(100_003)
  expect(all.outline.filter(({ baseFee }) => baseFee === 10n ** 15n)).toHaveLength(1)
  expect([-100, 0, 11, 12, 24, 1e9].map(all.from(24))).toEqual([1n, 2n, 2n, 3n, 4n, 300_000n])
})
