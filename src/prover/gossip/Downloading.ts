/**
 * Fetches the file of an announced proof. The announcer is asked first. If it fails or is slow, other peers are
 * asked beside it, because every peer that has verified a proof serves it. This part does not depend on the network.
 */
import { Duration, Effect, Exit, Fiber, Option, Random } from "effect"
import type { Proof } from "../../domain/Proof.ts"
import { describeFile } from "../../proofs/ProofFiles.ts"
import { AnswerFailed } from "./Fetching.ts"
import { type FileRequest, fileRequest } from "./Messages.ts"
import type { PeerScores } from "./PeerScores.ts"
import type { PeerId } from "./ProofGossip.ts"
import { retry } from "../../platform/telemetry/Retry.ts"

/** How long one peer has a download to itself. */
const patience = Duration.seconds(5)

/** The most peers that are asked beside the announcer, in one round. */
const otherSources = 6

/** The pause between rounds, while the announcer is still sending. */
const roundPause = Duration.seconds(2)

/** What downloads need of a network. */
export interface FileSources {
  readonly peers: () => ReadonlyArray<PeerId>
  /** Returns no bytes if the peer does not have the file. `onBytes` hears them as they arrive. */
  readonly ask: (
    peer: PeerId,
    request: FileRequest,
    onBytes: (bytes: number) => void
  ) => Effect.Effect<Uint8Array, AnswerFailed>
}

/** A file that has the announced size and hash, and the peer that sent it. */
export interface Delivery {
  readonly bytes: Uint8Array
  readonly source: PeerId
}

type Attempt = Effect.Effect<Delivery, AnswerFailed>

/** Starts `next` when `first` has failed or has had its time. The first success ends both. */
const hedged = (first: Attempt, next: (isFirstOpen: () => boolean) => Attempt): Attempt =>
  Effect.scoped(Effect.gen(function*() {
    const fiber = yield* Effect.forkScoped(first)
    const early = yield* Effect.timeoutOption(Fiber.await(fiber), patience)
    if (Option.isSome(early) && Exit.isSuccess(early.value)) return early.value.value
    return yield* Effect.race(Fiber.join(fiber), next(() => fiber.pollUnsafe() === undefined))
  }))

const inTurn = ([first, ...rest]: ReadonlyArray<Attempt>): Attempt =>
  first === undefined ? Effect.fail(new AnswerFailed({ reason: "no peer has it" })) : hedged(first, () => inTurn(rest))

/** One download. */
export class Download {
  readonly #sources: FileSources
  readonly #scores: PeerScores
  readonly #proof: Proof
  readonly #announcer: PeerId
  /** The peers that have sent a part of the file. */
  readonly #senders = new Set<PeerId>()

  constructor(sources: FileSources, scores: PeerScores, proof: Proof, announcer: PeerId) {
    this.#sources = sources
    this.#scores = scores
    this.#proof = proof
    this.#announcer = announcer
  }

  /** None if no peer sends the file. */
  run(): Effect.Effect<Option.Option<Delivery>> {
    const others = (isFirstOpen: () => boolean) =>
      // The announcer may send a large file for a long time, and other peers need not have it.
      retry(this.#fromOthers(), { what: "fetch a proof from other peers", pause: roundPause, while: isFirstOpen, reportAfter: "1 hour" })
    return hedged(this.#from(this.#announcer), others).pipe(
      Effect.option,
      Effect.tap((delivery) => Effect.sync(() => this.#judgeAnnouncer(Option.isSome(delivery))))
    )
  }

  /** An announcer that was only overtaken may have a slow line. One that has left may be restarting. */
  #judgeAnnouncer(isDelivered: boolean): void {
    const peer = this.#announcer
    if (isDelivered && this.#senders.has(peer) || !this.#sources.peers().includes(peer)) return
    this.#scores.blame(peer, "withheld", "it announced proofs and did not send them")
  }

  #fromOthers(): Attempt {
    const scores = this.#scores
    const others = () => this.#sources.peers().filter((peer) => peer !== this.#announcer && !scores.refuses(peer))
    return Effect.flatMap(Effect.suspend(() => Random.shuffle(others())), (shuffled) => {
      const best = shuffled.toSorted((left, right) => scores.scoreOf(right) - scores.scoreOf(left))
      return inTurn(best.slice(0, otherSources).map((peer) => this.#from(peer)))
    })
  }

  #from(source: PeerId): Attempt {
    const { sha256 } = this.#proof.files![0]
    const request = fileRequest(this.#proof)
    return Effect.suspend(() => this.#sources.ask(source, request, () => this.#senders.add(source))).pipe(
      Effect.flatMap((bytes) => {
        if (bytes.length < request.size) return Effect.fail(new AnswerFailed({ reason: "it did not send all of it" }))
        return describeFile(bytes).sha256 === sha256
          ? Effect.succeed({ bytes, source })
          : Effect.fail(new AnswerFailed({ reason: "it has another hash than was announced", fault: "malformed" }))
      }),
      Effect.tapError(({ fault, reason }) => {
        if (fault !== undefined) this.#scores.blame(source, fault, `its file: ${reason}`)
        return Effect.logDebug(`${source} did not send the file of proof ${request.id}: ${reason}`)
      })
    )
  }
}
