/**
 * The ledger of a rollup behind a URL, by the protocol of `docs/rollup/ledger.md`. The server may be written in any
 * language, so every answer is decoded, and its length and time are limited.
 *
 * A stream fails when its connection breaks. The blocks that were replaced meanwhile (CP-4) are found by reading again
 * from a block that cannot be replaced, as `LedgerFollower.ts` does.
 */
import * as NodeHttpClient from "@effect/platform-node/NodeHttpClient"
import * as NodeStream from "@effect/platform-node/NodeStream"
import { Duration, Effect, identity, Layer, Option, Schema, Stream, Struct } from "effect"
import { HttpClient, HttpClientRequest, type HttpClientResponse } from "effect/http"
import { lookup } from "../../platform/net/Confined.ts"
import { limitAgeIn } from "../../platform/net/ConnectionAge.ts"
import { proxyEnv } from "../../platform/net/GzipFetch.ts"
import { createGunzip } from "node:zlib"
import { BlockNumber } from "../../domain/Amount.ts"
import { Header } from "../../domain/Block.ts"
import { BlockWitness } from "../../domain/BlockWitness.ts"
import { CertifiedCheckpoint } from "../../domain/Checkpoint.ts"
import { Parts } from "../../domain/WitnessParts.ts"
import { excerpt } from "../../platform/errors/Excerpt.ts"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import { quoteRefusal } from "../../platform/errors/QuotedRefusal.ts"
import { unlessStalled } from "../../platform/time/ProgressLimit.ts"
import { urlsOf } from "../l1/Providers.ts"
import { failover } from "./Failover.ts"
import { type Ledger, LedgerSource, LedgerUnavailable } from "./LedgerSource.ts"
import { canResume, type Resumable, resuming } from "./Resuming.ts"
import { transience } from "../../platform/errors/Transient.ts"

/** The longest answer, in bytes. Witnesses of full blocks are the longest. Their files do not count. */
const maxAnswer = 16 * 1024 * 1024

/** The longest line of a stream. Headers and checkpoints have less than 10 KiB. */
const maxLine = 64 * 1024

/** Time limit for each MiB of an answer. So a slow line brings a long one, but a server cannot drip one for ever. */
const answerWithin = Duration.minutes(1)

/**
 * A connection without a byte for this long counts as broken. Servers send an empty line at least every ten seconds.
 */
const silentFor = Duration.seconds(30)

/** The time limit for silence on a stream of lines, if another server can take over. */
const silentAmongSeveral = Duration.seconds(20)

/** Why the ledger has no answer. */
class NoAnswer extends Schema.TaggedError<NoAnswer>()("NoAnswer", {
  ...Struct.omit(LedgerUnavailable.fields, ["number"]),
  ...transience
}) {}

const decodeRefusal = Schema.decodeUnknownOption(Schema.fromJsonString(Schema.Struct({ reason: Schema.String })))

/** The ledger's own reason, if it sent one. */
const refusalIn = (text: string): Option.Option<string> =>
  Option.map(decodeRefusal(text), ({ reason }) => excerpt(reason))

/** Makes a decoder of answers or lines. The ledger may send a reason in their place. */
const decoderOf = <A, I>(schema: Schema.Codec<A, I>) => {
  const decode = Schema.decodeUnknownEffect(Schema.fromJsonString(Schema.toCodecJson(schema)))
  return (text: string): Effect.Effect<A, NoAnswer> =>
    Effect.mapError(
      decode(text),
      ({ message }) =>
        Option.match(refusalIn(text), {
          onSome: (reason) => new NoAnswer({ reason }),
          onNone: () =>
            new NoAnswer({ reason: `its answer does not follow the protocol: ${excerpt(message)}`, invalid: true })
        })
    )
}

const decodeHeader = decoderOf(Header)
const decodeWitness = decoderOf(BlockWitness)
const decodeParts = decoderOf(Parts)
const decodeCheckpoint = decoderOf(CertifiedCheckpoint)

/** Collects a whole answer as text. */
const collect = (bytes: Stream.Stream<Uint8Array, NoAnswer>, most = maxAnswer): Effect.Effect<string, NoAnswer> =>
  Stream.runFoldEffect(bytes, () => ({ chunks: [] as Array<Uint8Array>, length: 0 }), ({ chunks, length }, chunk) => {
    chunks.push(chunk)
    return length + chunk.length > most
      ? new NoAnswer({ reason: `its answer has more than ${most} bytes`, exceededLimit: most })
      : Effect.succeed({ chunks, length: length + chunk.length })
  }).pipe(Effect.map(({ chunks }) => Buffer.concat(chunks).toString()))

