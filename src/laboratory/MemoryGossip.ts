/**
 * A simulated network for many nodes in one process, with latency, loss, duplicates and partitions derived from a seed.
 * It uses the Effect clock, so virtual time works.
 *
 * Messages are encoded to bytes and pass through the same checks as on a real network.
 */
import { Context, Duration, Effect, FiberSet, Layer, Option, type Scope } from "effect"
import { createHash } from "node:crypto"
import type { Proof } from "../domain/Proof.ts"
import { type SeededRandom, seededRandom } from "../devnet/ledger/SeededRandom.ts"
import { AnswerFailed, boundedAnswer, fetchFrom } from "../prover/gossip/Fetching.ts"
import { type FetchRequest, messageCodec } from "../prover/gossip/Messages.ts"
import { type FileAnswer, PeerId, ProofGossip } from "../prover/gossip/ProofGossip.ts"
import { defaultReception, Reception, type ReceptionOptions } from "../prover/gossip/Reception.ts"

export interface MemoryNetworkOptions {
  readonly seed: string
  /** The minimum latency of a message. */
  readonly latency: Duration.Input
  /** The maximum additional latency. */
  readonly jitter: Duration.Input
  /** Lost messages per thousand. */
  readonly loss: number
  /** Duplicated messages per thousand. */
  readonly duplication: number
  readonly reception: ReceptionOptions
}

export const defaultMemoryNetwork: MemoryNetworkOptions = {
  seed: "gossip",
  latency: "100 millis",
  jitter: "50 millis",
  loss: 0,
  duplication: 0,
  reception: defaultReception
}

/** How long to wait for a peer's answer. */
const answerTimeout = "10 seconds"
/** Number of message ids that a node remembers. */
const seenMessages = 16_384

type Answer = (request: FetchRequest) => Effect.Effect<ReadonlyArray<Proof>>

interface Member {
  readonly id: PeerId
  readonly receive: (from: PeerId, bytes: Uint8Array) => void
  readonly refuses: (peer: PeerId) => boolean
  answer: Answer | undefined
  fileAnswer: FileAnswer | undefined
  readonly changed: () => void
}

export class MemoryNetwork extends Context.Service<MemoryNetwork, {
  /** Adds a node to the network until the scope closes. */
  readonly join: (name: string) => Effect.Effect<typeof ProofGossip.Service, never, Scope.Scope>
  /** Sets which nodes are connected, by name, in either order. By default all are. */
  readonly connect: (reach: (left: string, right: string) => boolean) => Effect.Effect<void>
  /** Sends arbitrary bytes to all connected nodes, to simulate a dishonest peer. */
  readonly shout: (name: string, bytes: Uint8Array) => Effect.Effect<void>
}>()("lignum/MemoryNetwork") {}

