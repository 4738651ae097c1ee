// @module-tag realtime
/** Large witnesses in real processes. The L2 node is a MOCK. */
import { Array } from "effect"
import { existsSync } from "node:fs"
import { expect, it, onTestFinished } from "vitest"
import { Committee } from "../../../bench/busy/Committee.ts"
import { MockNode } from "../../../bench/busy/MockNode.ts"
import { until } from "../../../bench/chain/Programs.ts"
import { holds } from "../../../bench/Report.ts"
import { bench } from "../../../bench/witnesses.ts"
import { LargeBlock } from "../../../bench/witnesses/LargeBlock.ts"
import { storeWitnesses } from "../../../bench/witnesses/Storing.ts"

const shape = { period: 2_000, gas: 120e6, witnessBytes: 50_000, roundTrip: 0 }

it("a validator stores a large witness with the right bytes, and signs meanwhile", async () => {
  const { bars } = await bench.measure({ seed: 1, runs: 1, flags: { megabytes: "100" }, progress: () => {} })
  // Times depend on the machine's load.
  const counts = bars.filter(({ unit }) => unit !== "s")
  expect(counts).toHaveLength(4)
  expect(counts.filter((bar) => !holds(bar))).toEqual([])
})

it("a heap of 160 MB is enough for eight large blocks that come at once, after small ones", async () => {
  const node = new MockNode(shape)
  await node.listen()
  onTestFinished(() => node.close())
  const heights = Array.range(9, 16)
  for (const height of heights)
    node.otherWitnesses.set(height, () => new LargeBlock(height < 16 ? 20e6 : 130e6, height).answer())
  const { files } = await storeWitnesses(node.url, [Array.range(1, 8), heights], {
    nodeFlags: ["--max-old-space-size=160"]
  })
  expect(files[0].size).toBeGreaterThan(270e6)
})

it("a witness beyond a limit raises an alarm that names the limit, and the validator goes on", () =>
  Committee.run(1, shape, async (committee) => {
    const { node, programs } = committee
    await committee.addBlocks(1)
    node.otherWitnesses.set(2, () => [`{"result":{"headers":[],"state":["`, Buffer.alloc(50e6, "5b"), `"]}}`])
    node.final = 3
    const alarm = await until(
      "the alarm",
      async () => /has no witness of batch 2.*/.exec(programs.read("validator0.log"))
    )
    expect(alarm[0]).toContain("the limit of 16 MiB")
    await until("the next witness", async () => existsSync(committee.fileOf(0, 3)))
    node.otherWitnesses.clear()
    await committee.addBlocks(0)
  }))