/** Splits a stream into lines without the empty ones. */
const linesOf = (bytes: Stream.Stream<Uint8Array, NoAnswer>): Stream.Stream<string, NoAnswer> =>
  Stream.suspend(() => {
    const decoder = new TextDecoder()
    let begun = ""
    return Stream.mapEffect(bytes, (chunk) => {
      const lines = (begun + decoder.decode(chunk, { stream: true })).split("\n")
      begun = lines.pop()!
      return [...lines, begun].some(({ length }) => length > maxLine)
        ? new NoAnswer({ reason: `it sent a line of more than ${maxLine} characters` })
        : Effect.succeed(lines)
    }).pipe(
      Stream.concat(Stream.sync(() => [begun])),
      Stream.flattenIterable,
      Stream.filter((line) => line.trim() !== "")
    )
  })

/** Converts a network or decompression error to a `NoAnswer` with its shortened innermost reason. */
const broken = (error: unknown) => new NoAnswer({ reason: excerpt(innermostReason(error)), isTransient: true })

const headers = { "accept-encoding": "gzip", "user-agent": "lignum" }

/** Returns a response's bytes, decompressed if its content encoding is gzip. */
const bodyOf = (
  response: HttpClientResponse.HttpClientResponse,
  bytes: Stream.Stream<Uint8Array, NoAnswer>
): Stream.Stream<Uint8Array, NoAnswer> => {
  if (response.headers["content-encoding"] !== "gzip") return bytes
  return NodeStream.pipeThroughDuplex(bytes, { evaluate: createGunzip, onError: broken })
}

const pieces: Omit<Resumable<NoAnswer>, "askAgain"> = {
  bytesOf: ({ stream }, silence) => notSilent(silence)(Stream.mapError(stream, broken)),
  fail: (reason) => new NoAnswer({ reason })
}

/** A client for the paths under a ledger's URL. */
export const clientOf = (url: string): Effect.Effect<HttpClient.HttpClient, never, HttpClient.HttpClient> =>
  Effect.map(HttpClient.HttpClient, HttpClient.mapRequest(HttpClientRequest.prependUrl(url)))

/** Streams a response's decompressed bytes, without resuming. */
const wholeBody = (response: HttpClientResponse.HttpClientResponse): Stream.Stream<Uint8Array, NoAnswer> =>
  bodyOf(response, Stream.mapError(response.stream, broken))

/** Fails with the reason in a response that has an unexpected status. */
export const refusalOf = Effect.fnUntraced(function*(
  response: HttpClientResponse.HttpClientResponse
): Effect.fn.Return<never, NoAnswer> {
  const text = yield* Effect.orElseSucceed(collect(wholeBody(response)), () => "")
  const quote = () => quoteRefusal(`it answered with status ${response.status}`, text, response.request.url)
  const isTransient = response.status >= 500 || response.status === 408 || response.status === 429
  return yield* new NoAnswer({ reason: Option.getOrElse(refusalIn(text), quote), isTransient })
})

/**
 * Sends a GET request, and streams the response's bytes. Fails if its status is not 200. The request ends with the
 * stream, and resumes after a break if the server allows it.
 */
export const request = (client: HttpClient.HttpClient, question: string): Stream.Stream<Uint8Array, NoAnswer> =>
  Stream.unwrap(Effect.gen(function*() {
    const ask = (more = {}) =>
      Effect.mapError(HttpClient.withScope(client).get(question, { headers: { ...headers, ...more } }), broken)
    const response = yield* ask()
    if (response.status === 200 && canResume(response))
      return bodyOf(response, resuming(response, { ...pieces, askAgain: ask }))
    return response.status === 200 ? wholeBody(response) : yield* refusalOf(response)
  }))

/** Fails if a stream sends nothing for some time. */
export const notSilent =
  (duration: Duration.Duration) => <A>(stream: Stream.Stream<A, NoAnswer>): Stream.Stream<A, NoAnswer> =>
    Stream.timeoutOrElse(stream, {
      duration,
      orElse: () => Stream.fail(new NoAnswer({ reason: `it sent nothing for ${Duration.format(duration)}` }))
    })

/** Calls `progress` whenever another MiB has passed. */
const countingMiB = <E>(bytes: Stream.Stream<Uint8Array, E>, progress: () => void): Stream.Stream<Uint8Array, E> =>
  Stream.mapAccum(bytes, () => 0, (begun, chunk) => {
    if (begun + chunk.length >= 2 ** 20) progress()
    return [(begun + chunk.length) % 2 ** 20, [chunk]]
  })

/**
 * Sends a GET request, and returns the body as text. Fails beyond `most` bytes (default 16 MiB), or if one MiB takes
 * over a minute.
 */
const answerTo = (client: HttpClient.HttpClient, question: string, most?: number): Effect.Effect<string, NoAnswer> =>
  unlessStalled((progress) => collect(countingMiB(request(client, question), progress), most), {
    duration: answerWithin,
    orElse: () => Effect.fail(new NoAnswer({ reason: `it did not answer within ${Duration.format(answerWithin)}` }))
  })

