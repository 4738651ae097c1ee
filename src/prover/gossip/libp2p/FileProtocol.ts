/**
 * `/lignum/proof-file/1`: fetches the file of a large proof, one stream per file. The client sends its request and
 * closes its side. The answer is the file's bytes, or nothing if the server does not have it.
 */
import type { Stream } from "@libp2p/interface"
import { Duration, Effect, Option, Semaphore } from "effect"
import type { AnswerFailed } from "../Fetching.ts"
import { type FileRequest, fileRequestCodec } from "../Messages.ts"
import type { PeerScores } from "../PeerScores.ts"
import type { FileAnswer, PeerId } from "../ProofGossip.ts"
import { exchange, type FetchTimes, readRequest, released, whileOpen, writeAll } from "./FetchProtocol.ts"

export const fileProtocol = "/lignum/proof-file/1"

const mebibyte = 2 ** 20

/** MiB of files that are on their way to peers with merits. Strangers share as many again. */
const uploadRoom = 96

/** A server sends each new proof to all of its peers at once, so a file gets more time than a page. */
const forFiles = (times: FetchTimes): FetchTimes => ({
  ...times,
  grace: Duration.times(Duration.fromInputUnsafe(times.grace), 3)
})

/** The client's side. */
export const askForFile = (
  open: (signal: AbortSignal) => Promise<Stream>,
  request: FileRequest,
  times: FetchTimes,
  onBytes: (bytes: number) => void
): Effect.Effect<Uint8Array, AnswerFailed> => exchange(open, fileRequestCodec.encode(request), request.size, forFiles(times), onBytes)

/** The server's side. It limits the memory that slow readers can hold, and the rate of each peer's files. */
export class FileServer {
  readonly #scores: PeerScores
  readonly #times: FetchTimes
  readonly #room = { known: Semaphore.makeUnsafe(uploadRoom), strangers: Semaphore.makeUnsafe(uploadRoom) }

  constructor(scores: PeerScores, times: FetchTimes) {
    this.#scores = scores
    this.#times = forFiles(times)
  }

  answerOn(stream: Stream, peer: PeerId, answer: FileAnswer, onBytes: (bytes: number) => void): Effect.Effect<void, AnswerFailed> {
    return readRequest(stream, fileRequestCodec.decode, this.#times, onBytes).pipe(
      Effect.tap(() => whileOpen(stream, Effect.sleep(this.#scores.delayOfFile(peer)))),
      Effect.flatMap((request) => {
        const room = this.#scores.hasMerits(peer) ? this.#room.known : this.#room.strangers
        return room.withPermits(Math.ceil(request.size / mebibyte))(this.#send(stream, request, answer))
      }),
      Effect.ensuring(released(stream))
    )
  }

  #send(stream: Stream, { id, size }: FileRequest, answer: FileAnswer): Effect.Effect<void, AnswerFailed> {
    return Effect.flatMap(whileOpen(stream, answer(id)), (file) => {
      const bytes = Option.isSome(file) && file.value.length === size ? file.value : new Uint8Array()
      // This node's own line may be the slow one, so the reader is not blamed.
      return writeAll(stream, bytes, this.#times, { reason: "it did not read its file in time" })
    })
  }
}
