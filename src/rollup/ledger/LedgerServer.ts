/**
 * Serves a rollup's ledger to provers' nodes, by the protocol of `docs/rollup/ledger.md`.
 */
import * as NodeStream from "@effect/platform-node/NodeStream"
import { Effect, Layer, type Stream } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { createGunzip } from "node:zlib"
import { BlockNumber } from "../../domain/Amount.ts"
import { Header } from "../../domain/Block.ts"
import { BlockWitness, type WitnessFileRef } from "../../domain/BlockWitness.ts"
import { CertifiedCheckpoint } from "../../domain/Checkpoint.ts"
import { type Ledger, LedgerSource, LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import { listenHttp } from "../../platform/net/HttpListener.ts"
import {
  acceptsGzip,
  answer,
  answerBytes,
  answerLines,
  answerRange,
  encoderOf,
  refuse,
  refuseForNow,
  streamLimits,
  withNumber
} from "../../platform/net/JsonAnswers.ts"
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
  /** Lets a client continue a download that broke. */
  readonly ranges?: Ranges
}

interface Ranges {
  /** Size and hash of the stored bytes. */
  readonly file: WitnessFileRef
  readonly from: (start: number) => StoredBytes["bytes"]
}

type OpenFile = (number: BlockNumber) => Effect.Effect<StoredBytes, LedgerUnavailable>

/** Returns a witness file's uncompressed bytes. */
export const plainBytes = (number: BlockNumber, { bytes, isGzip }: StoredBytes): StoredBytes["bytes"] => {
  const onError = () => new LedgerUnavailable({ number, reason: `the witness file of block ${number} is damaged` })
  return isGzip ? NodeStream.pipeThroughDuplex(bytes, { evaluate: createGunzip, onError }) : bytes
}

/** Sends a witness file. A compressed one stays compressed if the client accepts gzip. */
const answerFile = Effect.fnUntraced(function*(open: OpenFile, number: BlockNumber) {
  const { headers } = yield* HttpServerRequest.HttpServerRequest
  const file = yield* open(number)
  const isEncoded = file.isGzip && acceptsGzip.test(headers["accept-encoding"] ?? "")
  if (file.isGzip && !isEncoded) return yield* answerBytes(plainBytes(number, file))
  const response = yield* file.ranges === undefined ? answerBytes(file.bytes) : answerRange(file.ranges)
  return isEncoded && response.status < 300
    ? HttpServerResponse.setHeader(response, "content-encoding", "gzip")
    : response
}, Effect.catch(({ reason }) => Effect.succeed(refuseForNow(reason))))

/** The routes of the protocol. */
export const routesOf = (
  { blocks, checkpoints, genesis, witness, witnessFile }: Ledger,
  open: OpenFile | undefined = witnessFile &&
    ((number) => Effect.succeed({ bytes: witnessFile(number), isGzip: false }))
): Layer.Layer<never, never, HttpRouter.HttpRouter> =>
  Layer.mergeAll(
    HttpRouter.add("GET", "/genesis", answer(genesis, encodeHeader)),
    HttpRouter.add(
      "GET",
      "/blocks",
      withNumber("from", (from) => answerLines(blocks(BlockNumber.make(from)), encodeHeader))
    ),
    HttpRouter.add(
      "GET",
      "/witness",
      withNumber("block", (block) => answer(witness(BlockNumber.make(block)), encodeWitness))
    ),
    HttpRouter.add(
      "GET",
      "/witness-file",
      open === undefined
        ? refuse(404, "this ledger has no witness files")
        : withNumber("block", (block) => answerFile(open, BlockNumber.make(block)))
    ),
    HttpRouter.add(
      "GET",
      "/checkpoints",
      withNumber("after", (after) => answerLines(checkpoints(BlockNumber.make(after)), encodeCheckpoint))
    ),
    HttpRouter.add(
      "*",
      "*",
      refuse(
        404,
        "a ledger answers GET /genesis, /blocks?from=N, /witness?block=N, /witness-file?block=N and /checkpoints?after=N"
      )
    )
  )

/** The routes of the protocol, for the `LedgerSource` service. */
export const ledgerRoutes = Layer.unwrap(Effect.map(LedgerSource, (ledger) => routesOf(ledger)))

/** Serves the `LedgerSource` until the scope closes. Returns the URL for the nodes' `ledger` setting. */
export const serveLedger = Effect.fnUntraced(function*({ at }: LedgerServerOptions) {
  const ledger = yield* LedgerSource
  return yield* listenHttp(Layer.provide(ledgerRoutes, Layer.succeed(LedgerSource, ledger)), at, streamLimits)
})
