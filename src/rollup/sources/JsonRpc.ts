/**
 * Calls a chain's node by JSON-RPC, and decodes the answers.
 */
import { Duration, Effect, Schema, Stream } from "effect"
import { HttpBody, HttpClient } from "effect/http"
import { excerpt } from "../../platform/errors/Excerpt.ts"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import { withoutKeysOf } from "../../platform/errors/MaskedUrl.ts"
import { retry } from "../../platform/telemetry/Retry.ts"
import { parseLargeJson } from "./LargeJson.ts"
import { faultOfNode, type SourceFault } from "./Source.ts"
import { TimeLimits } from "./TimeLimits.ts"

/** `within` is the time limit of a first attempt. */
export type Call = <A, I>(
  result: Schema.Codec<A, I>,
  method: string,
  params: Schema.Json,
  within?: Duration.Duration
) => Effect.Effect<A, SourceFault>

const decodeAnswer = Schema.decodeUnknownEffect(Schema.Union([
  Schema.Struct({ error: Schema.Struct({ message: Schema.String, data: Schema.optionalKey(Schema.Unknown) }) }),
  Schema.Struct({ result: Schema.Unknown })
]))

/** The node has closed an idle connection, or limits its requests. A witness needs hundreds in a row that succeed. */
const passing = /ECONNRESET|EPIPE|socket hang up|status 429|too many|rate limit/i
const pause = { first: "100 millis", longest: "2 seconds" } as const

type Failure = { readonly reason: string }

const resultOf = Effect.fnUntraced(function*(status: number, bytes: Buffer): Effect.fn.Return<unknown, Failure> {
  const answer = yield* Effect.try(() => parseLargeJson(bytes)).pipe(
    Effect.flatMap(decodeAnswer),
    Effect.mapError(() => ({ reason: `status ${status}, and no JSON-RPC: ${bytes.toString("utf8", 0, 10_000)}` }))
  )
  if ("result" in answer) return answer.result
  const { data, message } = answer.error
  const reason = typeof data === "string" ? `${message}: ${data}` : message
  return yield* Effect.fail({ reason: status === 429 ? `status 429: ${reason}` : reason })
})

/** The reasons leave the URL out, because a validator passes them on to strangers. */
export const jsonRpc = Effect.fnUntraced(function*(url: string): Effect.fn.Return<Call, never, HttpClient.HttpClient> {
  const client = yield* HttpClient.HttpClient
  const limits = new TimeLimits()
  const broken = Effect.mapError((error: unknown): Failure => ({ reason: innermostReason(error) }))
  const post = Effect.fnUntraced(function*(request: string, progress: () => void): Effect.fn.Return<unknown, Failure> {
    const { status, stream } = yield* broken(client.post(url, { body: HttpBody.text(request, "application/json") }))
    const chunks = yield* broken(Stream.runCollect(Stream.tap(stream, () => Effect.sync(progress))))
    return yield* resultOf(status, Buffer.concat(chunks))
  })
  return (result, method, params, within = Duration.seconds(15)) => {
    const request = JSON.stringify({ jsonrpc: "2.0", id: 1, method, params })
    const faultOf = (text: string): SourceFault => faultOfNode(`${method} failed: ${excerpt(withoutKeysOf(url, text))}`)
    return limits.within(request, within, (progress) => post(request, progress)).pipe(
      Effect.mapError(({ reason }) => faultOf(reason)),
      retry({ what: "ask the chain's node", pause, times: 5, while: ({ reason }) => passing.test(reason) }),
      Effect.flatMap((json) => Schema.decodeUnknownEffect(result)(json)),
      Effect.catchTag("SchemaError", ({ message }) => faultOf(`a wrong answer: ${message}`))
    )
  }
})
