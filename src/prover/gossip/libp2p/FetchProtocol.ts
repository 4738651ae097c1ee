/**
 * `/lignum/fetch/1`: fetches missed proofs, one stream per page. The client sends its request and closes its side. The
 * answer consists of proof messages, each preceded by its length in four bytes. Both sides have a size limit and must
 * keep up a minimum rate.
 */
import type { Stream } from "@libp2p/interface"
import { Duration, Effect, Result } from "effect"
import type { Proof } from "../../../domain/Proof.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { AnswerFailed, boundedAnswer, frameHeader, maxAnswerBytes } from "../Fetching.ts"
import { type FetchRequest, type MalformedMessage, requestCodec, type UnknownVersion } from "../Messages.ts"

export const fetchProtocol = "/lignum/fetch/1"

/** The largest request, in bytes. */
export const maxRequestBytes = 1_024

export interface FetchTimes {
  /** Time during which no data is required. */
  readonly grace: Duration.Input
  /** The minimum rate after the grace period, in bytes per second. */
  readonly bytesPerSecond: number
}

export const defaultFetchTimes: FetchTimes = { grace: "5 seconds", bytesPerSecond: 20_000 }

export const failedStream = (cause: unknown): AnswerFailed => {
  return new AnswerFailed({ reason: cause instanceof Error ? cause.message : String(cause) })
}

/**
 * Reads until the other side has closed. Fails if more than `most` bytes arrive, or if they fall below the minimum rate
 * after the grace period.
 */
const readToEnd = (
  stream: Stream,
  most: number,
  { bytesPerSecond, grace }: FetchTimes,
  onBytes: (bytes: number) => void
) =>
  Effect.gen(function*() {
    let arrived = 0
    // Counted on arrival, because a lot of data may arrive before the reader runs.
    stream.addEventListener("message", ({ data }) => {
      onBytes(data.byteLength)
      arrived += data.byteLength
      if (arrived > most) stream.abort(new Error(`received more than ${most} bytes`))
    })
    const chunks = stream[Symbol.asyncIterator]()
    const read: Array<Uint8Array> = []
    const begun = yield* uptime
    const graceMillis = Duration.toMillis(Duration.fromInputUnsafe(grace))
    for (let bytes = 0;;) {
      const due = begun + graceMillis + (bytes / bytesPerSecond) * 1_000
      const chunk = yield* Effect.tryPromise({
        try: () => chunks.next(),
        catch: (cause) =>
          arrived > most
            ? new AnswerFailed({ reason: `received more than ${most} bytes`, fault: "oversize" })
            : failedStream(cause)
      }).pipe(
        Effect.timeoutOrElse({
          duration: Duration.millis(Math.max(due - (yield* uptime), 0)),
          // If no data arrived at all, the peer may be busy or under attack.
          orElse: () =>
            Effect.fail(
              bytes === 0
                ? new AnswerFailed({ reason: "no data arrived in time" })
                : new AnswerFailed({ reason: `only ${bytes} bytes arrived in time`, fault: "slow" })
            )
        })
      )
      if (chunk.done === true) return Buffer.concat(read)
      bytes += chunk.value.byteLength
      read.push(chunk.value.subarray())
      // libp2p's iterator never ends if the other side had closed before the reading began.
      if (stream.status === "open" && stream.readStatus === "closed" && bytes === arrived) return Buffer.concat(read)
    }
  })

/**
 * Writes the last bytes and closes this side. Waits a limited time for a slow reader.
 *
 * @param late the failure if the reader is too slow
 */
export const writeAll = (
  stream: Stream,
  bytes: Uint8Array,
  { bytesPerSecond, grace }: FetchTimes,
  late: ConstructorParameters<typeof AnswerFailed>[0]
) =>
  Effect.tryPromise({
    try: async (signal) => {
      if (bytes.length > 0 && !stream.send(bytes)) await stream.onDrain({ signal })
      await stream.close({ signal })
    },
    catch: failedStream
  }).pipe(
    Effect.timeoutOrElse({
      duration: Duration.sum(Duration.fromInputUnsafe(grace), Duration.seconds(bytes.length / bytesPerSecond)),
      orElse: () => Effect.fail(new AnswerFailed(late))
    })
  )

/** Concatenates messages, each preceded by its length in four bytes. */
export const framed = (messages: ReadonlyArray<Uint8Array>): Uint8Array =>
  Buffer.concat(messages.flatMap((message) => {
    const header = Buffer.alloc(frameHeader)
    header.writeUInt32BE(message.length)
    return [header, message]
  }))

