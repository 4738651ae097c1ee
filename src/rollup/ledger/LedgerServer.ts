/**
 * Serves a rollup's ledger to provers' nodes, by the protocol of `docs/rollup/ledger.md`.
 */
import { Effect, Layer } from "effect"
import { HttpRouter } from "effect/http"
import { BlockNumber } from "../../domain/Amount.ts"
import { Header } from "../../domain/Block.ts"
import { BlockWitness } from "../../domain/BlockWitness.ts"
import { CertifiedCheckpoint } from "../../domain/Checkpoint.ts"
import { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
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

/** The routes of the protocol. They answer from the `LedgerSource`. */
export const ledgerRoutes = Layer.unwrap(Effect.map(LedgerSource, ({ blocks, checkpoints, genesis, witness, witnessFile }) =>
  Layer.mergeAll(
    HttpRouter.add("GET", "/genesis", answer(genesis, encodeHeader)),
    HttpRouter.add("GET", "/blocks", withNumber("from", (from) => answerLines(blocks(BlockNumber.make(from)), encodeHeader))),
    HttpRouter.add("GET", "/witness", withNumber("block", (block) => answer(witness(BlockNumber.make(block)), encodeWitness))),
    HttpRouter.add(
      "GET",
      "/witness-file",
      witnessFile === undefined
        ? refuse(404, "this ledger has no witness files")
        : withNumber("block", (block) => answerBytes(witnessFile(BlockNumber.make(block))))
    ),
    HttpRouter.add("GET", "/checkpoints", withNumber("after", (after) => answerLines(checkpoints(BlockNumber.make(after)), encodeCheckpoint))),
    HttpRouter.add("*", "*", refuse(404, "a ledger answers GET /genesis, /blocks?from=N, /witness?block=N, /witness-file?block=N and /checkpoints?after=N"))
  )))

/** Serves the `LedgerSource` until the scope closes. Returns the URL for the nodes' `ledger` setting. */
export const serveLedger = Effect.fnUntraced(function*({ at }: LedgerServerOptions) {
  const ledger = yield* LedgerSource
  return yield* listenHttp(Layer.provide(ledgerRoutes, Layer.succeed(LedgerSource, ledger)), at, streamLimits)
})
