/**
 * Learns of further peers from those that the node dialled, tells others of its own, and stores what it
 * knows for the next start.
 *
 * It only fills the address book. A DHT and gossipsub's own exchange would dial every address that an attacker lists,
 * past the limits of `Places.ts`.
 */
import type { Connection, Stream } from "@libp2p/interface"
import { Clock, Duration, Effect, Option, Random, Schema } from "effect"
import { pauseAfter } from "../../../platform/telemetry/Retry.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { AnswerFailed } from "../Fetching.ts"
import type { Libp2pGossipOptions } from "../libp2p/Options.ts"
import { messageVersion, PeerClaim } from "../Messages.ts"
import type { Discovery, PeerId } from "../ProofGossip.ts"
import type { Reception } from "../Reception.ts"
import { type AddressBook, StoredEntry } from "./AddressBook.ts"
import { type Dialer, peerOf } from "./Dialer.ts"
import { makeRecordReader, type SignedListing } from "./PeerRecords.ts"
import { answerWithPeers, askForPeers, maxAnswerPeers, type PeersAnswer, type PeersRequest } from "./PeersProtocol.ts"
import type { ProverPeers } from "./ProverPeers.ts"

export interface ExchangePorts {
  readonly self: PeerId
  readonly book: AddressBook
  readonly dialer: Dialer
  readonly provers: ProverPeers
  readonly reception: Reception
  /** One connection to each peer that takes part in the rollup's gossip. */
  readonly connections: () => ReadonlyArray<Connection>
  readonly records: WeakMap<Connection, SignedListing>
}

const Memory = Schema.fromJsonString(
  Schema.toCodecJson(Schema.Struct({ peers: Schema.Array(StoredEntry), claims: Schema.Array(PeerClaim) }))
)
const encodeMemory = Schema.encodeSync(Memory)
const decodeMemory = Schema.decodeOption(Memory)

/**
 * The maximum pause between two requests to a peer. A new connection is asked more often, because many nodes may be
 * starting together.
 */
const longestPause = Duration.minutes(2)

/** Builds an `AnswerFailed` that blames the peer because `what` has no valid signature. */
const forged = (what: string) => new AnswerFailed({ reason: `${what} has no valid signature`, fault: "malformed" })

export class PeerExchange {
  readonly #options: Pick<Libp2pGossipOptions, "fetch" | "redial">
  readonly #ports: ExchangePorts
  readonly #asked = new WeakMap<Connection, { readonly times: number; readonly next: number }>()
  readonly #openRecord = makeRecordReader()
  /** Set while the exchange runs. */
  #running: { readonly claim: PeerClaim | undefined } | undefined

  constructor(options: Pick<Libp2pGossipOptions, "fetch" | "redial">, ports: ExchangePorts) {
    this.#options = options
    this.#ports = ports
  }

