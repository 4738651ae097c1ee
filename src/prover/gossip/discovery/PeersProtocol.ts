/**
 * `/lignum/peers/1`: asks a peer for the signed records of its peers, one stream for each request. Both
 * sides add the claims of the provers among them.
 */
import type { Connection, Stream } from "@libp2p/interface"
import { Effect, Result, Schema } from "effect"
import { AnswerFailed } from "../Fetching.ts"
import { exchange, type FetchTimes, readRequest, released, whileOpen, writeAll } from "../libp2p/FetchProtocol.ts"
import { codec, messageVersion, PeerClaim } from "../Messages.ts"

export const peersProtocol = "/lignum/peers/1"

/** The maximum number of peers in an answer. */
export const maxAnswerPeers = 32

/** Enough for that many records and claims of the largest size. */
const maxAnswerBytes = 96 * 1_024

/** Limits how many answers one connection gets. */
const answerPause = "100 millis"

const version = Schema.Literal(messageVersion)

export const PeersRequest = Schema.Struct({ version, claim: Schema.optional(PeerClaim) })
export type PeersRequest = typeof PeersRequest.Type

export const PeersAnswer = Schema.Struct({
  version,
  records: Schema.Array(Schema.Uint8ArrayFromBase64).check(Schema.isMaxLength(maxAnswerPeers)),
  claims: Schema.Array(PeerClaim).check(Schema.isMaxLength(maxAnswerPeers + 1))
})
export type PeersAnswer = typeof PeersAnswer.Type

export const peersRequestCodec = codec(PeersRequest, [messageVersion])
export const peersAnswerCodec = codec(PeersAnswer, [messageVersion])

/**
 * Asks a peer for its peers' records. A peer that does not know the protocol, or that sends nothing, is not at fault.
 */
export const askForPeers = Effect.fnUntraced(function*(
  connection: Connection,
  request: PeersRequest,
  times: FetchTimes,
  onBytes: (bytes: number) => void
): Effect.fn.Return<PeersAnswer, AnswerFailed> {
  const open = (signal: AbortSignal) => connection.newStream(peersProtocol, { signal })
  const bytes = yield* exchange(open, peersRequestCodec.encode(request), maxAnswerBytes, times, onBytes)
  const answer = peersAnswerCodec.decode(bytes)
  if (Result.isSuccess(answer)) return answer.success
  return yield* answer.failure._tag === "MalformedMessage" && bytes.length > 0
    ? new AnswerFailed({ reason: answer.failure.reason, fault: "malformed" })
    : new AnswerFailed({ reason: "it gave no answer of this version" })
})

/** Reads a request for peers from a stream, and writes the answer. */
export const answerWithPeers = (
  stream: Stream,
  answer: (request: PeersRequest) => Effect.Effect<PeersAnswer, AnswerFailed>,
  times: FetchTimes,
  onBytes: (bytes: number) => void
): Effect.Effect<void, AnswerFailed> =>
  Effect.gen(function*() {
    const request = yield* readRequest(stream, peersRequestCodec.decode, times, onBytes)
    const peers = yield* whileOpen(stream, Effect.delay(answer(request), answerPause))
    yield* writeAll(stream, peersAnswerCodec.encode(peers), times, { reason: "it did not read its answer in time" })
  }).pipe(Effect.ensuring(released(stream)))
