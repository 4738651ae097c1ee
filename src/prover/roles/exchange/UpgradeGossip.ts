/**
 * Keeps provers connected through an upgrade of the keys (ST-10).
 *
 * A node disconnects a peer that sends invalid proofs (OC-1). But no two nodes change their keys in the same instant,
 * and a proof of the other keys looks invalid. So around an installation, such a proof is only dropped. A node that
 * lacks the keys in office can judge nothing and has nothing to offer, so it stays connected and silent.
 */
import { Clock, Effect, Layer } from "effect"
import { type Rollup, RollupView } from "../../../chains/l1/RollupView.ts"
import { type Judge, ProofGossip } from "../../gossip/ProofGossip.ts"
import { IsPaused } from "../settler/OfficeWatch.ts"

/** In seconds of L1's time. A node without the new keys takes a minute to be sure of that. */
const grace = 300n

/**
 * Returns whether an installation is near. The view has no time of the last one, so the first question counts. The next
 * one is due by this node's clock as well, because its L1 provider may stall.
 */
const watchChanges = (): (rollup: Rollup, nowMillis: number) => boolean => {
  let last = { predecessors: 0, until: 0n }
  return ({ block: { timestamp }, predecessors, successor }, nowMillis) => {
    if (predecessors !== last.predecessors) last = { predecessors, until: timestamp + grace }
    const now = Math.max(Number(timestamp), nowMillis / 1_000)
    return timestamp < last.until || (successor !== null && now >= successor.dueAt)
  }
}

const silent = (gossip: ProofGossip["Service"]): ProofGossip["Service"] => ({
  ...gossip,
  publish: () => Effect.void,
  receive: () => gossip.receive(() => Effect.succeed("ignore")),
  serve: () => gossip.serve(() => Effect.succeed([])),
  fetch: () => Effect.succeed(0)
})

const lenient = (gossip: ProofGossip["Service"], { present }: RollupView["Service"]): ProofGossip["Service"] => {
  const isChanging = watchChanges()
  const soften = (judge: Judge): Judge => (...heard) =>
    Effect.flatMap(judge(...heard), (verdict) => {
      if (verdict !== "reject") return Effect.succeed(verdict)
      return Effect.zipWith(present, Clock.currentTimeMillis, (rollup, now) => isChanging(rollup, now) ? "useless" : verdict)
    })
  return {
    ...gossip,
    receive: (judge) => gossip.receive(soften(judge)),
    fetch: (request, judge) => gossip.fetch(request, soften(judge))
  }
}

export const layerUpgradeGossip: Layer.Layer<ProofGossip, never, ProofGossip | RollupView> = Layer.effect(
  ProofGossip,
  Effect.gen(function*() {
    const gossip = yield* ProofGossip
    return (yield* IsPaused) ? silent(gossip) : lenient(gossip, yield* RollupView)
  })
)
