/**
 * Answers of the HTTP servers for programs in any language: JSON, and streams with one JSON value per line.
 */
import { Effect, Schema, Semaphore, Stream } from "effect"
import { HttpServerRequest, HttpServerResponse } from "effect/http"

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

/** Reads a whole number from the URL. */
export const withNumber = (name: string, use: (number: number) => Effect.Effect<HttpServerResponse.HttpServerResponse>) =>
  Effect.flatMap(
    HttpServerRequest.ParsedSearchParams,
    ({ [name]: given }) =>
      typeof given === "string" && /^\d+$/.test(given) && Number.isSafeInteger(Number(given))
        ? use(Number(given))
        : Effect.succeed(refuse(400, `the parameter \`${name}\` must be a whole number, as in ?${name}=7`))
  )
