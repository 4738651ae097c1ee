/**
 * Answers the probes of service managers and load balancers: `/livez` and `/readyz`.
 */
import { Effect, Layer } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import type { Severity } from "../../domain/Condition.ts"
import { NotReady } from "./Api.ts"

/** The answer to a request that comes before the node's roles run. */
export const starting = new NotReady({ message: "the node is starting", cure: "Ask again in a few seconds. `/readyz` says what the node waits for." })

/** What `/readyz` depends on. */
export interface Health {
  readonly isStarting: boolean
  readonly alarms: ReadonlyArray<{ readonly code: string; readonly severity: Severity; readonly message: string; readonly cure: string }>
}

/** A node is ready once it has started, unless a condition keeps it from proving or settling. */
const ready = Effect.fnUntraced(function*({ alarms, isStarting }: Health) {
  const { accept = "" } = (yield* HttpServerRequest.HttpServerRequest).headers
  const reasons = [
    ...(isStarting ? [{ code: starting._tag, message: starting.message, cure: "Ask again in a few seconds." }] : []),
    ...alarms.flatMap(({ code, cure, message, severity }) => severity === "warning" ? [] : [{ code, message, cure }])
  ]
  const status = reasons.length === 0 ? 200 : 503
  return accept.includes("json")
    ? HttpServerResponse.jsonUnsafe({ ready: status === 200, reasons }, { status })
    : HttpServerResponse.text(status === 200 ? "ready\n" : reasons.map(({ message }) => `${message}\n`).join(""), { status })
})

/** The routes of both probes. */
export const probes = (health: Effect.Effect<Health>) =>
  Layer.merge(
    HttpRouter.add("GET", "/livez", Effect.succeed(HttpServerResponse.text("alive\n"))),
    HttpRouter.add("GET", "/readyz", Effect.flatMap(health, ready))
  )
