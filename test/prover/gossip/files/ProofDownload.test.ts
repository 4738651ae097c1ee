/** One download from peers that follow a script, in virtual time. */
import { assert, describe } from "@effect/vitest"
import { Clock, Effect, Fiber, Option } from "effect"
import { Proof } from "../../../../src/domain/Proof.ts"
import { describeFile } from "../../../../src/proofs/ProofFiles.ts"
import { AnswerFailed } from "../../../../src/prover/gossip/Fetching.ts"
import { download, type FileSources } from "../../../../src/prover/gossip/files/ProofDownload.ts"
import { defaultScores, PeerScores } from "../../../../src/prover/gossip/PeerScores.ts"
import { PeerId } from "../../../../src/prover/gossip/ProofGossip.ts"
import { range } from "../../../domain/builders.ts"
import { pass, virtual } from "../../../laboratory/simulation/virtual.ts"

const file = Buffer.alloc(1_272_621, "stand-in")
const proof = new Proof({ ...range(0, 1), files: [describeFile(file)] })

type Script = (insists: boolean, onBytes: (bytes: number) => void) => ReturnType<FileSources["ask"]>

const lacks: Script = () => Effect.succeed(new Uint8Array())
const isDead: Script = () => Effect.uninterruptible(Effect.as(Effect.sleep("45 seconds"), new Uint8Array()))
const isTooSlow: Script = () => Effect.fail(new AnswerFailed({ reason: "too slow", fault: "slow" }))
const sends = (seconds: number, queuedFor = 0): Script =>
  Effect.fnUntraced(function*(_, onBytes) {
    onBytes(1)
    yield* Effect.sleep(1_000 * queuedFor)
    yield* Effect.replicateEffect(Effect.map(Effect.sleep(10 * seconds), () => onBytes(file.length / 100)), 100)
    return file
  })
const refers = (...holders: ReadonlyArray<string>): Script => (_, onBytes) => {
  return Effect.as(Effect.sync(() => onBytes(100)), { version: 2, holders })
}
const isBusy = (...holders: ReadonlyArray<string>): Script => (insists, onBytes) => {
  return (insists ? sends(1) : refers(...holders))(insists, onBytes)
}
const hasItAfter = (seconds: number): Script => (...request) => {
  return Effect.flatMap(Clock.currentTimeMillis, (now) => (now < 1_000 * seconds ? lacks : sends(1))(...request))
}

interface Case {
  /** Peer `a` is the announcer. */
  readonly peers: Readonly<Record<string, Script>>
  readonly from: string | undefined
  readonly seconds: number
  readonly copies?: number
  readonly pointsLost?: number
}

const cases: Record<string, Case> = {
  "waits for the peer that a busy announcer names": {
    peers: { a: isBusy("b"), b: hasItAfter(3) },
    from: "b",
    seconds: 6
  },
  "asks the named peer again before it insists": {
    peers: { a: isBusy("b"), b: hasItAfter(10) },
    from: "b",
    seconds: 12
  },
  "follows a second referral": { peers: { a: isBusy("b"), b: isBusy("c"), c: sends(1) }, from: "c", seconds: 2 },
  "insists at once if it knows no named peer": { peers: { a: isBusy("x", "a"), b: lacks }, from: "a", seconds: 2 },
  "insists if the named peer keeps the file": { peers: { a: isBusy("b"), b: lacks }, from: "a", seconds: 12 },
  "does not wait for a dead peer": { peers: { a: isBusy("b"), b: isDead }, from: "a", seconds: 12 },
  "blames no peer for a slow file": { peers: { a: isBusy("b"), b: isTooSlow }, from: "a", seconds: 2 },
  "stays with a peer that makes progress": { peers: { a: sends(9), b: sends(1) }, from: "a", seconds: 10 },
  "overtakes a peer that trickles": { peers: { a: sends(60), b: sends(1) }, from: "b", seconds: 8, copies: 1.2 },
  "leaves a queue when another peer sends": { peers: { a: sends(1, 3), b: sends(4) }, from: "b", seconds: 7 },
  "waits in the only queue": { peers: { a: sends(1, 25), b: lacks }, from: "a", seconds: 27 },
  "gets past peers that name each other": {
    peers: { a: refers("b"), b: refers("a"), c: sends(1) },
    from: "c",
    seconds: 7
  },
  "blames an announcer that refuses to queue it": {
    peers: { a: refers(), b: sends(1) },
    from: "b",
    seconds: 2,
    pointsLost: 10
  },
  "gives up on peers that are busy for ever": {
    peers: { a: refers("b"), b: refers("a") },
    from: undefined,
    seconds: 11,
    pointsLost: 10
  }
}

describe("OC-1: a download", () => {
  for (const [name, { copies = 1.01, from, peers, pointsLost = 0, seconds }] of Object.entries(cases)) {
    virtual(name, () =>
      Effect.gen(function*() {
        let received = 0
        const scores = new PeerScores(defaultScores, () => 0, () => undefined)
        const sources: FileSources = {
          peers: () => Object.keys(peers).map((peer) => PeerId.make(peer)),
          ask: (peer, { insists }, onBytes) => {
            const count = (bytes: number) => {
              received += bytes
              onBytes(bytes)
            }
            return Effect.delay(Effect.suspend(() => peers[peer](insists, count)), "100 millis")
          }
        }
        const running = yield* Effect.forkChild(download({ sources, scores, proof, announcer: PeerId.make("a") }))
        yield* pass(seconds)
        assert.isDefined(running.pollUnsafe(), "it has ended")
        assert.strictEqual(Option.getOrUndefined(yield* Fiber.join(running))?.source, from)
        yield* pass(60)
        assert.isAtMost(received / file.length, copies)
        assert.strictEqual(scores.pointsLost, pointsLost)
      }))
  }
})
