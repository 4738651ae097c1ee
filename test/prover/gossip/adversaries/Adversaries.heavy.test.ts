// @module-tag realtime
/** Liars against honest nodes (OC-1). Each test says what the liar cost until it was cut off. */
import { assert, describe } from "@effect/vitest"
import { Effect, type Layer, Ref, type Scope } from "effect"
import { BlockNumber } from "../../../../src/domain/Amount.ts"
import { BlockRef } from "../../../../src/domain/Block.ts"
import { Leaf, Proof, Statement } from "../../../../src/domain/Proof.ts"
import { fetchProtocol } from "../../../../src/prover/gossip/libp2p/FetchProtocol.ts"
import {
  type HintMessage,
  HintMessage as Hint,
  messageCodec,
  proofMessage
} from "../../../../src/prover/gossip/Messages.ts"
import { defaultScores } from "../../../../src/prover/gossip/PeerScores.ts"
import { ModelLedger } from "../../../../src/laboratory/ModelLedger.ts"
import { flipBit, withBytes } from "../../../proofs/fixture.ts"
import { isConnected, statusOf } from "../conformance.ts"
import { range } from "../../../domain/builders.ts"
import { barePeer, live } from "../peers.ts"
import {
  accountOf,
  assertUnharmed,
  costBeside,
  costUntilCutOff,
  honestNode,
  honestPair,
  proofsOf,
  registeredLiar,
  signerOf,
  world
} from "./honest.ts"
import { flood, frameLength, messageFrame, pour, rawStream } from "./wire.ts"
import { until } from "../../../support/until.ts"

const bytesOf = (proof: Proof) => messageCodec.encode(proofMessage(proof))

/** The same claim in the name of somebody who has not proven it. */
const claimedBy = (proof: Proof, number: number): Proof => {
  const { from, leaves: [leaf] } = proof.statement
  return new Proof({
    ...proof,
    statement: new Statement({ from, leaves: [new Leaf({ ...leaf, prover: accountOf(number) })] })
  })
}

const beyondAllowance = 10 * defaultScores.messages.burst

/** Publishes with pauses, so that the reader judges messages before the allowance is spent. */
const exceedAllowance = (liar, messages) =>
  Effect.forEach(
    messages,
    (bytes, i) => Effect.andThen(liar.publish(bytes), i % 60 === 59 ? Effect.sleep("100 millis") : Effect.void)
  )

const adversary = <A>(
  name: string,
  program: () => Effect.Effect<A, never, Layer.Success<typeof world> | Scope.Scope>
) => live(name, () => program().pipe(Effect.provide(world)))