  /** Restores the stored peers and claims, then keeps asking peers for further ones and storing the changes. */
  run({ isRegistered, recall, remember, signer }: Discovery): Effect.Effect<never> {
    const { book, provers, self } = this.#ports
    const everyRound = (work: Effect.Effect<void>) => {
      return Effect.forever(Effect.andThen(work, Effect.sleep(this.#options.redial)))
    }
    return Effect.gen({ self: this }, function*() {
      let stored = Option.getOrElse(yield* recall, () => "")
      const { claims, peers } = Option.getOrElse(decodeMemory(stored), () => ({ claims: [], peers: [] }))
      provers.isRegistered = isRegistered
      provers.restore(claims)
      book.restore(peers)
      this.#running = { claim: signer?.claim(self, Math.floor(yield* Clock.currentTimeMillis)) }
      const store = Effect.flatMap(Clock.currentTimeMillis, (now) => {
        this.#learnConnected(now)
        book.expire(now)
        const text = encodeMemory({ peers: book.stored, claims: provers.claims })
        return text === stored ? Effect.void : remember(stored = text)
      })
      return yield* Effect.raceFirst(everyRound(this.#askAll()), everyRound(store))
    }).pipe(Effect.ensuring(Effect.sync(() => void (this.#running = undefined))))
  }

  /** Answers a request. Returns undefined while the exchange does not run. */
  answerOn(
    stream: Stream,
    peer: PeerId,
    onBytes: (bytes: number) => void
  ): Effect.Effect<void, AnswerFailed> | undefined {
    return this.#running && answerWithPeers(stream, (it) => this.#answer(peer, it), this.#options.fetch, onBytes)
  }

  /**
   * Records the asker's claim, and answers with up to `maxAnswerPeers` other connected peers, chosen at random with
   * provers first. Fails if a registered prover's new claim has no valid signature.
   */
  #answer(asker: PeerId, { claim }: PeersRequest): Effect.Effect<PeersAnswer, AnswerFailed> {
    const { connections, provers, records } = this.#ports
    if (claim !== undefined && !provers.add(claim)) return Effect.fail(forged("its claim"))
    const others = connections().flatMap((it) => records.get(it) ?? []).filter(({ peer }) => peer !== asker)
    return Effect.map(Random.shuffle(others), (shuffled) => {
      const chosen = shuffled
        .toSorted((left, right) => Number(provers.has(right.peer)) - Number(provers.has(left.peer)))
        .slice(0, maxAnswerPeers)
      const claims = [this.#running?.claim, ...chosen.map(({ peer }) => provers.claimTo(peer))]
      return {
        version: messageVersion,
        records: chosen.map(({ record }) => record),
        claims: claims.filter((each) => each !== undefined)
      }
    })
  }

  /** Offers the signed addresses of all connected peers to the address book, with the source `inbound`. */
  #learnConnected(now: number): void {
    const { connections, dialer, records } = this.#ports
    for (const listing of connections().flatMap((it) => records.get(it) ?? [])) dialer.learn(listing, "inbound", now)
  }

  /**
   * Asks the outgoing and bootstrap connections that are due for their peers. Other incoming ones are not asked,
   * because an attacker can open any number.
   */
  #askAll(): Effect.Effect<void> {
    const { connections, dialer } = this.#ports
    return Effect.flatMap(uptime, (now) => {
      const due = connections().filter((it) => it.direction === "outbound" || dialer.isBootstrap(peerOf(it)))
        .filter((it) => (this.#asked.get(it)?.next ?? 0) <= now)
      return Effect.forEach(due, (it) => this.#ask(it, now), { concurrency: "unbounded", discard: true })
    })
  }

  /**
   * Asks a peer for its peers, learns them, and sets the backoff for the next request. Blames it for a faulty answer.
   */
  #ask(connection: Connection, now: number): Effect.Effect<void> {
    const { reception } = this.#ports
    const peer = peerOf(connection)
    const times = (this.#asked.get(connection)?.times ?? 0) + 1
    const pause = pauseAfter({ first: this.#options.redial, longest: longestPause }, times)
    this.#asked.set(connection, { times, next: now + pause })
    const request = { version: messageVersion, claim: this.#running?.claim } as const
    return askForPeers(connection, request, this.#options.fetch, (bytes) => reception.answered(peer, bytes)).pipe(
      Effect.flatMap((answer) => this.#learn(answer, peer)),
      Effect.catch(({ fault, reason }) =>
        Effect.sync(() => {
          if (fault !== undefined) reception.scores.blame(peer, fault, `its list of peers: ${reason}`)
        })
      )
    )
  }

  /** Adds an answer's prover claims and peer records. Fails with `AnswerFailed` at the first invalid signature. */
  #learn({ claims, records }: PeersAnswer, from: PeerId): Effect.Effect<void, AnswerFailed> {
    const { book, dialer, provers } = this.#ports
    return Effect.gen({ self: this }, function*() {
      if (!claims.every((claim) => provers.add(claim))) return yield* forged("a claim")
      const source = dialer.isBootstrap(from) ? "bootstrap" : book.sourceBehind(from)
      for (const record of records) {
        const listing = yield* this.#openRecord(record)
        if (listing === undefined) return yield* forged("a record")
        dialer.learn(listing, source, yield* Clock.currentTimeMillis)
      }
    })
  }
}