/** Fetches a text of at most `most` bytes from one server, within the time limits of a ledger's answer. */
export const askText = (
  url: string,
  question: string,
  most?: number
): Effect.Effect<string, NoAnswer, HttpClient.HttpClient> =>
  Effect.flatMap(clientOf(url), (client) => answerTo(client, question, most))

/**
 * Fetches and decodes JSON from one server, within the limits of a ledger's answer. If the server refuses, the failure
 * has its reason.
 *
 * @param most the maximum size of the answer in bytes, for a lower limit
 */
export const askJson = <A, I>(
  url: string,
  question: string,
  schema: Schema.Codec<A, I>,
  most?: number
): Effect.Effect<A, { readonly reason: string }, HttpClient.HttpClient> =>
  Effect.flatMap(askText(url, question, most), decoderOf(schema))

/** Makes the ledger of one server. Each question has a request of its own. */
const makeServer = Effect.fnUntraced(function*(url: string, silence: Duration.Duration) {
  const client = yield* clientOf(url)
  // The rest of the URL may contain a key and must not be logged.
  const { host } = new URL(url)

  const unavailable = (number: BlockNumber) => (failure: NoAnswer) =>
    new LedgerUnavailable({
      ...Struct.pick(failure, ["exceededLimit", "invalid"]),
      number,
      reason: `${host}: ${failure.reason}`
    })

  const ask = <A>(question: string, about: BlockNumber, decode: (text: string) => Effect.Effect<A, NoAnswer>) =>
    Effect.mapError(Effect.flatMap(answerTo(client, question), decode), unavailable(about))

  const listen = <A>(question: string, from: BlockNumber, decode: (line: string) => Effect.Effect<A, NoAnswer>) =>
    linesOf(notSilent(silence)(request(client, question))).pipe(
      Stream.mapEffect(decode),
      Stream.concat(Stream.fail(new NoAnswer({ reason: "it closed the connection" }))),
      Stream.mapError(unavailable(from))
    )

  return LedgerSource.of({
    name: host,
    genesis: ask("genesis", BlockNumber.make(0), decodeHeader),
    blocks: (from) => listen(`blocks?from=${from}`, from, decodeHeader),
    witness: (number) => ask(`witness?block=${number}`, number, decodeWitness),
    witnessFile: (number) =>
      Stream.mapError(notSilent(silentFor)(request(client, `witness-file?block=${number}`)), unavailable(number)),
    witnessParts: (number, hashes) => ask(`witness-parts?hashes=${hashes.join(",")}`, number, decodeParts),
    checkpoints: (after) => listen(`checkpoints?after=${after}`, after, decodeCheckpoint)
  })
})

/** Makes the ledger of one server in a list, and passes it through `change`. */
export const makeServerAt = (
  url: string,
  change: (server: Ledger) => Ledger,
  isAlone: boolean
): Effect.Effect<Ledger, never, HttpClient.HttpClient> =>
  Effect.map(makeServer(url, isAlone ? silentFor : silentAmongSeveral), change)

/** Makes the ledger behind one URL, or behind several with commas between them. `change` gets each server. */
export const make = (
  url: string,
  change: (server: Ledger) => Ledger = identity
): Effect.Effect<Ledger, never, HttpClient.HttpClient> => {
  const urls = [...new Set(urlsOf(url))]
  return Effect.map(Effect.forEach(urls, (each) => makeServerAt(each, change, urls.length === 1)), failover)
}

/**
 * The HTTP client for ledgers. It follows no redirects, or a ledger could make the node send requests to services in
 * the operator's own network. It avoids `fetch`, which ends the process by an assertion if a server closes the
 * connection while the reader is busy.
 */
export const layerHttp: Layer.Layer<HttpClient.HttpClient> = NodeHttpClient.layerNodeHttpOptions({ proxyEnv, lookup })

/** Creates keep-alive HTTP and HTTPS agents whose connections have a maximum age. */
const keptAgents = Effect.tap(
  NodeHttpClient.makeAgent({ proxyEnv, lookup, keepAlive: true }),
  ({ http, https }) => Effect.sync(() => [http, https].forEach(limitAgeIn))
)

/** Like `layerHttp`, but it keeps its connections open for a while, for many requests to one server. */
export const layerKeptHttp: Layer.Layer<HttpClient.HttpClient> = Layer.fresh(
  Layer.provide(NodeHttpClient.layerNodeHttpNoAgent, Layer.effect(NodeHttpClient.HttpAgent, keptAgents))
)

/** The ledger behind one URL or several, over the network. */
export const layer = (url: string): Layer.Layer<LedgerSource> =>
  Layer.provide(Layer.effect(LedgerSource, make(url)), layerHttp)
