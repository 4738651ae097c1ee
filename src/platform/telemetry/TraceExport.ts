/**
 * Exports the traces of blocks by OTLP over HTTP.
 *
 * An operator's hosts share the parent of their spans: the span of the stage "seen", whose id follows from the block
 * and the operator. Spans wait in memory for a few seconds at most. If the receiver does not accept them, they are
 * lost, and no role waits.
 */
import { Config, Context, Effect, Layer, Option, Schema } from "effect"
import { HttpClient } from "effect/http"
import { OtlpExporter, OtlpResource, OtlpSerialization } from "effect/observability"
import { createHash } from "node:crypto"
import type { Address } from "../../domain/Hash.ts"
import { ConfigurationUnusable } from "../config/ConfigurationFile.ts"
import * as PasswordClient from "../net/PasswordClient.ts"
import { type Span, SpanSink } from "./Traces.ts"

/** OTLP's number for a span within a process. */
const internalKind = 1

/** Derives a deterministic span id: the first 16 hexadecimal digits of the parts' SHA-256. */
const idOf = (...parts: ReadonlyArray<string | number>): string =>
  createHash("sha256").update(parts.join(" ")).digest("hex").slice(0, 16)

/** Converts milliseconds into a decimal string of nanoseconds, as OTLP needs, rounded to microseconds. */
const nanos = (milliseconds: number): string => `${BigInt(Math.round(milliseconds * 1_000)) * 1_000n}`

/** A span as OTLP writes it. */
const encode = (operator: Address, host: string) => ({ block, end, facts, stage, start }: Span) => {
  const root = idOf(block, operator)
  return {
    traceId: block.slice(-32),
    spanId: stage === "seen" ? root : idOf(block, operator, host, stage, start, ...Object.values(facts)),
    parentSpanId: stage === "seen" ? undefined : root,
    name: stage,
    kind: internalKind,
    startTimeUnixNano: nanos(start),
    endTimeUnixNano: nanos(end),
    attributes: OtlpResource.entriesToAttributes(Object.entries({ "lignum.block": block, ...facts })),
    droppedAttributesCount: 0,
    events: [],
    droppedEventsCount: 0,
    status: { code: 0 as const },
    links: [],
    droppedLinksCount: 0
  }
}

/**
 * Whether the variable `name` matches `words`, ignoring case. An unknown value is false, because it must not stop a
 * program.
 */
const variableMatches = (name: string, words: RegExp): Config.Config<boolean> =>
  Config.map(Config.withDefault(Config.String(name), ""), (word) => words.test(word.trim().toLowerCase()))

/** Reads optional HTTP headers from an environment variable of URI-encoded `name=value` pairs. */
const headersIn = (name: string): Config.Config<Option.Option<Readonly<Record<string, string>>>> =>
  Config.option(Config.Record(Schema.String, Schema.StringFromUriComponent, name, { trim: true }))

/** The standard variables of OpenTelemetry. Those for traces take precedence over those for all signals. */
const environment = Config.all({
  disabled: variableMatches("OTEL_SDK_DISABLED", /^(true|yes|y|on|1)$/),
  exportsNone: variableMatches("OTEL_TRACES_EXPORTER", /^none$/),
  base: Config.option(Config.String("OTEL_EXPORTER_OTLP_ENDPOINT")),
  traces: Config.option(Config.String("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT")),
  headers: Config.all([headersIn("OTEL_EXPORTER_OTLP_TRACES_HEADERS"), headersIn("OTEL_EXPORTER_OTLP_HEADERS")]),
  serviceName: Config.withDefault(Config.String("OTEL_SERVICE_NAME"), "lignum")
})

/** Appends `/v1/traces` to an OTLP receiver's base URL. */
const tracesBelow = (url: string) => `${url.replace(/\/+$/, "")}/v1/traces`

/** An HTTP client with a timeout of ten seconds, so that spans do not pile up. */
const clientWithTimeout = Layer.effect(
  HttpClient.HttpClient,
  Effect.map(
    HttpClient.HttpClient,
    HttpClient.transformResponse(
      Effect.timeoutOrElse({
        duration: "10 seconds",
        orElse: () => Effect.die("the receiver of traces does not answer")
      })
    )
  )
)

export interface TraceOptions {
  /**
   * Where to send traces: the receiver's address, without `/v1/traces`. Default: as OpenTelemetry's variables say, or
   * nowhere.
   */
  readonly url: string | undefined
  /** The operator's account. */
  readonly operator: Address
  readonly host: string
}

/** Starts to export, if it is configured. The spans that are left are sent when the scope closes. */
export const exportTraces = Effect.fnUntraced(
  function*({ host, operator, url }: TraceOptions) {
    const { base, disabled, exportsNone, headers, serviceName, traces } = yield* Effect.mapError(
      environment,
      ({ message }) => new ConfigurationUnusable({ path: "of OpenTelemetry's variables", reason: message })
    )
    const configured = url === undefined
      ? Option.orElse(traces, () => Option.map(base, tracesBelow))
      : Option.some(tracesBelow(url))
    if (disabled || exportsNone || Option.isNone(configured)) return Context.make(SpanSink, undefined)
    const resource = yield* OtlpResource.fromConfig({
      serviceName,
      attributes: { "host.name": host, "lignum.operator": operator }
    })
    const { traces: bodyOf } = yield* OtlpSerialization.OtlpSerialization
    const { push } = yield* OtlpExporter.make({
      label: "lignum",
      url: configured.value,
      headers: Option.getOrUndefined(Option.firstSomeOf(headers)),
      exportInterval: "5 seconds",
      maxBatchSize: 1_000,
      shutdownTimeout: "3 seconds",
      body: (spans) => [
        bodyOf({ resourceSpans: [{ resource, scopeSpans: [{ scope: { name: "lignum" }, spans }] }] }),
        Effect.void
      ]
    })
    const encoded = encode(operator, host)
    return Context.make(SpanSink, (span: Span) => push(encoded(span)))
  },
  Effect.provide(Layer.mergeAll(
    OtlpSerialization.layerJson,
    OtlpExporter.layerFlusher,
    Layer.provide(clientWithTimeout, PasswordClient.layer)
  ))
)
