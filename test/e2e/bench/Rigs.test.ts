import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { afterAll, describe, expect, it } from "vitest"
import { centralLags, wastedPart } from "../../../bench/rigs/Score.ts"
import { readTrace } from "../../../bench/rigs/Trace.ts"

const header = "client,block,gas_used,proving_ms,proof_bytes"
const folder = mkdtempSync(join(tmpdir(), "lignum-trace-"))
afterAll(() => rmSync(folder, { recursive: true }))

const parse = (...lines) => {
  const file = join(mkdtempSync(join(folder, "case-")), "t.csv")
  writeFileSync(file, lines.join("\r\n"))
  return readTrace(file)
}

describe("a trace of proving times", () => {
  it("gives reth's proven blocks in order", async () => {
    expect(await parse(header, "reth-1,8,30,2000,64", "ethrex,7,1,1,32", "reth-1,9,30,,", "", "reth-1,7,10,1000,32"))
      .toEqual([
        { gas: 10, provingMillis: 1000, proofBytes: 32 },
        { gas: 30, provingMillis: 2000, proofBytes: 64 }
      ])
  })

  it("may come from a spreadsheet", async () => {
    expect(await parse("My trace", "Block;Gas used;Proving ms;Proof bytes", "\"7\"; 10.0;1E+03;32")).toEqual([{
      gas: 10,
      provingMillis: 1000,
      proofBytes: 32
    }])
  })

  it.each([
    [[header, "reth,7,10,\"1,000\",32"], /line 2, field proving_ms: .* not "1,000"/],
    [[header, "reth,7,10,1000,"], /line 2, field proof_bytes/],
    [[header, "reth,7,10"], /line 2 has 3 fields/],
    [[header, "reth,7,1,1,32", "reth,7,1,1,32"], /line 3, field block: expected a block that no earlier line has/],
    [[header, "a,7,1,1,32", "b,7,1,1,32"], /choose one with --client/],
    [[header], /no proven block/],
    [["7,1,1,32"], /expected a header that names the columns/]
  ])("says where %j is broken", (lines, message) => expect(parse(...lines)).rejects.toThrow(message))
})

describe("the score of a replay", () => {
  it("lets a block wait for the first free rig", () => {
    const jobs = [
      { arrivesAt: 0, work: 10 },
      { arrivesAt: 1, work: 4 },
      { arrivesAt: 2, work: 1 },
      { arrivesAt: 20, work: 3 }
    ]
    expect(centralLags(jobs, 2)).toEqual([10, 4, 4, 3])
  })

  it("counts second, cancelled and open proofs as waste", () => {
    const proof = (block, since, until, outcome) => ({ request: "prove", block, since, until, outcome })
    const requests = [proof(1, 0, 20, "done"), proof(1, 0, 10, "done"), proof(2, 0, 5, "cancelled"), proof(3, 25), {
      request: "encode",
      since: 0
    }]
    expect(wastedPart(requests, 30)).toBe(0.75)
  })
})
