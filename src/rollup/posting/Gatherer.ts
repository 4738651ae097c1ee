/**
 * Asks a source's validators for their signatures, on behalf of `lignum post`, and names those that
 * give none. Each validator has a loop of its own, so a slow one holds up no other.
 */
import { Duration, Effect, type FileSystem, Latch, Result, type Schema, Stream, SubscriptionRef } from "effect"
import type { HttpClient } from "effect/http"
import { type JoinFile, readJoinFile } from "../../chains/JoinFile.ts"
import { certificateDomainOf } from "../../chains/l1/contracts/Deployment.ts"
import type { RollupView } from "../../chains/l1/RollupView.ts"
import { askJson } from "../../chains/ledger/RemoteLedger.ts"
import type { CertifiedCheckpoint } from "../../domain/Checkpoint.ts"
import type { CheckpointId } from "../../domain/Hash.ts"
import { quorumOf, type ValidatorKey } from "../../domain/QuorumCertificate.ts"
import { Gathering } from "../../domain/source/Gathering.ts"
import { Offer, Signed } from "../../domain/source/Offer.ts"
import { excerpt } from "../../platform/errors/Excerpt.ts"
import type { Alarms } from "../../platform/telemetry/Alarms.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { headOf, roundOf } from "../../chains/l1/view/Head.ts"

/** Why a validator gives no signature, and for how many milliseconds that is normal. */
interface Fault {
  readonly reason: string
  readonly grace: number
}

const wrong = (reason: string): Fault => ({ reason, grace: 0 })
const absent = (reason: string): Fault => ({ reason, grace: 5_000 })
const late = (reason: string): Fault => ({ reason, grace: 30_000 })

interface Seat {
  readonly index: number
  readonly publicKey: ValidatorKey
  readonly url: string | undefined
  failingSince?: number | undefined
  /** Whether it had another batch, or signed wrongly. Then only a valid signature shows that it works. */
  owesSignature?: boolean
  isNamed?: boolean
}

/** The rest of a URL may contain a key. */
const nameOf = ({ index, url }: Seat): string => `${index + 1}${url === undefined ? "" : ` (${new URL(url).host})`}`

const ask = <A, I>(url: string, question: string, answer: Schema.Codec<A, I>): Effect.Effect<A, Fault, HttpClient.HttpClient> =>
  askJson(url, question, answer).pipe(
    Effect.mapError(({ reason }) => absent(reason)),
    Effect.timeoutOrElse({ duration: "10 seconds", orElse: () => Effect.fail(wrong("it gave no answer in 10 seconds")) })
  )

export interface GathererParts {
  /** The path of `join.json`. A hand-over changes the URLs in it, so it is read again. */
  readonly path: string
  readonly join: JoinFile
  readonly view: Pick<RollupView["Service"], "present">
  readonly alarms: Alarms["Service"]
}

export class Gatherer {
  readonly #parts: GathererParts
  #urls: JoinFile["validators"]
  #round: { readonly name: string; readonly gathering: Gathering } | undefined
  /** Counts valid signatures. */
  readonly #progress = Effect.runSync(SubscriptionRef.make(0))
  /** Ends the pause of all seats when there is something to sign. */
  readonly #wake = Latch.makeUnsafe()

  constructor(parts: GathererParts) {
    this.#parts = parts
    this.#urls = parts.join.validators
  }

