/**
 * Writes a program's state, and what the process has measured, in Prometheus' text format.
 */
import { Clock, Context, Effect, Metric } from "effect"
import { PrometheusMetrics } from "effect/observability"
import { conditionCodes, severitiesOf } from "../../domain/Condition.ts"
import { measures } from "../telemetry/Measures.ts"
import type { ShownAlarm } from "./Health.ts"

type Value = number | bigint
export type Labels = Readonly<Record<string, string>>

/** A Prometheus metric family whose values are read from a program's state. */
export interface Family<State> {
  readonly type: "gauge" | "counter"
  readonly help: string
  /**
   * Returns a value, or one for each set of labels. Returns nothing while the state does not tell it. `now` is in
   * milliseconds.
   */
  readonly read: (state: State, now: number) => Value | ReadonlyArray<readonly [Labels, Value]> | null | undefined
}

/** Defines a Prometheus gauge whose value `read` takes from the program's state. */
export const gauge = <State>(help: string, read: Family<State>["read"]): Family<State> => ({
  type: "gauge",
  help,
  read
})
/** Defines a Prometheus counter whose value `read` takes from the program's state. */
export const counter = <State>(help: string, read: Family<State>["read"]): Family<State> => ({
  type: "counter",
  help,
  read
})

/** Metric families, by name. */
export type Families<State> = Readonly<Record<string, Family<State>>>

/** Makes the gauge that has one series for each alarm code and severity: 1 while that alarm is on, else 0. */
export const conditionFamily = <State>(alarmsOf: (state: State) => ReadonlyArray<ShownAlarm>): Family<State> =>
  gauge("Whether a condition that needs the operator is on, by `code` and `severity`.", (state) => {
    const on = new Set(alarmsOf(state).map(({ code, severity }) => `${code} ${severity}`))
    const series = conditionCodes.flatMap((code) => severitiesOf(code).map((severity) => ({ code, severity })))
    return series.map((labels) => [labels, Number(on.has(`${labels.code} ${labels.severity}`))])
  })

export const processFamilies: Families<unknown> = {
  process_start_time_seconds: gauge(
    "Start of this process, in seconds since 1970.",
    () => performance.timeOrigin / 1_000
  ),
  process_cpu_seconds_total: counter("CPU time of this process.", () => {
    const { system, user } = process.cpuUsage()
    return (system + user) / 1e6
  }),
  process_resident_memory_bytes: gauge("Memory of this process.", () => process.memoryUsage.rss())
}

const measuredNames = new Set(Object.values(measures).map(({ id }) => id))

/** The metrics as text, for the content type {@link metricsType}. */
export const formatMetrics = <State>(families: Families<State>, state: State): Effect.Effect<string> =>
  Effect.gen(function*() {
    const measured = yield* Metric.MetricRegistry
    const now = yield* Clock.currentTimeMillis
    // Values of the state get a registry of their own, so that no series outlives its subject.
    const registry: Metric.MetricRegistry = new Map([...measured].filter(([, { id }]) => measuredNames.has(id)))
    const page = Context.make(Metric.MetricRegistry, registry)
    for (const [name, { help, read, type }] of Object.entries(families)) {
      const found = read(state, now) ?? []
      for (const [attributes, value] of typeof found === "object" ? found : [[{}, found] as const]) {
        Metric[type](name, { description: help, attributes }).updateUnsafe(Number(value), page)
      }
    }
    return PrometheusMetrics.formatUnsafe(page)
  })

export const metricsType = "text/plain; version=0.0.4; charset=utf-8"
