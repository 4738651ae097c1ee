/**
 * What a validator answers beside the ledger's routes (`docs/rollup/validators.md`).
 */
import { Effect, Layer, Option, Schema, Stream } from "effect"
import { HttpRouter, HttpServerRequest } from "effect/http"
import type { Alarm } from "../../domain/Alarm.ts"
import { Batch } from "../../domain/source/Batch.ts"
import { Offer, Signed } from "../../domain/source/Offer.ts"
import type { RouteServices } from "../../platform/net/HttpListener.ts"
import { answer, encoderOf, withNumber } from "../../platform/net/JsonAnswers.ts"
import type { BatchStore } from "./BatchStore.ts"
import type { Signer } from "./Signer.ts"

const answerWith = <A, I>(schema: Schema.Codec<A, I>) => {
  const encode = encoderOf(schema)
  return (question: Effect.Effect<A, { readonly message: string }>) => {
    return answer(Effect.mapError(question, ({ message }) => ({ reason: message })), encode)
  }
}
const answerBatches = answerWith(Schema.Array(Batch))
const answerOffer = answerWith(Offer)
const answerSigned = answerWith(Signed)

const withoutKey = Effect.fail({ message: "it runs without --key-file, and signs nothing" })

const stopsBatches = ({ cause, severity }: Alarm): boolean => severity === "blocking" && cause._tag.startsWith("Source")

export const validatorRoutes = (
  store: BatchStore,
  signer: Signer | undefined,
  alarms: Stream.Stream<ReadonlyArray<Alarm>>
): Layer.Layer<never, never, RouteServices> => {
  const offer = Effect.gen(function*() {
    const trouble = Option.getOrUndefined(yield* Stream.runHead(alarms))?.find(stopsBatches)?.message
    return { ...yield* signer?.offer() ?? withoutKey, ...trouble !== undefined && { trouble } }
  })
  const sign = (number: number) =>
    Effect.flatMap(HttpServerRequest.ParsedSearchParams, ({ parent }) => {
      return answerSigned(signer?.sign(String(parent), number) ?? withoutKey)
    })
  return Layer.mergeAll(
    HttpRouter.add("GET", "/batches", withNumber("from", (from) => answerBatches(store.batchesFrom(from)))),
    HttpRouter.add("GET", "/offer", answerOffer(offer)),
    HttpRouter.add("GET", "/signature", withNumber("number", sign))
  )
}
