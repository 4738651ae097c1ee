/**
 * Tells a sequencer in another language what L1 says: the fields of its next header, a block's cost, and the reverts
 * that its ledger must follow.
 */
import { Effect, Layer, Record, Schema, Stream, Struct, SubscriptionRef } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { Header } from "../../domain/Block.ts"
import { type HeaderRules, nextHeader, type PriceSignals } from "../../domain/fees/NextHeader.ts"
import type { CostReader } from "./CostReader.ts"
import type { Reverted } from "../ledger/LedgerTables.ts"
import { headerTime } from "../ledger/Slots.ts"
import { answerLines, encoderOf, refuse, withNumber } from "../../platform/net/JsonAnswers.ts"

export interface SequencerAnswers extends HeaderRules {
  readonly signals: PriceSignals
  readonly cost: CostReader
  /** All reverts on L1 that the ledger must follow, in order. */
  readonly reverts: SubscriptionRef.SubscriptionRef<ReadonlyArray<Reverted>>
}

const NextHeaderFields = Schema.Struct(
  Struct.pick(Header.fields, ["number", "parentHash", "proverPrice", "signalMultiplier", "timestamp", "hashing"])
)
const encodeNext = encoderOf(NextHeaderFields)

/** The routes of `docs/rollup/sequencer.md`. */
export const sequencerRoutes = ({ cost, reverts, signals, ...rules }: SequencerAnswers) =>
  Layer.mergeAll(
    HttpRouter.add(
      "POST",
      "/next-header",
      HttpServerRequest.schemaBodyJson(Schema.toCodecJson(Header)).pipe(
        Effect.flatMap((parent) =>
          Effect.map(
            headerTime,
            (now) => HttpServerResponse.jsonUnsafe(encodeNext(nextHeader(rules, parent, signals, now)))
          )
        ),
        Effect.catch(({ message }) =>
          Effect.succeed(refuse(400, `the body must be the parent's header, as the ledger serves it: ${message}`))
        )
      )
    ),
    HttpRouter.add(
      "GET",
      "/reverts",
      withNumber("after", (generation) =>
        answerLines(
          SubscriptionRef.changes(reverts).pipe(
            Stream.mapAccum(() => 0, (given, all) => [all.length, all.slice(given)] as const),
            Stream.filter((revert) => revert.generation > generation)
          ),
          ({ generation, head, tip }) => ({ generation, tip, head })
        ))
    ),
    HttpRouter.add(
      "GET",
      "/settlement-cost",
      Effect.map(cost, (known) =>
        known === undefined
          ? refuse(503, "L1 has not told its base fee yet: ask again in some seconds")
          : HttpServerResponse.jsonUnsafe(Record.map({ ...known }, String)))
    ),
    HttpRouter.add(
      "*",
      "*",
      refuse(404, "a sequencer can ask POST /next-header, GET /settlement-cost and GET /reverts?after=GENERATION")
    )
  )
