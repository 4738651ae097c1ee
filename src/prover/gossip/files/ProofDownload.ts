/**
 * Fetches the file of an announced proof: makes the requests that `Search` chooses, checks the answers, and blames
 * peers for their faults. This part does not depend on the network.
 *
 * Slowness costs a peer no points, because honest links can be slow too. An announcer loses points if it sends nothing,
 * if it refers a client that insists, or if no peer delivers. A node fetches at most 8 files at once, 2 for one
 * announcer, and none above its `maxProofBytes`.
 */
import { Clock, Effect, type Fiber, Latch, Option, Random } from "effect"
import type { Proof } from "../../../domain/Proof.ts"
import { describeFile } from "../../../proofs/ProofFiles.ts"
import { AnswerFailed } from "../Fetching.ts"
import { type FileRequest, fileRequest, maxReferralBytes, type Referral } from "../Messages.ts"
import type { PeerScores } from "../PeerScores.ts"
import type { PeerId } from "../ProofGossip.ts"
import { Search, type Step } from "./Search.ts"

/** The maximum number of peers that are added when the search widens. */
const otherSources = 6

/** How often a waiting download checks its progress. */
const tick = "100 millis"

/** What downloads need of a network. */
export interface FileSources {
  readonly peers: () => ReadonlyArray<PeerId>
  /**
   * Requests a file from a peer. Returns no bytes if the peer does not have it. `onBytes` is called as the answer's
   * bytes arrive.
   */
  readonly ask: (
    peer: PeerId,
    request: FileRequest,
    onBytes: (bytes: number) => void
  ) => Effect.Effect<Uint8Array | Referral, AnswerFailed>
}

/** A file that has the announced size and hash, and the peer that sent it. */
export interface Delivery {
  readonly bytes: Uint8Array
  readonly source: PeerId
}

interface Order {
  readonly sources: FileSources
  readonly scores: PeerScores
  readonly proof: Proof
  readonly announcer: PeerId
}

/** Downloads the file of an announced proof. Returns none if no peer sends it. */
export const download = (order: Order): Effect.Effect<Option.Option<Delivery>> => {
  return Clock.clockWith((clock) => new Download(order, () => Number(clock.monotonicTimeNanosUnsafe()) / 1e6).run())
}

class Download {
  readonly #order: Order
  readonly #now: () => number
  readonly #search: Search
  readonly #requests = new Map<PeerId, Fiber.Fiber<unknown>>()
  readonly #requestEnded = Latch.makeUnsafe()
  /** The peers that have sent a part of the file, queued the request, or referred it to others. */
  readonly #willing = new Set<PeerId>()
  #delivery: Delivery | undefined

  constructor(order: Order, now: () => number) {
    this.#order = order
    this.#now = now
    this.#search = new Search(order.announcer, fileRequest(order.proof).size, now())
  }

