/**
 * Calls a chain's node by JSON-RPC, and decodes the answers.
 */
import { Duration, Effect, Schema } from "effect"
import { HttpBody, HttpClient } from "effect/http"
import { excerpt } from "../../platform/errors/Excerpt.ts"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import { withoutKeysOf } from "../../platform/errors/MaskedUrl.ts"
import { down, pruned, type SourceFault } from "./Source.ts"

export type Call = <A, I>(
  result: Schema.Codec<A, I>,
  method: string,
  params: Schema.Json,
  within?: Duration.Duration
) => Effect.Effect<A, SourceFault>

const decodeAnswer = Schema.decodeEffect(Schema.fromJsonString(Schema.Union([
  Schema.Struct({ error: Schema.Struct({ message: Schema.String, data: Schema.optionalKey(Schema.Unknown) }) }),
  Schema.Struct({ result: Schema.Unknown })
])))

/** Clients share no error code for data that they have deleted. */
const deleted = /prun|missing trie node|historical state|lowest height|could not find results|not persisting/i

const resultOf = Effect.fnUntraced(function*(status: number, text: string): Effect.fn.Return<unknown, string> {
  const answer = yield* Effect.mapError(decodeAnswer(text), () => `status ${status}, and no JSON-RPC: ${text}`)
  if ("result" in answer) return answer.result
  const { data, message } = answer.error
  return yield* Effect.fail(typeof data === "string" ? `${message}: ${data}` : message)
})

/** The reasons leave the URL out, because a validator passes them on to strangers. */
export const jsonRpc = (url: string): Effect.Effect<Call, never, HttpClient.HttpClient> =>
  Effect.map(HttpClient.HttpClient, (client): Call => (result, method, params, within = Duration.seconds(15)) =>
    Effect.gen(function*() {
      const response = yield* client.post(url, { body: HttpBody.jsonUnsafe({ jsonrpc: "2.0", id: 1, method, params }) })
      const json = yield* resultOf(response.status, yield* response.text)
      return yield* Effect.mapError(Schema.decodeUnknownEffect(result)(json), ({ message }) => `a wrong answer: ${message}`)
    }).pipe(
      Effect.timeoutOrElse({ duration: within, orElse: () => Effect.fail(`no answer in ${Duration.format(within)}`) }),
      Effect.mapError((error) => {
        const reason = excerpt(withoutKeysOf(url, typeof error === "string" ? error : innermostReason(error)))
        return (deleted.test(reason) ? pruned : down)(`${method} failed: ${reason}`)
      })
    ))