/** Splits the output of {@link framed} into its messages. Fails if the bytes end within a message. */
export const unframed = (bytes: Buffer): Result.Result<ReadonlyArray<Uint8Array>, AnswerFailed> => {
  const messages: Array<Uint8Array> = []
  for (let at = 0; at < bytes.length;) {
    const end = at + frameHeader <= bytes.length ? at + frameHeader + bytes.readUInt32BE(at) : Infinity
    if (end > bytes.length)
      return Result.fail(new AnswerFailed({ reason: "it ends within a message", fault: "malformed" }))
    messages.push(bytes.subarray(at + frameHeader, end))
    at = end
  }
  return Result.succeed(messages)
}

/** Runs work for the other side, and stops if that side closes the stream. */
export const whileOpen = <A, E, R>(stream: Stream, work: Effect.Effect<A, E, R>) =>
  Effect.raceFirst(
    work,
    Effect.callback<never, AnswerFailed>((resume) => {
      const left = () => resume(Effect.fail(new AnswerFailed({ reason: "it closed the stream before the answer" })))
      if (stream.status === "open" || stream.status === "closing") stream.addEventListener("close", left)
      else left()
      return Effect.sync(() => stream.removeEventListener("close", left))
    })
  )

/** Releases the stream in every case. */
export const released = (stream: Stream) => Effect.sync(() => stream.abort(new Error("done")))

/** Sends a request on a new stream, and reads an answer of up to `most` bytes. */
export const exchange = (
  open: (signal: AbortSignal) => Promise<Stream>,
  request: Uint8Array,
  most: number,
  times: FetchTimes,
  onBytes: (bytes: number) => void
): Effect.Effect<Buffer, AnswerFailed> =>
  Effect.acquireUseRelease(
    Effect.tryPromise({ try: open, catch: failedStream }).pipe(
      Effect.timeoutOrElse({
        duration: times.grace,
        orElse: () => Effect.fail(new AnswerFailed({ reason: "it did not open a stream in time" }))
      })
    ),
    (stream) =>
      Effect.andThen(
        writeAll(stream, request, times, { reason: "it did not read the request in time" }),
        readToEnd(stream, most, times, onBytes)
      ),
    released
  )

/** Requests a page of proofs from a peer on a new stream, and returns its messages. */
export const ask = (
  open: (signal: AbortSignal) => Promise<Stream>,
  request: FetchRequest,
  times: FetchTimes,
  onBytes: (bytes: number) => void
): Effect.Effect<ReadonlyArray<Uint8Array>, AnswerFailed> =>
  Effect.flatMap(
    exchange(open, requestCodec.encode(request), maxAnswerBytes, times, onBytes),
    (bytes) => Effect.fromResult(unframed(bytes))
  )

/** Reads and decodes the request that a client has sent. */
export const readRequest = <A>(
  stream: Stream,
  decode: (bytes: Uint8Array) => Result.Result<A, UnknownVersion | MalformedMessage>,
  times: FetchTimes,
  onBytes: (bytes: number) => void
): Effect.Effect<A, AnswerFailed> =>
  Effect.flatMap(
    readToEnd(stream, maxRequestBytes, times, onBytes),
    (bytes) =>
      Effect.mapError(Effect.fromResult(decode(bytes)), (failure) =>
        failure._tag === "UnknownVersion"
          ? new AnswerFailed({ reason: `it speaks version ${failure.version}` })
          : bytes.length === 0
          ? new AnswerFailed({ reason: "it withdrew its request" })
          : new AnswerFailed({ reason: failure.reason, fault: "malformed" }))
  )

/** Reads a peer's request for proofs from a stream, and writes the page. */
export const answerOn = (
  stream: Stream,
  answer: (request: FetchRequest) => Effect.Effect<ReadonlyArray<Proof>>,
  times: FetchTimes,
  onBytes: (bytes: number) => void
): Effect.Effect<void, AnswerFailed> =>
  Effect.gen(function*() {
    const request = yield* readRequest(stream, requestCodec.decode, times, onBytes)
    const page = framed(boundedAnswer(yield* whileOpen(stream, answer(request))))
    // This node's own line may be the slow one, so the reader is not blamed.
    yield* writeAll(stream, page, times, { reason: "it did not read its answer in time" })
  }).pipe(Effect.ensuring(released(stream)))