  /**
   * Follows the search's steps until a peer delivers the file, or returns none if it gives up. May blame the announcer.
   */
  run(): Effect.Effect<Option.Option<Delivery>> {
    // A request to a dead peer can take long to end, and the proof must not wait for that.
    const withdrawAll = Effect.sync(() => this.#requests.forEach((request) => request.interruptUnsafe()))
    return Effect.gen({ self: this }, function*() {
      while (this.#delivery === undefined) {
        this.#requestEnded.closeUnsafe()
        const step = this.#search.next(this.#now())
        if (step.kind === "giveUp") break
        yield* this.#take(step)
      }
      this.#judgeAnnouncer()
      return Option.fromUndefinedOr(this.#delivery)
    }).pipe(Effect.ensuring(withdrawAll))
  }

  /** Executes a search step: starts or cancels a request, adds further peers, or waits up to 100 ms. */
  #take(step: Exclude<Step, { kind: "giveUp" }>): Effect.Effect<unknown> {
    switch (step.kind) {
      case "ask":
        return Effect.forkDetach(this.#ask(step.peer, step.insists)).pipe(
          Effect.map((request) => this.#requests.set(step.peer, request)),
          Effect.uninterruptible
        )
      case "withdraw":
        return Effect.sync(() => this.#requests.get(step.peer)?.interruptUnsafe())
      case "widen":
        return Effect.map(this.#bestOthers(), (peers) => this.#search.add(peers))
      case "wait":
        return Effect.timeoutOption(this.#requestEnded.await, tick)
    }
  }

  /** Returns the connected peers that are not refused. */
  #peers(): ReadonlyArray<PeerId> {
    return this.#order.sources.peers().filter((peer) => !this.#order.scores.refuses(peer))
  }

  /** Returns up to six peers other than the announcer, by highest score. Ties are broken at random. */
  #bestOthers(): Effect.Effect<ReadonlyArray<PeerId>> {
    const { announcer, scores } = this.#order
    return Effect.map(Random.shuffle(this.#peers().filter((peer) => peer !== announcer)), (shuffled) => {
      return shuffled.toSorted((left, right) => scores.scoreOf(right) - scores.scoreOf(left)).slice(0, otherSources)
    })
  }

  /** Requests the file from one peer, and records the outcome. Blames the peer for any fault but slowness. */
  #ask(peer: PeerId, insists: boolean): Effect.Effect<unknown> {
    const { proof, scores, sources } = this.#order
    const onBytes = (bytes: number) => {
      this.#willing.add(peer)
      this.#search.noteBytes(peer, bytes, this.#now())
      if (bytes > maxReferralBytes) scores.noteSending(peer)
    }
    return Effect.suspend(() => sources.ask(peer, { ...fileRequest(proof), insists }, onBytes)).pipe(
      Effect.flatMap((it) => "holders" in it ? this.#onReferral(peer, it, insists) : this.#onFile(peer, it)),
      Effect.catchDefect((defect) => Effect.fail(new AnswerFailed({ reason: String(defect) }))),
      Effect.catch(({ fault, reason }) => {
        this.#search.noteFailed(peer, this.#now())
        // This node's own line may be the slow one.
        if (fault !== undefined && fault !== "slow") scores.blame(peer, fault, `its file: ${reason}`)
        return Effect.logDebug(`${peer} did not send the file of proof ${proof.id}: ${reason}`)
      }),
      Effect.andThen(this.#requestEnded.open)
    )
  }

  /**
   * Records a peer as busy, with the connected holders that it names. Fails if the request insisted on being queued.
   */
  #onReferral(peer: PeerId, { holders }: Referral, hasInsisted: boolean): Effect.Effect<void, AnswerFailed> {
    if (hasInsisted) {
      this.#willing.delete(peer)
      return Effect.fail(new AnswerFailed({ reason: "it refused to queue the request" }))
    }
    this.#search.noteBusy(peer, this.#peers().filter((each) => holders.includes(each)), this.#now())
    return Effect.void
  }

  /**
   * Accepts a file with the announced size and hash, and fails for any other. Empty bytes mean that the peer lacks it.
   */
  #onFile(peer: PeerId, bytes: Uint8Array): Effect.Effect<void, AnswerFailed> {
    const { sha256, size } = this.#order.proof.files![0]
    if (bytes.length === 0) return Effect.sync(() => this.#search.noteLacking(peer, this.#now()))
    if (bytes.length < size) return Effect.fail(new AnswerFailed({ reason: "it did not send all of it" }))
    if (describeFile(bytes).sha256 !== sha256) {
      return Effect.fail(new AnswerFailed({ reason: "it has another hash than was announced", fault: "malformed" }))
    }
    this.#delivery ??= { bytes, source: peer }
    return Effect.void
  }

  /**
   * Lowers the announcer's score for withholding the file, unless the announcer delivered it, another peer was merely
   * faster, or the announcer has disconnected.
   */
  #judgeAnnouncer(): void {
    const { announcer, scores } = this.#order
    const wasOvertaken = this.#delivery !== undefined && (this.#willing.has(announcer) || scores.isSending(announcer))
    if (wasOvertaken || !this.#peers().includes(announcer)) return
    scores.blame(announcer, "withheld", "it announced proofs and did not send them")
  }
}
