/**
 * Answers of the HTTP servers for programs in any language: JSON, streams with one JSON value per line, and files.
 */
import { Effect, Schema, Semaphore, Stream } from "effect"
import { HttpServerRequest, HttpServerResponse } from "effect/http"
import { IncomingMessage } from "node:http"

/** Why there is no answer. Programs can ask again later. */
interface Unavailable {
  readonly reason: string
}

/** Time between the empty lines that keep a stream's connection alive. */
const heartbeat = "5 seconds"

/** For servers of streams. A client that stops reading is disconnected after a minute. It can ask again. */
export const streamLimits = { connections: 1_024, silence: 60_000 }

export const encoderOf = <A, I>(schema: Schema.Codec<A, I>) => Schema.encodeSync(Schema.toCodecJson(schema))

export const refuse = (status: number, reason: string) => HttpServerResponse.jsonUnsafe({ reason }, { status })

const turns = Semaphore.makeUnsafe(1)

/** Lets the process's other work run between the answers. Long ones take milliseconds, and a thousand clients may ask at the same moment. */
const turn = turns.withPermit(Effect.yieldNow)

export const answer = <A>(question: Effect.Effect<A, Unavailable>, encode: (answer: A) => unknown) =>
  Effect.andThen(
    turn,
    Effect.match(question, {
      onSuccess: (value) => HttpServerResponse.jsonUnsafe(encode(value)),
      onFailure: ({ reason }) => refuse(503, reason)
    })
  )

const text = new TextEncoder()

/** Sends each item as one line. If the stream fails, the last line says why. */
export const answerLines = <A>(items: Stream.Stream<A, Unavailable>, encode: (item: A) => unknown) => {
  const lines = items.pipe(
    Stream.map(encode),
    Stream.catch(({ reason }) => Stream.succeed<unknown>({ reason })),
    Stream.mapArray((values) => [text.encode(values.map((value) => `${JSON.stringify(value)}\n`).join(""))])
  )
  const heartbeats = Stream.map(Stream.tick(heartbeat), () => text.encode("\n"))
  return Effect.as(
    turn,
    HttpServerResponse.stream(Stream.merge(lines, heartbeats, { haltStrategy: "left" }), {
      contentType: "application/x-ndjson",
      // Without these, proxies may keep lines back.
      headers: { "cache-control": "no-store", "x-accel-buffering": "no" }
    })
  )
}

/** Sends bytes as fast as the client reads them. It reads their start twice, so that a missing file gets a refusal with its reason. */
export const answerBytes = Effect.fnUntraced(function*(bytes: Stream.Stream<Uint8Array, Unavailable>) {
  const { source } = yield* HttpServerRequest.HttpServerRequest
  // After a failure, an orderly end would pass for the end of the file.
  const breakOff = Effect.sync(() => source instanceof IncomingMessage && source.socket.destroy())
  const body = Stream.tapError(bytes, ({ reason }) => Effect.andThen(Effect.logWarning(reason), breakOff))
  return yield* Effect.match(Stream.runHead(bytes), {
    onSuccess: () => HttpServerResponse.stream(body, { contentType: "application/octet-stream", headers: { "cache-control": "no-store" } }),
    onFailure: ({ reason }) => refuse(503, reason)
  })
})

/** Reads a whole number from the URL. */
export const withNumber = <R>(name: string, use: (number: number) => Effect.Effect<HttpServerResponse.HttpServerResponse, never, R>) =>
  Effect.flatMap(
    HttpServerRequest.ParsedSearchParams,
    ({ [name]: given }) =>
      typeof given === "string" && /^\d+$/.test(given) && Number.isSafeInteger(Number(given))
        ? use(Number(given))
        : Effect.succeed(refuse(400, `the parameter \`${name}\` must be a whole number, as in ?${name}=7`))
  )
