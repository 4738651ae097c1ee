/** A node of an earlier revision and a node of this one work for the same rollup. */
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { startRig } from "../../../bench/rig/Rig.ts"
import { devnetKeysDirectory } from "../../../src/proofs/keys/CircuitManifest.ts"
import { payments } from "./payments.ts"

const blocks = 8

/** They share a Groth16 rollup, and neither lowers the other's score. */
export const expectSharing = Effect.fnUntraced(function*(checkout: string) {
  const { contentOf, rollup } = payments(blocks)
  const rig = yield* startRig({ prover: devnetKeysDirectory, rollup, deployer: checkout })
  // On a busy machine, the usual patience ends before the last proof, and a node sends a smaller update.
  const config = { settling: { profitableOnly: false, patience: "15 minutes" } }
  const startOld = yield* rig.prepareNode({ config, checkout })
  const startNew = yield* rig.prepareNode({ config })
  const old = yield* startOld
  // Up to 0.7.0, a node blames a peer for the hint of a prover whose registration it has not read yet.
  yield* rig.until(
    "the old node knows both provers",
    Effect.map(old.state, ({ peers }) => peers?.registered.length === 2)
  )
  const nodes = [old, yield* startNew]
  yield* rig.until(
    "both run",
    Effect.sync(() => nodes.every(({ log }) => log.some(({ code }) => code === "NodeRunning")))
  )
  const peersOfEach = Effect.forEach(nodes, ({ state }) => Effect.map(state, ({ peers }) => peers?.connected ?? []))
  yield* rig.until("they are connected", Effect.map(peersOfEach, (all) => all.every(({ length }) => length === 1)))

  yield* rig.addBlocks(blocks, contentOf)
  // Scores recover with time, so they are read all along.
  const scores: Array<number> = []
  yield* rig.until(
    "L1 has all blocks",
    Effect.gen(function*() {
      for (const peers of yield* peersOfEach) {
        assert.lengthOf(peers, 1)
        scores.push(peers[0].score)
      }
      return (yield* rig.tip) === blocks
    }),
    "15 minutes"
  )

  assert.isAtLeast(Math.min(...scores), 0)
  // One update has the proofs of both, so its submitter verified and used the other's.
  assert.lengthOf(yield* rig.updates, 1)
  const paid = (yield* rig.credits).filter(({ amount, kind }) => kind === "leaf" && amount > 0n)
  assert.sameMembers([...new Set(paid.map(({ account }) => account))], nodes.map(({ account }) => account))
})
