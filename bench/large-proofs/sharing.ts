/**
 * Ten nodes share large STAND-IN proofs, and an eleventh comes late. None settles, so all proofs stay wanted.
 */
import { Effect } from "effect"
import type { Measurements } from "../Report.ts"
import { type Rig, startRig } from "../rig/Rig.ts"
import type { RigNode } from "../rig/RigNode.ts"

const blocks = 48

const settling = { when: "turns" }

/** A price that no block pays. */
const neverProves = { reservationPrice: String(2n ** 63n) }

const provenTo = (node: RigNode): Effect.Effect<number> =>
  Effect.map(node.state, ({ chain }) => chain?.provenTo.number ?? 0)

const haveAll = (nodes: ReadonlyArray<RigNode>): Effect.Effect<boolean> =>
  Effect.map(Effect.delay(Effect.forEach(nodes, provenTo), "2 seconds"), (all) => all.every((to) => to === blocks))

/** Proofs of others that a node has verified. It verifies each proof once, also its own. */
const foreignProofs = (rig: Rig, { name }: RigNode): Effect.Effect<number> =>
  Effect.map(rig.requests, (all) => {
    const done = (kind: string) =>
      all.filter(({ node, outcome, request }) => node === name && request === kind && outcome === "done")
    return done("verify").length - done("prove").length
  })

export const measureSharing = Effect.fnUntraced(function*(proofBytes: number) {
  const rig = yield* startRig({ prover: { proofBytes, seconds: { prove: 2 } } })
  const nodes = yield* rig.startNodes(10, { config: { settling } })
  yield* rig.acquainted
  yield* rig.addBlocks(blocks)
  yield* rig.until("all nodes have all proofs", haveAll(nodes))
  const traffic = yield* Effect.forEach(
    nodes,
    (node) =>
      Effect.zipWith(
        foreignProofs(rig, node),
        node.gossip,
        (proofs, { counters }) => counters.bytesReceived / (proofs * proofBytes)
      )
  )

  const [late] = yield* rig.startNodes(1, { config: { settling, work: neverProves } })
  yield* rig.until("the late node has all proofs", haveAll([late!]))
  const measurements: Measurements = {
    bars: [
      {
        id: "bytes received for a byte of proof, the most of ten nodes",
        value: Math.max(...traffic),
        unit: "bytes",
        atMost: 1.2
      },
      {
        id: "proofs that a late node fetches",
        value: yield* foreignProofs(rig, late!),
        unit: "proofs",
        atLeast: blocks
      }
    ],
    details: { bytesPerByte: traffic }
  }
  return measurements
}, Effect.scoped)
