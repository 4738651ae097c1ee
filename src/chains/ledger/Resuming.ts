/**
 * Continues a download that breaks, by HTTP's range requests. A file of gigabytes might otherwise never arrive over a
 * line that breaks every few minutes.
 *
 * It counts the bytes as they are sent, so a compressed answer continues in the middle of its gzip stream. The server's
 * `ETag` ensures that all pieces are of one file.
 */
import { Duration, Effect, type Scope, Stream } from "effect"
import type { HttpClientResponse } from "effect/http"
import { retryStream } from "../../platform/telemetry/Retry.ts"

type Response = HttpClientResponse.HttpClientResponse

export interface Resumable<E> {
  /** Repeats the request with further headers. */
  readonly askAgain: (headers: Readonly<Record<string, string>>) => Effect.Effect<Response, E, Scope.Scope>
  /** Streams a response's bytes, and fails if none arrives for `silence`. */
  readonly bytesOf: (response: Response, silence: Duration.Duration) => Stream.Stream<Uint8Array, E>
  readonly fail: (reason: string) => E
}

/**
 * The retries of a broken download. They are few and short, because another server may have the file. Any byte starts
 * the count anew.
 */
const attempts = { what: "continue a download", pause: "500 millis", times: 3 } as const

/** Half of the time after which the whole download counts as broken. */
const silence = Duration.seconds(15)

/** Whether a response allows range requests and has a strong `ETag`. A weak one does not promise equal bytes. */
export const canResume = ({ headers }: Response): boolean => {
  return headers["accept-ranges"] === "bytes" && headers["etag"]?.startsWith("\"") === true
}

/**
 * Streams a response's bytes, and requests the rest again whenever the connection breaks.
 *
 * @param first a response for which `canResume` holds
 */
export const resuming = <E>(
  first: Response,
  { askAgain, bytesOf, fail }: Resumable<E>
): Stream.Stream<Uint8Array, E> => {
  let received = 0
  let asked = 0
  const rest = Effect.filterOrFail(
    Effect.suspend(() => askAgain({ "range": `bytes=${received}-`, "if-range": first.headers["etag"]! })),
    ({ headers, status }) => status === 206 && headers["content-range"]?.startsWith(`bytes ${received}-`) === true,
    ({ status }) =>
      fail(`the connection broke after ${received} bytes, and a request for the rest got status ${status}`)
  )
  const next = Effect.suspend(() => ++asked === 1 ? Effect.succeed(first) : rest)
  const piece = Stream.unwrap(Effect.map(next, (response) => bytesOf(response, silence)))
  return retryStream(Stream.tap(piece, ({ length }) => Effect.sync(() => received += length)), attempts)
}