  /** Waits for verified certificates that continue a head. */
  readonly waiting = (head: CheckpointId): Effect.Effect<ReadonlyArray<CertifiedCheckpoint>> =>
    SubscriptionRef.changes(this.#progress).pipe(
      Stream.mapEffect(() => Effect.map(this.#gathering(), (round) => round.head === head ? round.certified() : [])),
      Stream.filter((chain) => chain.length > 0),
      Stream.runHead,
      Effect.flatMap(Effect.fromOption),
      // The changes of a ref have no end.
      Effect.orDie
    )

  run(): Effect.Effect<void, never, FileSystem.FileSystem | HttpClient.HttpClient> {
    const keyOf = (seats: ReadonlyArray<Seat>): string => seats.map(({ publicKey, url }) => publicKey + url).join()
    return Stream.tick("2 seconds").pipe(
      Stream.mapEffect(() => this.#readSeats()),
      Stream.changesWith((one, other) => keyOf(one) === keyOf(other)),
      Stream.switchMap((seats) => Stream.fromEffect(Effect.forEach(seats, (seat) => this.#attend(seat, seats), { concurrency: "unbounded" }))),
      Stream.runDrain
    )
  }

  readonly #readSeats = Effect.fnUntraced(function*(this: Gatherer): Effect.fn.Return<Array<Seat>, never, FileSystem.FileSystem> {
    const { validators } = yield* this.#parts.view.present
    // An editor may be writing the file.
    const read = yield* Effect.result(readJoinFile(this.#parts.path))
    if (Result.isSuccess(read)) this.#urls = read.success.validators
    return validators.at(-1)!.publicKeys.map((publicKey, index) => {
      return { index, publicKey, url: this.#urls?.find((each) => each.publicKey === publicKey)?.url }
    })
  })

  #gathering(): Effect.Effect<Gathering> {
    return Effect.map(this.#parts.view.present, (rollup) => {
      const [name, validators] = [roundOf(rollup), rollup.validators.at(-1)!]
      const domain = { ...certificateDomainOf(this.#parts.join), epoch: validators.epoch }
      if (this.#round?.name !== name) this.#round = { name, gathering: new Gathering(headOf(rollup).id, validators, domain) }
      return this.#round.gathering
    })
  }

  #attend(seat: Seat, seats: ReadonlyArray<Seat>): Effect.Effect<never, never, HttpClient.HttpClient> {
    const { blockTime, checkpointInterval } = this.#parts.join.rollup
    const pause = Math.min(Math.max(Duration.toMillis(blockTime) * checkpointInterval / 8, 500), 5_000)
    return Effect.gen({ self: this }, function*() {
      const gathering = yield* this.#gathering()
      if (!gathering.isSeatOf(seat.index, seat.publicKey)) return yield* Effect.sleep(pause)
      const outcome = yield* Effect.result(this.#ask(seat, gathering))
      const fault = Result.merge(outcome)
      if (Result.isFailure(outcome)) gathering.hear(seat.index, [])
      if (fault !== undefined || !seat.owesSignature) yield* this.#report(seat, seats, fault)
      yield* Result.isFailure(outcome) ? Effect.sleep(pause) : Effect.timeoutOption(this.#wake.await, pause)
    }).pipe(Effect.forever, Effect.ensuring(this.#report(seat, seats, undefined)))
  }

  /** Fails if the validator must be left out. Returns a fault if it is only behind: its offer still counts then. */
  readonly #ask = Effect.fnUntraced(function*(
    this: Gatherer,
    seat: Seat,
    gathering: Gathering
  ): Effect.fn.Return<Fault | undefined, Fault, HttpClient.HttpClient> {
    const { index, url } = seat
    if (url === undefined) return yield* Effect.fail(late("join.json has no URL for its key. Get the file of the last hand-over"))
    const { checkpoints, head, publicKey, trouble } = yield* ask(url, "offer", Offer)
    if (publicKey !== seat.publicKey) return yield* Effect.fail(wrong("it runs with another key than L1 has for it"))
    const ownFault = trouble === undefined ? undefined : wrong(excerpt(trouble))
    if (head !== gathering.head) return ownFault ?? late("it sees another newest checkpoint on L1")
    if (gathering.hear(index, checkpoints)) yield* this.#wake.release
    const dissent = gathering.dissent(index)
    seat.owesSignature ||= dissent !== undefined
    if (dissent !== undefined) return wrong(`it has another batch ${dissent} than other validators`)

    for (const checkpoint of gathering.unsigned(index)) {
      const { number, parent } = checkpoint
      if (!gathering.isOffered(index, checkpoint)) return ownFault ?? late(`it does not offer the checkpoint of batch ${number}`)
      const { signature } = yield* ask(url, `signature?parent=${parent}&number=${number}`, Signed)
      seat.owesSignature = !gathering.add(index, checkpoint, signature)
      if (seat.owesSignature) return yield* Effect.fail(wrong(`its signature for batch ${number} is wrong`))
      yield* SubscriptionRef.update(this.#progress, (count) => count + 1)
    }
    return ownFault
  })

  readonly #report = Effect.fnUntraced(function*(
    this: Gatherer,
    seat: Seat,
    seats: ReadonlyArray<Seat>,
    fault: Fault | undefined
  ): Effect.fn.Return<void> {
    const { alarms } = this.#parts
    const now = yield* uptime
    seat.failingSince = fault && (seat.failingSince ?? now)
    if (fault !== undefined && now < seat.failingSince! + fault.grace) return
    seat.isNamed = fault !== undefined
    const validator = nameOf(seat)
    const seen = fault && { _tag: "ValidatorFailing" as const, validator, reason: fault.reason }
    yield* alarms.observe(`the validator ${validator}`, seen)
    const [needed, failing] = [quorumOf(seats.length), seats.filter(({ isNamed }) => isNamed).map(nameOf)]
    const isMissing = seats.length - failing.length < needed
    yield* alarms.observe("the quorum", isMissing ? { _tag: "QuorumMissing", needed, failing } : undefined)
  })
}