describe("OC-1: liars among honest nodes", () => {
  adversary("OC-1: flipped bits: three verifications, and the liar is gone", () =>
    Effect.gen(function*() {
      const { prover, reader } = yield* honestPair
      const liar = yield* barePeer
      yield* liar.dial(reader.gossip)
      const forged = new Set<string>()
      // Of the newest proof, again and again: the reader does not judge proofs of blocks that are settled meanwhile.
      const sendSome = Effect.gen(function*() {
        const stolen = claimedBy((yield* proofsOf(prover)).at(-1)!, 50)
        for (let bit = 0; bit < 200; bit++) {
          const proof = withBytes(stolen, flipBit(stolen.bytes, bit))
          forged.add(proof.id)
          yield* liar.publish(bytesOf(proof))
        }
        yield* Effect.sleep("300 millis")
      })
      const { cutOff } = yield* costUntilCutOff("flipped bits", reader, liar, Effect.forever(sendSome))
      assert.isAtMost(cutOff.rejected, 3)
      assert.isAtMost(cutOff.bytes, 200 * 2_000)
      assert.isAtMost((yield* Ref.get(reader.prover.verified)).filter((id) => forged.has(id)).length, 3)
      yield* assertUnharmed(prover, reader)
    }))

  adversary("OC-1: valid proofs of a foreign chain cost no verification", () =>
    Effect.gen(function*() {
      const { prover, reader } = yield* honestPair
      const liar = yield* barePeer
      yield* liar.dial(reader.gossip)
      const ledger = yield* ModelLedger
      // The proofs are for a number at which the reader has an unsettled block. So the ledger halts at a block that no
      // checkpoint continues.
      const newest = Effect.map(ledger.rollup, ({ blocks }) => blocks.length - 1)
      yield* until(
        "the ledger halts",
        Effect.gen(function*() {
          const isBeyondCheckpoint = (yield* newest) % 2 === 1
          yield* Ref.set(ledger.halted, isBeyondCheckpoint)
          return isBeyondCheckpoint
        })
      )
      const head = yield* newest
      // An honest peer sends such proofs while one side has not heard of replaced blocks, so only the allowance ends
      // them.
      const foreign = Array.from({ length: beyondAllowance }, (_, i) => range(head - 1, head, 100 + i))
      const lies = exceedAllowance(liar, foreign.map(bytesOf))
      const { cutOff } = yield* costUntilCutOff("foreign chain", reader, liar, lies)
      yield* Ref.set(ledger.halted, false)
      assert.match(cutOff.reason, /allowance of messages/)
      assert.isAbove(cutOff.judged, 0)
      assert.strictEqual(cutOff.rejected, 0)
      const verified = new Set(yield* Ref.get(reader.prover.verified))
      assert.isFalse(foreign.some(({ id }) => verified.has(id)))
      yield* assertUnharmed(prover, reader)
    }))

  adversary("OC-1: replays cost no verification, and end with the allowance", () =>
    Effect.gen(function*() {
      const { prover, reader } = yield* honestPair
      const liar = yield* barePeer
      yield* liar.dial(reader.gossip)
      const [proof] = yield* proofsOf(prover)
      const frame = messageFrame(bytesOf(proof!))
      const many = Buffer.concat(Array.from({ length: 50 }, () => frame))
      const replays = flood(liar, reader.gossip, () => Array.from({ length: 2_000 }, () => many))
      const { cutOff } = yield* costUntilCutOff("replays", reader, liar, replays)
      assert.isAtMost(cutOff.judged, 1)
      assert.isAtMost(cutOff.bytes, 3 * defaultScores.bytes.burst)
      yield* assertUnharmed(prover, reader)
    }))

  adversary(
    "OC-1: a flood is read as far as the allowance goes, and no other peer waits for it",
    () =>
      Effect.gen(function*() {
        const { prover, reader } = yield* honestPair
        const liar = yield* barePeer
        yield* liar.dial(reader.gossip)
        // Proofs of blocks that are still to come: the reader cannot know that they are made up.
        const madeUp = function*() {
          for (let i = 0; i < 5_000; i++) yield messageFrame(bytesOf(range(100_000 + i, 100_001 + i, 7)))
        }
        const { cutOff } = yield* costUntilCutOff("flood", reader, liar, flood(liar, reader.gossip, madeUp))
        assert.isAtMost(cutOff.judged, 2 * defaultScores.messages.burst)
        assert.isAtMost(cutOff.bytes, 2 * defaultScores.bytes.burst)
        yield* assertUnharmed(prover, reader)
      })
  )

  adversary("OC-1: a message of 100 MB is refused by its first bytes", () =>
    Effect.gen(function*() {
      const { prover, reader } = yield* honestPair
      const liar = yield* barePeer
      yield* liar.dial(reader.gossip)
      const stream = yield* rawStream(liar, reader.gossip)
      const piece = new Uint8Array(64 * 1024)
      const message = [frameLength(100_000_000), ...Array.from({ length: 1_526 }, () => piece)]
      const { cutOff } = yield* costUntilCutOff("100 MB", reader, liar, pour(stream, message))
      assert.match(cutOff.reason, /oversized message/)
      assert.isAtMost(cutOff.bytes, 1_000_000)
      yield* assertUnharmed(prover, reader)
    }))

  adversary("OC-1: half messages are waited for briefly", () =>
    Effect.gen(function*() {
      const { prover, reader } = yield* honestPair
      const liar = yield* barePeer
      yield* liar.dial(reader.gossip)
      const { cutOff } = yield* costUntilCutOff(
        "half messages",
        reader,
        liar,
        Effect.gen(function*() {
          for (let i = 0; i < 10; i++) {
            const stream = yield* rawStream(liar, reader.gossip)
            yield* pour(stream, [frameLength(1_000), new Uint8Array(10)])
            yield* Effect.sleep("700 millis")
          }
        })
      )
      assert.match(cutOff.reason, /did not complete a message/)
      assert.isAtMost(cutOff.bytes, 10_000)
      yield* assertUnharmed(prover, reader)
    }))

  /** A peer that answers requests for proofs in its own way. */
  const answering = (how: (send: (bytes: Uint8Array) => void, close: () => void) => void) =>
    Effect.gen(function*() {
      const liar = yield* barePeer
      yield* Effect.promise(() =>
        liar.node.handle(fetchProtocol, (stream) => {
          stream.addEventListener("remoteCloseWrite", () =>
            how((bytes) => {
              try {
                stream.send(bytes)
              } catch {
                // It was left.
              }
            }, () => void stream.close().catch(() => undefined)))
          stream.addEventListener("message", () => undefined)
        }, { maxInboundStreams: 100 })
      )
      return liar
    })

  adversary("OC-1: a peer that answers slowly is abandoned, and then cut off", () =>
    Effect.gen(function*() {
      const { prover, reader } = yield* honestPair
      const liar = yield* answering((send) => {
        send(Uint8Array.of(0))
      })
      yield* liar.dial(reader.gossip)
      const { cutOff } = yield* costUntilCutOff("slow answers", reader, liar, Effect.void)
      assert.match(cutOff.reason, /only 1 bytes arrived in time/)
      assert.isAtMost(cutOff.bytes, 10_000)
      yield* assertUnharmed(prover, reader)
    }))

  adversary("OC-1: half an answer, and one that does not end", () =>
    Effect.gen(function*() {
      const { prover, reader } = yield* honestPair
      const half = yield* answering((send, close) => {
        send(Uint8Array.of(0, 0, 1, 0, 7))
        close()
      })
      yield* half.dial(reader.gossip)
      const first = yield* costUntilCutOff("half answers", reader, half, Effect.void)
      assert.match(first.cutOff.reason, /ends within a message/)
      const endless = yield* answering((send) => {
        for (let i = 0; i < 200; i++) send(new Uint8Array(64 * 1024))
      })
      yield* endless.dial(reader.gossip)
      const second = yield* costUntilCutOff("endless answers", reader, endless, Effect.void)
      assert.match(second.cutOff.reason, /more than \d+ bytes/)
      assert.isAtMost(second.cutOff.bytes, 3_000_000)
      yield* assertUnharmed(prover, reader)
    }))

  adversary(
    "OC-5: a peer that withholds proofs delays no node: others are asked as well",
    () =>
      Effect.gen(function*() {
        const { prover, reader } = yield* honestPair
        yield* Effect.forEach(Array.from({ length: 6 }), () =>
          Effect.gen(function*() {
            const liar = yield* answering((_, close) => close())
            yield* liar.dial(reader.gossip)
          }), { concurrency: 3 })
        const late = yield* honestNode(3, "1 hour", [reader])
        const wanted = (yield* proofsOf(prover)).length
        const caughtUp = until(
          "the late one has caught up",
          Effect.map(proofsOf(late), ({ length }) => length >= wanted - 2)
        )
        yield* costBeside(
          "withholding",
          late,
          Effect.andThen(caughtUp, assertUnharmed(prover, reader, late)),
          1_000_000
        )
      })
  )

  adversary(
    "OC-3: false hints: forged ones are refused, and those of a registered liar delay no node",
    () =>
      Effect.gen(function*() {
        const { prover, reader } = yield* honestPair
        const times = (issuedAt: number) => ({ issuedAt, expiresAt: issuedAt + 30_000 })
        const all = Array.from({ length: 64 }, (_, i) => ({ from: BlockNumber.make(i), to: BlockNumber.make(i + 1) }))
        const hintOf = (number: number, atoms: HintMessage["atoms"], issuedAt: number) =>
          messageCodec.encode(signerOf(number).sign({ capacity: 64, atoms, ...times(issuedAt) }))

        const registered = yield* barePeer
        yield* registered.dial(reader.gossip)
        const hintsEverything = Effect.gen(function*() {
          for (let i = 0; i < 10; i++) {
            const now = Date.now()
            // Of one moment and with two meanings: only the first is heard.
            for (const atoms of [all, all.slice(0, 1)]) yield* registered.publish(hintOf(registeredLiar, atoms, now))
            yield* Effect.sleep("260 millis")
          }
        })
        yield* costBeside(
          "hints of everything",
          reader,
          Effect.andThen(hintsEverything, assertUnharmed(prover, reader)),
          1_000_000
        )

        const forger = yield* barePeer
        yield* forger.dial(reader.gossip)
        const hint = signerOf(1).sign({ capacity: 64, atoms: all, ...times(Date.now() + 5_000) })
        const forged = (n: number): HintMessage => new Hint({ ...hint, issuedAt: hint.issuedAt + 300 * n })
        const { cutOff } = yield* costUntilCutOff(
          "forged hints",
          reader,
          forger,
          Effect.gen(function*() {
            for (let n = 1; n < 10; n++) yield* forger.publish(messageCodec.encode(forged(n)))
          })
        )
        assert.isAtMost(cutOff.rejected, 3)

        const stranger = yield* barePeer
        yield* stranger.dial(reader.gossip)
        // The reader may lack a registration that its peers know, so only the allowance ends these. It checks no
        // signature.
        const ofNobody = signerOf(99).sign({ capacity: 1, atoms: [], ...times(Date.now()) })
        const unsigned = (n: number) =>
          messageCodec.encode(new Hint({ ...ofNobody, expiresAt: ofNobody.expiresAt + n }))
        const hints = exceedAllowance(stranger, Array.from({ length: beyondAllowance }, (_, n) => unsigned(n)))
        const unregistered = yield* costUntilCutOff("hints of nobody", reader, stranger, hints)
        assert.match(unregistered.cutOff.reason, /allowance of messages/)
        assert.strictEqual(unregistered.cutOff.rejected, 0)
        assert.isAbove(unregistered.cutOff.judged, 0)
        yield* assertUnharmed(prover, reader)
      })
  )

  adversary(
    "OC-1: a peer that gives blocks different numbers is detected by each node, without a verification",
    () =>
      Effect.gen(function*() {
        const { prover, reader } = yield* honestPair
        for (const [i, node] of [reader, prover].entries()) {
          const liar = yield* barePeer
          yield* liar.dial(node.gossip)
          // Of the newest block, again and again: nodes forget the numbers of blocks that are settled.
          const sendSome = Effect.gen(function*() {
            const proof = (yield* proofsOf(reader)).at(-1)!
            const { from, leaves: [leaf] } = proof.statement
            for (let by = 1; by < 20; by++) {
              const elsewhere = new BlockRef({ ...from, number: BlockNumber.make(from.number + by * 2 + i) })
              const statement = new Statement({
                from: elsewhere,
                leaves: [new Leaf({ ...leaf, prover: accountOf(51) })]
              })
              yield* liar.publish(bytesOf(new Proof({ ...proof, statement })))
            }
            yield* Effect.sleep("300 millis")
          })
          const { cutOff } = yield* costUntilCutOff(`two tips, ${node.name}`, node, liar, Effect.forever(sendSome))
          assert.isAtMost(cutOff.rejected, 3)
        }
        yield* assertUnharmed(prover, reader)
      })
  )

  adversary(
    "OC-1: twenty identities do not surround a node that holds on to one of its own choice",
    () =>
      Effect.gen(function*() {
        const prover = yield* honestNode(1, "100 millis", [])
        const inbound = 8
        const victim = yield* honestNode(2, "1 hour", [prover], { inbound })
        yield* until("the victim knows the prover", isConnected(victim.gossip, 1))
        for (let identity = 0; identity < 20; identity++) {
          const liar = yield* barePeer
          // The victim has room for the first ones. It may refuse the others.
          yield* identity < 4 ? liar.dial(victim.gossip) : liar.knock(victim.gossip)
        }
        const { peers } = yield* statusOf(victim.gossip)
        assert.isAtMost(peers.filter(({ direction }) => direction === "inbound").length, inbound)
        assert.include(
          peers.filter(({ direction }) => direction === "outbound").map(({ id }) => id),
          prover.gossip.self
        )
        const delay = yield* costBeside("eclipse", victim, assertUnharmed(prover, victim), 1_000_000)
        console.log(
          `eclipse: ${peers.length - 1} identities are connected; the next four blocks were settled and known in ${
            (delay / 1_000).toFixed(1)
          } s`
        )
      })
  )
})
