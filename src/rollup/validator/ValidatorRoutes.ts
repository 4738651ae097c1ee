/**
 * What a validator answers beside the ledger's routes.
 */
import { Effect, Layer, Schema } from "effect"
import { HttpRouter, HttpServerRequest } from "effect/http"
import { Batch } from "../../domain/source/Batch.ts"
import { Offer, Signed } from "../../domain/source/OfferedCheckpoints.ts"
import { ValidatorReport } from "../../domain/source/ValidatorReport.ts"
import { answer, encoderOf, withNumber } from "../../platform/net/JsonAnswers.ts"
import type { BatchStore } from "./BatchStore.ts"
import type { Validator } from "./Validator.ts"

/** Returns a function that answers a request with an effect's result as JSON, or with its error's message. */
const answerWith = <A, I>(schema: Schema.Codec<A, I>) => {
  const encode = encoderOf(schema)
  return (question: Effect.Effect<A, { readonly message: string }>) => {
    return answer(Effect.mapError(question, ({ message }) => ({ reason: message })), encode)
  }
}
const answerBatches = answerWith(Schema.Array(Batch))
const answerOffer = answerWith(Offer)
const answerReport = answerWith(ValidatorReport)
const answerSigned = answerWith(Signed)

/** Returns the GET routes `/batches`, `/offer`, `/progress` and `/signature`. */
export const validatorRoutes = (
  store: BatchStore,
  { offer, report, sign }: Pick<Validator["Service"], "offer" | "report" | "sign">
): Layer.Layer<never, never, HttpRouter.HttpRouter> => {
  const signature = (number: number) => Effect.flatMap(HttpServerRequest.ParsedSearchParams, ({ parent }) => {
    return answerSigned(sign(String(parent), number))
  })
  const progress = (settled: number) =>
    withNumber("checkpointed", (checkpointed) => answerReport(report({ settled, checkpointed })))
  return Layer.mergeAll(
    HttpRouter.add("GET", "/batches", withNumber("from", (from) => answerBatches(store.batchesFrom(from)))),
    HttpRouter.add("GET", "/offer", answerOffer(offer)),
    HttpRouter.add("GET", "/progress", withNumber("settled", progress)),
    HttpRouter.add("GET", "/signature", withNumber("number", signature))
  )
}
