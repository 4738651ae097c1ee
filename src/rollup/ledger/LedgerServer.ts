/**
 * Serves a rollup's ledger to provers' nodes, by the protocol of `docs/rollup/ledger.md`.
 */
import * as NodeStream from "@effect/platform-node/NodeStream"
import { Effect, Layer, type Stream } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { createGunzip } from "node:zlib"
import { BlockNumber } from "../../domain/Amount.ts"
import { Header } from "../../domain/Block.ts"
import { BlockWitness } from "../../domain/BlockWitness.ts"
import { CertifiedCheckpoint } from "../../domain/Checkpoint.ts"
import { type Ledger, LedgerSource, LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import { listenHttp } from "../../platform/net/HttpListener.ts"
import { answer, answerBytes, answerLines, encoderOf, refuse, streamLimits, withNumber } from "../../platform/net/JsonAnswers.ts"
import type { Address } from "../../platform/net/SecureSocket.ts"

export interface LedgerServerOptions {
  /** The address to listen at. Port 0 picks a free one. */
  readonly at: Address
}

const encodeHeader = encoderOf(Header)
const encodeWitness = encoderOf(BlockWitness)
const encodeCheckpoint = encoderOf(CertifiedCheckpoint)

/** A witness file as a ledger has stored it. */
export interface StoredBytes {
  readonly bytes: Stream.Stream<Uint8Array, LedgerUnavailable>
  readonly isGzip: boolean
}

type OpenFile = (number: BlockNumber) => Effect.Effect<StoredBytes, LedgerUnavailable>

export const plainBytes = (number: BlockNumber, { bytes, isGzip }: StoredBytes): StoredBytes["bytes"] => {
  const onError = () => new LedgerUnavailable({ number, reason: `the witness file of block ${number} is damaged` })
  return isGzip ? NodeStream.pipeThroughDuplex(bytes, { evaluate: createGunzip, onError }) : bytes
}

const acceptsGzip = /\bgzip\b(?!\s*;\s*q=0(\.0*)?\s*(,|$))/i

/** A compressed file goes out as it is, if the client can read that. */
const answerFile = Effect.fnUntraced(function*(open: OpenFile, number: BlockNumber) {
  const { headers } = yield* HttpServerRequest.HttpServerRequest
  const file = yield* open(number)
  const isEncoded = file.isGzip && acceptsGzip.test(headers["accept-encoding"] ?? "")
  const response = yield* answerBytes(isEncoded ? file.bytes : plainBytes(number, file))
  return isEncoded && response.status === 200 ? HttpServerResponse.setHeader(response, "content-encoding", "gzip") : response
}, Effect.catch(({ reason }) => Effect.succeed(refuse(503, reason))))

/** The routes of the protocol. */
export const routesOf = (
  { blocks, checkpoints, genesis, witness, witnessFile }: Ledger,
  open: OpenFile | undefined = witnessFile && ((number) => Effect.succeed({ bytes: witnessFile(number), isGzip: false }))
): Layer.Layer<never, never, HttpRouter.HttpRouter> =>
  Layer.mergeAll(
    HttpRouter.add("GET", "/genesis", answer(genesis, encodeHeader)),
    HttpRouter.add("GET", "/blocks", withNumber("from", (from) => answerLines(blocks(BlockNumber.make(from)), encodeHeader))),
    HttpRouter.add("GET", "/witness", withNumber("block", (block) => answer(witness(BlockNumber.make(block)), encodeWitness))),
    HttpRouter.add(
      "GET",
      "/witness-file",
      open === undefined
        ? refuse(404, "this ledger has no witness files")
        : withNumber("block", (block) => answerFile(open, BlockNumber.make(block)))
    ),
    HttpRouter.add("GET", "/checkpoints", withNumber("after", (after) => answerLines(checkpoints(BlockNumber.make(after)), encodeCheckpoint))),
    HttpRouter.add("*", "*", refuse(404, "a ledger answers GET /genesis, /blocks?from=N, /witness?block=N, /witness-file?block=N and /checkpoints?after=N"))
  )

/** The same for the `LedgerSource`. */
export const ledgerRoutes = Layer.unwrap(Effect.map(LedgerSource, (ledger) => routesOf(ledger)))

/** Serves the `LedgerSource` until the scope closes. Returns the URL for the nodes' `ledger` setting. */
export const serveLedger = Effect.fnUntraced(function*({ at }: LedgerServerOptions) {
  const ledger = yield* LedgerSource
  return yield* listenHttp(Layer.provide(ledgerRoutes, Layer.succeed(LedgerSource, ledger)), at, streamLimits)
})
