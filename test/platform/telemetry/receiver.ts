/** A receiver of OpenTelemetry's traces, as small as one can be. */
import { Effect, Schema } from "effect"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"

const Value = Schema.Struct({
  stringValue: Schema.optionalKey(Schema.String),
  intValue: Schema.optionalKey(Schema.Union([Schema.Int, Schema.String]))
})
const Attributes = Schema.Array(Schema.Struct({ key: Schema.String, value: Value }))
const Id = (bytes: number) => Schema.String.check(Schema.isPattern(new RegExp(`^(?!0*$)[0-9a-f]{${2 * bytes}}$`)))

/** OTLP's request, as far as lignum uses it. */
const Request = Schema.Struct({
  resourceSpans: Schema.Array(Schema.Struct({
    resource: Schema.Struct({ attributes: Attributes }),
    scopeSpans: Schema.Array(Schema.Struct({
      spans: Schema.Array(Schema.Struct({
        traceId: Id(16),
        spanId: Id(8),
        parentSpanId: Schema.optionalKey(Id(8)),
        name: Schema.String,
        kind: Schema.Literal(1),
        startTimeUnixNano: Schema.BigIntFromString,
        endTimeUnixNano: Schema.BigIntFromString,
        attributes: Attributes
      }))
    }))
  }))
})

/** A span with the host that sent it. */
export type ReceivedSpan = (typeof Request.Type)["resourceSpans"][number]["scopeSpans"][number]["spans"][number] & {
  readonly host: string | undefined
}

/** Listens until the scope closes. `spans` and `authorizations` grow with each request. */
export const startReceiver = Effect.gen(function*() {
  const spans: Array<ReceivedSpan> = []
  const authorizations: Array<string | undefined> = []
  const server = createServer((request, response) => {
    let text = ""
    request.setEncoding("utf8").on("data", (part: string) => (text += part)).on("end", () => {
      if (request.method !== "POST" || request.url !== "/v1/traces") return response.writeHead(404).end()
      authorizations.push(request.headers.authorization)
      for (
        const { resource, scopeSpans } of Schema.decodeUnknownSync(Schema.fromJsonString(Request))(text).resourceSpans
      ) {
        const host = resource.attributes.find(({ key }) => key === "host.name")?.value.stringValue
        spans.push(...scopeSpans.flatMap((scope) => scope.spans.map((span) => ({ ...span, host }))))
      }
      return response.writeHead(200, { "content-type": "application/json" }).end("{}")
    })
  })
  yield* Effect.acquireRelease(
    Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void))),
    () => Effect.callback<void>((resume) => void server.close(() => resume(Effect.void)).closeAllConnections())
  )
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, spans, authorizations }
})
