/**
 * Scenarios with peers: what a node tells them, asks of them, and takes from them (OC-1, OC-3).
 */
import { Clock, Effect, Ref, Schedule } from "effect"
import { BlockNumber } from "../../../../src/domain/Amount.ts"
import { BlockRef } from "../../../../src/domain/Block.ts"
import { BlockHash, HexBytes, toHex32 } from "../../../../src/domain/Hash.ts"
import { Proof, Statement } from "../../../../src/domain/Proof.ts"
import { fetchBeyond, type HintedAtom } from "../../../../src/prover/gossip/Messages.ts"
import { ProofExchange } from "../../../../src/prover/roles/exchange/ProofExchange.ts"
import { hintSignerOf } from "../Node.ts"
import { present } from "../Truth.ts"
import { accountOf } from "../World.ts"
import { planOf, steps } from "./Observe.ts"
import { foreignProof, joinAs, type Peer } from "./Peer.ts"
import { type Scenario, type Stage, wait } from "./Stage.ts"
import { slowDown } from "./StallScenarios.ts"

const exchangeOf = (stage: Stage) => present(stage.role(ProofExchange).changes())

const isProvenTo = (stage: Stage, block: number): Effect.Effect<boolean> => {
  return Effect.map(planOf(stage), ({ provenTo }) => provenTo.number === block)
}

/** Sends a hint of the second prover, whose clock may be ahead by some milliseconds. */
const sendHint = ({ gossip }: Peer, atoms: ReadonlyArray<HintedAtom>, ahead = 0): Effect.Effect<void> =>
  Effect.flatMap(Clock.currentTimeMillis, (now) => {
    const issuedAt = Math.floor(now) + ahead
    return gossip.publish(hintSignerOf(1).sign({ capacity: 1, atoms, issuedAt, expiresAt: issuedAt + 30_000 }))
  })

const withBytes = ({ statement, system }: Proof, word: bigint): Proof => {
  return new Proof({ statement, system, bytes: HexBytes.make(toHex32(word)) })
}

/** A node's hints name its work, and it shows a peer's work until the hint expires. */
const exchangeHints: Scenario = Effect.fnUntraced(function*(stage) {
  const peer = yield* joinAs("peer")
  yield* stage.node.start
  yield* stage.makeBlocks(1)
  yield* wait(28)
  const said = peer.heard.map((message) => message.kind === "hint" ? message.atoms.map(({ to }) => to).join() : "proof")
  stage.same("its hints", steps(said.filter((each) => each !== "proof")), ["", "1", ""])
  stage.same("its proofs", said.filter((each) => each === "proof").length, 1)

  yield* slowDown(stage, 200)
  yield* stage.makeBlocks(2)
  const shows = (count: number) => Effect.map(planOf(stage), ({ elsewhere }) => elsewhere.length === count)
  yield* sendHint(peer, [{ from: BlockNumber.make(2), to: BlockNumber.make(3) }])
  yield* stage.within(2, "it shows the peer's work", shows(1))
  const { provers } = yield* planOf(stage)
  stage.same("the provers", provers.map(({ prover }) => prover).sort(), [accountOf(0), accountOf(1)].sort())
  yield* stage.during(25, "it shows the peer's work", shows(1))
  yield* stage.within(8, "it forgets an expired hint", shows(0))
})

/** It also tells its operator when its only peer comes and goes. */
const honestHints: Scenario = Effect.fnUntraced(function*(stage) {
  yield* Effect.scoped(Effect.tap(exchangeHints(stage), () => Effect.sync(() => stage.allow())))
  yield* stage.logs(/other provers are connected/)
  yield* stage.logs(/no other prover is connected/)
})

/** Gossip has lost proofs. A node asks when a peer connects and when it hears of later blocks, and it answers. */
const missingProofs: Scenario = Effect.fnUntraced(function*(stage) {
  yield* slowDown(stage, 280)
  yield* stage.node.start
  yield* stage.makeBlocks(2)
  const peer = yield* joinAs("peer", [yield* foreignProof(stage, 1)])
  yield* stage.within(7, "it fetches from a new peer", isProvenTo(stage, 1))
  yield* wait(8)

  const second = yield* foreignProof(stage, 2)
  peer.has.push(second)
  const from = new BlockRef({ number: BlockNumber.make(9), hash: BlockHash.make(toHex32(9n)) })
  const leaves = [{ ...second.statement.leaves[0], blockHash: BlockHash.make(toHex32(10n)) }] as const
  const before = peer.requests.length
  const statement = Statement.make({ from, leaves })
  yield* peer.send(new Proof({ statement, system: second.system, bytes: second.bytes }))
  yield* stage.within(5, "it fetches after a proof of later blocks", isProvenTo(stage, 2))
  yield* wait(10)
  stage.same("the block after which it asks", peer.requests[before], 1)

  const given = yield* peer.gossip.fetch(fetchBeyond(BlockNumber.make(0)), () => Effect.succeed("accept"))
  yield* wait(1)
  const exchange = yield* exchangeOf(stage)
  stage.same("the proofs that it has fetched and given", [exchange.fetched, exchange.given, given], [2, 2, 2])
})

/** Peers send known proofs, and one wrong proof twice. A node verifies none of them again, also after a restart. */
const repeatedProofs: Scenario = Effect.fnUntraced(function*(stage) {
  const { node } = stage
  const verified = Effect.map(Ref.get(node.operator.prover.verified), ({ length }) => length)
  const counters = Effect.map(exchangeOf(stage), ({ gossip }) => gossip.counters)
  const peer = yield* joinAs("peer")
  const send = (proof: Proof) => Effect.andThen(peer.send(proof), wait(1))
  yield* slowDown(stage, 280)
  yield* node.start
  yield* stage.makeBlocks(2)
  const first = yield* foreignProof(stage, 1)
  yield* send(first)
  yield* send(withBytes(first, 1n))
  stage.same("the verdicts on a first copy", [(yield* counters).useless, yield* verified], [0, 1])
  yield* send(withBytes(first, 2n))
  stage.same("the verdicts on a second copy", [(yield* counters).useless, yield* verified], [1, 1])

  yield* node.stop
  yield* node.start
  yield* wait(10)
  yield* send(withBytes(first, 3n))
  stage.same("the verdicts after a restart", [(yield* counters).rejected, yield* verified], [0, 1])

  const forged = withBytes(yield* foreignProof(stage, 2), 4n)
  yield* send(forged)
  const other = yield* joinAs("other", [forged])
  yield* stage.within(7, "it asks a new peer", () => other.requests.length > 0)
  yield* wait(2)
  stage.same("the number of verifications", yield* verified, 2)
})

/** L1's blocks seem two minutes old. While another prover's clock agrees with its own, a node does not doubt it. */
const peersClocks: Scenario = Effect.fnUntraced(function*(stage) {
  const { node } = stage
  const peer = yield* joinAs("peer")
  node.time.error = 120_000
  yield* node.start
  const hints = Effect.repeat(sendHint(peer, [], node.time.error), Schedule.spaced("10 seconds"))
  yield* Effect.timeoutOption(hints, "2 minutes")
  yield* stage.raises("ClockOff", 280, 420)
  stage.same("the error", stage.alarm("ClockOff")?.behind, -120)
  node.time.error = 0
  yield* stage.ends("ClockOff", 60)
})

export const gossipScenarios = { honestHints, missingProofs, repeatedProofs, peersClocks }
