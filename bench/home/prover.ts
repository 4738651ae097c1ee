/**
 * The process of a prover that only gossips: `node prover.ts <Settings as JSON>`, with a channel to its parent.
 *
 * Gossip, discovery and the judge of hints are the product's. The proofs are STAND-INS: bytes that prove nothing, of
 * which only the hash is checked. The prover never asks for proofs that it has missed, so a lost message stays lost.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Clock, Effect, Option, Redacted, Stream } from "effect"
import { on } from "node:events"
import { flushCompileCache } from "node:module"
import { BlockNumber } from "../../src/domain/Amount.ts"
import type { Address, ProofId } from "../../src/domain/Hash.ts"
import { Proof } from "../../src/domain/Proof.ts"
import { describeFile } from "../../src/proofs/ProofFiles.ts"
import { type HintDomain, makeHintSigner } from "../../src/prover/gossip/HintSignature.ts"
import { defaultLibp2pGossip } from "../../src/prover/gossip/libp2p/Options.ts"
import * as Libp2pGossip from "../../src/prover/gossip/Libp2pGossip.ts"
import { type GossipMessage, proofMessage } from "../../src/prover/gossip/Messages.ts"
import type { GossipStatus, Judge } from "../../src/prover/gossip/ProofGossip.ts"
import { makeHintJudge } from "../../src/prover/roles/exchange/HintJudge.ts"
import { prover, range } from "../../test/domain/builders.ts"
import { nameOf, type Order, type Report, type Settings } from "./Protocol.ts"

const settings = JSON.parse(process.argv[2]!) as Settings
const domain: HintDomain = { chainId: 31_337n, stateUpdate: prover(1) }
const signer = makeHintSigner(domain, Redacted.make(settings.key))
const files = new Map<ProofId, Uint8Array>()

const isRegistered = (address: Address): boolean => settings.registered.includes(address)

const report = (what: Report): Effect.Effect<void> => Effect.sync(() => void process.send!(what))

const reportHaving = (kind: Order["kind"], block: number): Effect.Effect<void> =>
  Effect.flatMap(Clock.currentTimeMillis, (at) => report({ kind: "has", name: nameOf({ kind, block }), at }))

const standingOf = ({ addresses, peers, pointsLost = 0, self }: GossipStatus): Report => ({
  kind: "standing",
  standing: { self, addresses, pointsLost, peers: peers.map(({ id }) => id) }
})

const judgeHint = makeHintJudge(
  domain,
  isRegistered,
  ({ atoms }) => reportHaving("hint", atoms[0]!.to),
  () => Effect.void
)

const judge: Judge = Effect.fnUntraced(function*(message, _, fetchFile) {
  if (message.kind === "hint") return yield* judgeHint(message)
  const { id, statement } = message.proof
  const file = files.has(id) ? Option.none() : yield* fetchFile
  if (Option.isNone(file)) return "ignore"
  files.set(id, file.value)
  yield* reportHaving("proof", statement.to.number)
  return "accept"
})

const makeMessage = (order: Order, now: number): GossipMessage => {
  const from = BlockNumber.make(order.block - 1)
  const to = BlockNumber.make(order.block)
  if (order.kind === "hint") {
    return signer.sign({ capacity: 1, atoms: [{ from, to }], issuedAt: now, expiresAt: now + 30_000 })
  }
  const file = Buffer.alloc(order.bytes, `a stand-in for the proof of block ${to}. `)
  const { bytes, statement, system } = range(from, to)
  const proof = new Proof({ bytes, statement, system, files: [describeFile(file)] })
  files.set(proof.id, file)
  return proofMessage(proof)
}

const program = Effect.gen(function*() {
  const gossip = yield* Libp2pGossip.make({ ...defaultLibp2pGossip, domain, ...settings.gossip })
  const obey = Effect.fnUntraced(function*(order: Order) {
    const message = makeMessage(order, yield* Clock.currentTimeMillis)
    yield* reportHaving(order.kind, order.block)
    yield* gossip.publish(message)
  })
  yield* Effect.all([
    gossip.receive(judge),
    gossip.serveFiles((id) => Effect.sync(() => Option.fromUndefinedOr(files.get(id)))),
    gossip.discover!({ signer, isRegistered, recall: Effect.succeedNone, remember: () => Effect.void }),
    gossip.changes.pipe(Stream.map(standingOf), Stream.changes, Stream.runForEach(report)),
    Stream.runForEach(Stream.fromAsyncIterable(on(process, "message"), String), ([order]) => obey(order))
  ], { concurrency: "unbounded" })
})

// Node writes its compiled code at the exit, but this process gets killed.
flushCompileCache()
NodeRuntime.runMain(Effect.scoped(program))
