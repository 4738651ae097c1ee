// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { ConfigProvider, Context, Effect, Record } from "effect"
import { zeroAddress } from "../../../src/domain/Hash.ts"
import { exportTraces } from "../../../src/platform/telemetry/TraceExport.ts"
import { SpanSink } from "../../../src/platform/telemetry/Traces.ts"
import { startReceiver } from "./receiver.ts"

const span = { block: `0x${"ab".repeat(32)}`, stage: "seen", start: 1, end: 2, facts: {} } as const
const general = "Authorization=Basic%20YWI6Yw=="
const forTraces = "Authorization=Bearer%20abc"

describe("OpenTelemetry's variables", () => {
  // Each request that the receiver gets is listed with its authorization.
  it.live.each(
    [
      [{}, [undefined]],
      [{ EXPORTER_OTLP_HEADERS: general }, ["Basic YWI6Yw=="]],
      [{ EXPORTER_OTLP_HEADERS: general, EXPORTER_OTLP_TRACES_HEADERS: forTraces }, ["Bearer abc"]],
      [{ EXPORTER_OTLP_HEADERS: general, EXPORTER_OTLP_TRACES_HEADERS: "" }, ["Basic YWI6Yw=="]],
      [{ EXPORTER_OTLP_TRACES_ENDPOINT: "" }, [undefined]],
      [{ SDK_DISABLED: "True" }, []],
      [{ SDK_DISABLED: "1" }, []],
      [{ SDK_DISABLED: "False" }, [undefined]],
      [{ SDK_DISABLED: "maybe" }, [undefined]],
      [{ TRACES_EXPORTER: "None" }, []],
      [{ TRACES_EXPORTER: "otlp" }, [undefined]]
    ] as const
  )("%j", ([variables, expected]) =>
    Effect.gen(function*() {
      const { authorizations, url } = yield* startReceiver
      const given: Record<string, string> = { EXPORTER_OTLP_ENDPOINT: url, ...variables }
      const env = Record.mapKeys(given, (name) => `OTEL_${name}`)
      yield* exportTraces({ url: undefined, operator: zeroAddress, host: "one" }).pipe(
        Effect.map((context) => Context.get(context, SpanSink)?.(span)),
        Effect.scoped,
        Effect.provide(ConfigProvider.layer(ConfigProvider.fromEnv({ env })))
      )
      assert.deepStrictEqual<unknown>(authorizations, expected)
    }))
})
