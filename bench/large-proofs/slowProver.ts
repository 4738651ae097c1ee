/**
 * Real nodes with a STAND-IN prover that is slow to start, and slow to make the final proof.
 */
import { Effect, References } from "effect"
import type { Bar } from "../Report.ts"
import { startRig } from "../rig/Rig.ts"

export interface SlowProverOptions {
  readonly proofBytes: number
  /** Seconds that the prover takes to start. */
  readonly startUp?: number
  /** Blocks that it is asked to prove. */
  readonly requests?: number
  /** Seconds of one `encode`. Without a measured head start, the third node would start 4.8 s after the first. */
  readonly encode?: number
  readonly updates?: number
}

/** A redundancy turn makes a second proof on purpose. */
const config = { settling: { redundancy: false } }

const countStarts = Effect.fnUntraced(function*(startUp: number, blocks: number, proofBytes: number) {
  const rig = yield* startRig({ prover: { proofBytes, seconds: { start: startUp } } })
  yield* rig.startNodes(1, { config })
  yield* rig.addBlocks(blocks)
  const proofs = Effect.map(
    rig.requests,
    (all) => all.filter(({ outcome, request }) => request === "prove" && outcome === "done")
  )
  yield* rig.until("all blocks are proven", Effect.map(proofs, ({ length }) => length >= blocks))
  return (yield* rig.requests).filter(({ request, role }) => request === "start" && role === "prove").length
}, Effect.scoped)

const countEncodes = Effect.fnUntraced(function*(encode: number, updates: number, proofBytes: number) {
  const rig = yield* startRig({
    prover: { proofBytes, seconds: { encode } },
    rollup: { checkpointInterval: 2, settling: { blocksPerUpdate: 2, maxBlocks: 2 } }
  })
  yield* rig.startNodes(3, { config })
  yield* rig.acquainted
  yield* rig.addBlocks(2 * updates)
  yield* rig.settled(2 * updates, `${120 + 3 * updates * encode} seconds`)
  return (yield* rig.requests).filter(({ request }) => request === "encode").length
}, Effect.scoped)

/** Measures both bars at once, because both mostly wait. With the defaults, it takes some two minutes. */
export const slowProverBars = (
  { encode = 8, proofBytes, requests = 100, startUp = 20, updates = 10 }: SlowProverOptions
): Effect.Effect<ReadonlyArray<Bar>> =>
  Effect.all([countStarts(startUp, requests, proofBytes), countEncodes(encode, updates, proofBytes)], {
    concurrency: 2
  }).pipe(
    Effect.map(([starts, encodes]) => [
      {
        id: `starts of a prover with a start-up of ${startUp} s, for ${requests} requests`,
        value: starts,
        unit: "starts",
        atMost: 1
      },
      {
        id: `runs of an encode of ${encode} s by three nodes, for ${updates} updates`,
        value: encodes,
        unit: "runs",
        atMost: updates + 2
      }
    ]),
    Effect.provideService(References.MinimumLogLevel, "Error")
  )
