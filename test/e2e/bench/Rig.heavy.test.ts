// @module-tag realtime
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { startRig } from "../../../bench/rig/Rig.ts"

it.live("two node processes of a rig share and settle blocks, and the rig reads what they did", () =>
  Effect.gen(function*() {
    const rig = yield* startRig({
      prover: { protocol: 1 },
      rollup: { checkpointInterval: 4, settling: { blocksPerUpdate: 4, maxBlocks: 4 } }
    })
    const nodes = yield* rig.startNodes(2)
    yield* rig.addBlocks(4, (block) => ({ data: { seconds: block / 4 } }))
    yield* rig.settled(4, "100 seconds")

    expect(yield* rig.updates).toMatchObject([{ from: 0, to: 4 }])
    const leaves = (yield* rig.credits).filter(({ kind }) => kind === "leaf")
    const proofs = (yield* rig.requests).filter(({ outcome, request }) => request === "prove" && outcome === "done")
    expect(leaves.map(({ block }) => block)).toEqual([1, 2, 3, 4])
    for (const { account, block } of leaves) {
      const { name } = nodes.find((node) => node.account === account)
      expect(proofs).toContainEqual(expect.objectContaining({ node: name, block }))
    }
    for (const node of nodes) {
      expect((yield* node.state).node.account).toBe(node.account)
      expect((yield* node.gossip).counters.rejected).toBe(0)
      expect(yield* node.cpuSeconds).toBeGreaterThan(0)
      expect(yield* node.peakMiB).toBeGreaterThan(50)
    }
  }))
