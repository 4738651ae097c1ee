/**
 * A peer that a script controls. It remembers what a node sends and asks.
 */
import { Effect, type Scope } from "effect"
import type { Proof } from "../../../../src/domain/Proof.ts"
import { answers, type GossipMessage, proofMessage } from "../../../../src/prover/gossip/Messages.ts"
import type { ProofGossip } from "../../../../src/prover/gossip/ProofGossip.ts"
import { MemoryNetwork } from "../../../../src/laboratory/MemoryGossip.ts"
import { modelBlockProof } from "../../../../src/laboratory/ModelProofs.ts"
import { simulatedAccount } from "../../../../src/laboratory/Simulation.ts"
import { firstSystemOf } from "../World.ts"
import type { Stage } from "./Stage.ts"

export interface Peer {
  readonly gossip: ProofGossip["Service"]
  readonly heard: ReadonlyArray<GossipMessage>
  /** The blocks after which the node has asked for proofs. */
  readonly requests: ReadonlyArray<number>
  /** The proofs that it gives on request, oldest first. */
  readonly has: Array<Proof>
  readonly send: (proof: Proof) => Effect.Effect<void>
}

export const joinAs = Effect.fnUntraced(function*(
  name: string,
  has: Array<Proof> = []
): Effect.fn.Return<Peer, never, MemoryNetwork | Scope.Scope> {
  const gossip = yield* (yield* MemoryNetwork).join(name)
  const heard: Array<GossipMessage> = []
  const requests: Array<number> = []
  yield* Effect.forkScoped(gossip.receive((message) => Effect.as(Effect.sync(() => heard.push(message)), "ignore")))
  yield* Effect.forkScoped(gossip.serve((request) =>
    Effect.sync(() => {
      if (request.afterId === undefined) requests.push(request.after)
      return has.filter((proof) => answers(request, proof))
    })
  ))
  return { gossip, heard, requests, has, send: (proof) => gossip.publish(proofMessage(proof)) }
})

/** A valid proof of a block by a prover that runs no node. */
export const foreignProof = (stage: Stage, block: number, prover = 1): Effect.Effect<Proof> =>
  Effect.zipWith(
    stage.header(block - 1),
    stage.header(block),
    (parent, header) => modelBlockProof(parent.ref, header, simulatedAccount(prover), firstSystemOf(stage.run.plan))
  )