const make = Effect.fnUntraced(function*(options: MemoryNetworkOptions) {
  const members = new Map<PeerId, Member>()
  const underway = yield* FiberSet.make<void>()
  const latency = Duration.toMillis(Duration.fromInputUnsafe(options.latency))
  const jitter = Duration.toMillis(Duration.fromInputUnsafe(options.jitter))
  let connected: (left: string, right: string) => boolean = () => true
  let sent = 0

  const reach = (from: PeerId, to: Member) =>
    members.get(to.id) === to && !to.refuses(from) && members.get(from)?.refuses(to.id) !== true &&
    (connected(from, to.id) || connected(to.id, from))

  const nextRandom = () => seededRandom(options.seed, "message", sent++)
  const timeOf = (random: SeededRandom) => Duration.millis(latency + random.integer(jitter + 1))

  /** The latency of each copy of a message. Empty if the message is lost. */
  const journeys = () => {
    const random = nextRandom()
    if (random.chance(options.loss, 1_000)) return []
    return Array.from({ length: random.chance(options.duplication, 1_000) ? 2 : 1 }, () => timeOf(random))
  }

  const send = (from: PeerId, to: Member, bytes: Uint8Array): Effect.Effect<void> =>
    Effect.forEach(journeys(), (time) =>
      FiberSet.run(
        underway,
        Effect.map(Effect.sleep(time), () => {
          if (reach(from, to)) to.receive(from, bytes)
        })
      ), { discard: true })

  const join = Effect.fnUntraced(
    function*(name: string): Effect.fn.Return<typeof ProofGossip.Service, never, Scope.Scope> {
      const self = PeerId.make(name)
      const others = () => [...members.values()].filter((member) => member.id !== self && reach(self, member))

      /**
       * Sends a request and waits for the answer. Unlike gossip, it loses messages only if the nodes are disconnected.
       */
      const roundTrip = <A>(
        id: PeerId,
        serve: (peer: Member) => Effect.Effect<A> | undefined
      ): Effect.Effect<A, AnswerFailed> =>
        Effect.gen(function*() {
          const peer = members.get(id)
          const random = nextRandom()
          yield* Effect.sleep(timeOf(random))
          const serving = peer && serve(peer)
          if (peer === undefined || serving === undefined)
            return yield* new AnswerFailed({ reason: "it does not serve proofs now" })
          const answer = yield* serving
          yield* Effect.sleep(timeOf(random))
          return reach(self, peer) ? answer : yield* Effect.never
        }).pipe(
          Effect.timeoutOrElse({
            duration: answerTimeout,
            orElse: () => Effect.fail(new AnswerFailed({ reason: "it took too long" }))
          })
        )

      const reception: Reception = yield* Reception.make(options.reception, {
        self,
        addresses: () => [`memory:${name}`],
        peers: () => others().map(({ id }) => ({ id, direction: "outbound" })),
        askForFile: (peer, { id }, onBytes) =>
          roundTrip(peer, (member) => member.fileAnswer?.(id)).pipe(
            Effect.map(Option.getOrElse(() => new Uint8Array())),
            Effect.tap(({ length }) => Effect.sync(() => length > 0 && onBytes(length)))
          ),
        cutOff: () => undefined
      })
      const seen = new Set<string>()
      const run = yield* FiberSet.makeRuntime<never, void, never>()

      /** Records a message. Returns whether it was new. */
      const see = (bytes: Uint8Array): boolean => {
        const id = createHash("sha256").update(bytes).digest("base64")
        if (seen.has(id)) return false
        seen.add(id)
        if (seen.size > seenMessages) {
          for (const oldest of seen) {
            seen.delete(oldest)
            break
          }
        }
        return true
      }

      const spread = (bytes: Uint8Array, source: PeerId) =>
        Effect.forEach(others().filter(({ id }) => id !== source), (member) => send(self, member, bytes), {
          discard: true
        })

      const member: Member = {
        id: self,
        answer: undefined,
        fileAnswer: undefined,
        refuses: (peer) => reception.scores.refuses(peer),
        changed: () => reception.changed(),
        receive: (from, bytes) => {
          reception.transferred(from, bytes.length, 1)
          if (!see(bytes)) return
          reception.arrive(from, bytes, (verdict) => {
            if (verdict === "accept") run(spread(bytes, from))
          })
        }
      }
      const tellAll = Effect.sync(() => {
        for (const each of members.values()) each.changed()
      })
      yield* Effect.acquireRelease(
        Effect.andThen(Effect.sync(() => members.set(self, member)), tellAll),
        () => Effect.andThen(Effect.sync(() => members.delete(self)), tellAll)
      )

      const ask = ({ id }: Member, request: FetchRequest) =>
        Effect.map(roundTrip(id, (peer) => peer.answer?.(request)), (page) => {
          const messages = boundedAnswer(page)
          reception.answered(id, messages.reduce((sum, { length }) => sum + length, 0))
          return messages
        })

      return ProofGossip.of({
        self,
        publish: (message) =>
          Effect.suspend(() => {
            const bytes = messageCodec.encode(message)
            if (!see(bytes)) return Effect.void
            reception.published()
            return spread(bytes, self)
          }),
        receive: (judge) => reception.receive(judge),
        serve: (answer) =>
          Effect.suspend(() => {
            member.answer = answer
            return Effect.never
          }).pipe(
            Effect.ensuring(Effect.sync(() => {
              if (member.answer === answer) member.answer = undefined
            }))
          ),
        serveFiles: (answer) =>
          Effect.suspend(() => {
            member.fileAnswer = answer
            return Effect.never
          }).pipe(
            Effect.ensuring(Effect.sync(() => {
              if (member.fileAnswer === answer) member.fileAnswer = undefined
            }))
          ),
        fetch: (request, judge) =>
          Effect.suspend(() => {
            const peers = others().map((member) => ({ id: member.id, direction: "outbound" as const, member }))
            return fetchFrom(peers, reception, ({ member }, place) => ask(member, place), request, judge)
          }),
        changes: reception.changes
      })
    }
  )

  return MemoryNetwork.of({
    join,
    connect: (reach) =>
      Effect.sync(() => {
        connected = reach
        for (const member of members.values()) member.changed()
      }),
    shout: (name, bytes) =>
      Effect.suspend(() => {
        const from = PeerId.make(name)
        const heard = [...members.values()].filter((member) => member.id !== from && reach(from, member))
        return Effect.forEach(heard, (member) => send(from, member, bytes), { discard: true })
      })
  })
})

/** A network without nodes. */
export const layerNetwork = (options: Partial<MemoryNetworkOptions> = {}): Layer.Layer<MemoryNetwork> =>
  Layer.effect(MemoryNetwork, make({ ...defaultMemoryNetwork, ...options }))

/** Adds one node to the network. */
export const layer = (name: string): Layer.Layer<ProofGossip, never, MemoryNetwork> =>
  Layer.effect(ProofGossip, Effect.flatMap(MemoryNetwork, ({ join }) => join(name)))
