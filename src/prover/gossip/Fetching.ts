/**
 * Fetches missed proofs from peers, page by page, and builds the answers to such requests. This part does not depend on
 * the network.
 *
 * A node asks at least once a minute, so a peer that withholds a proof delays it only briefly.
 */
import { Effect, Option, Random, Result, Schema } from "effect"
import type { Proof } from "../../domain/Proof.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { answers, fetchAfter, type FetchRequest, maxMessageBytes, messageCodec, proofMessage } from "./Messages.ts"
import type { Fault } from "./PeerScores.ts"
import type { Judge, PeerStatus } from "./ProofGossip.ts"
import type { Reception } from "./Reception.ts"

/** Limits of one answer: proofs and bytes. */
export const maxAnswerProofs = 128
export const maxAnswerBytes = 1024 * 1024

/** Number of peers to send the same request to, because a peer may withhold proofs. */
const askedPeers = 4
/** How long to ask one peer for further pages, in milliseconds. The next round continues where this one ended. */
const peerTime = 60_000

/** A peer failed to answer correctly. Ask another one. */
export class AnswerFailed extends Schema.TaggedError<AnswerFailed>()("AnswerFailed", {
  reason: Schema.String,
  /** The fault to charge to the peer. Absent if the peer is not to blame. */
  fault: Schema.optionalKey(Schema.Literals(["malformed", "slow", "oversize"]))
}) {}

/** Encodes as many of the page's proofs as one answer may hold. */
export const boundedAnswer = (page: ReadonlyArray<Proof>): ReadonlyArray<Uint8Array> => {
  const messages: Array<Uint8Array> = []
  let bytes = 0
  for (const proof of page.slice(0, maxAnswerProofs)) {
    const message = messageCodec.encode(proofMessage(proof))
    if (message.length > maxMessageBytes) continue
    bytes += message.length + frameHeader
    if (bytes > maxAnswerBytes) break
    messages.push(message)
  }
  return messages
}

/** Bytes before each message of an answer, which hold its length, big-endian. */
export const frameHeader = 4

const malformed = (reason: string) => new AnswerFailed({ reason, fault: "malformed" satisfies Fault })

/** Decodes an answer. Fails unless its proofs match the request and are in order. */
export const readAnswer = (
  request: FetchRequest,
  messages: ReadonlyArray<Uint8Array>
): Result.Result<ReadonlyArray<Proof>, AnswerFailed> =>
  Result.gen(function*() {
    if (messages.length > maxAnswerProofs)
      return yield* Result.fail(malformed(`it has ${messages.length} proofs, more than the ${maxAnswerProofs} allowed`))
    const proofs: Array<Proof> = []
    let place = request
    for (const bytes of messages) {
      const message = yield* Result.mapError(
        messageCodec.decode(bytes),
        (error) =>
          error._tag === "UnknownVersion"
            ? new AnswerFailed({ reason: `it speaks version ${error.version}` })
            : malformed(error.reason)
      )
      if (message.kind !== "proof" || !answers(place, message.proof))
        return yield* Result.fail(malformed("it does not match the request"))
      place = fetchAfter(message.proof)
      proofs.push(message.proof)
    }
    return proofs
  })

/**
 * Asks up to four peers, one after another, until each has no more proofs, fails, or has used its minute. Three are
 * chosen by rank: high scores come first, then peers that this node connected to, and peers that did not answer the
 * last request come last. The fourth is random.
 * @returns the number of accepted proofs
 */
export const fetchFrom = Effect.fnUntraced(function*<P extends Pick<PeerStatus, "direction" | "id">>(
  peers: ReadonlyArray<P>,
  reception: Reception,
  ask: (peer: P, request: FetchRequest) => Effect.Effect<ReadonlyArray<Uint8Array>, AnswerFailed>,
  request: FetchRequest,
  judge: Judge
): Effect.fn.Return<number> {
  const shuffled = yield* Random.shuffle(peers)
  const { scores } = reception
  const isOwnChoice = ({ direction }: P) => Number(direction === "outbound")
  const inOrder = shuffled.toSorted((left, right) =>
    Number(scores.isSilent(left.id)) - Number(scores.isSilent(right.id)) ||
    scores.scoreOf(right.id) - scores.scoreOf(left.id) ||
    isOwnChoice(right) - isOwnChoice(left)
  )
  // The peers with the highest scores may collude, so one peer is always chosen at random.
  const asked = [...new Set([...inOrder.slice(0, askedPeers - 1), ...shuffled])].slice(0, askedPeers)
  let accepted = 0
  const askAll = Effect.fnUntraced(function*(peer: P) {
    let place = request
    const until = (yield* uptime) + peerTime
    while (!scores.refuses(peer.id)) {
      const proofs = yield* Effect.flatMap(
        ask(peer, place),
        (messages) => Effect.fromResult(readAnswer(place, messages))
      )
      const verdicts = yield* Effect.forEach(
        proofs,
        (proof) =>
          scores.refuses(peer.id)
            ? Effect.succeed(Option.none())
            : Effect.asSome(reception.judge(judge, proofMessage(proof), peer.id))
      )
      accepted += verdicts.filter((verdict) => Option.isSome(verdict) && verdict.value === "accept").length
      const last = proofs[proofs.length - 1]
      if (last === undefined) return
      place = fetchAfter(last)
      // Its answers may never end. So others are asked now, and first in the next round.
      if ((yield* uptime) >= until)
        return yield* new AnswerFailed({ reason: "it has more proofs than there is time for" })
    }
  })
  for (const peer of asked) {
    yield* askAll(peer).pipe(
      Effect.tap(() => Effect.sync(() => scores.setSilent(peer.id, false))),
      Effect.catchTag("AnswerFailed", ({ fault, reason }) => {
        if (fault === undefined) scores.setSilent(peer.id, true)
        else scores.blame(peer.id, fault, `its answer: ${reason}`)
        return Effect.logDebug(`${peer.id} did not answer: ${reason}`)
      })
    )
  }
  return accepted
})
