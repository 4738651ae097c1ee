/**
 * Answers the probes of service managers and load balancers: `/livez` and `/readyz`.
 */
import { Effect, Layer } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import type { ShownAlarm } from "./Health.ts"
import { plainText } from "../errors/PlainText.ts"

/** What `/readyz` depends on. */
export interface Health {
  /** What the program still waits for. Undefined once it has started. */
  readonly starting: string | undefined
  readonly alarms: ReadonlyArray<ShownAlarm>
}

/** A program is ready once it has started, unless a blocking alarm is on. */
const ready = Effect.fnUntraced(function*({ alarms, starting }: Health) {
  const { accept = "" } = (yield* HttpServerRequest.HttpServerRequest).headers
  const reasons = [
    ...(starting !== undefined ? [{ code: "NotReady", message: starting, cure: "Ask again in a few seconds." }] : []),
    ...alarms.flatMap(({ code, cure, message, severity }) => severity === "warning" ? [] : [{ code, message, cure }])
  ]
  const status = reasons.length === 0 ? 200 : 503
  return accept.includes("json")
    ? HttpServerResponse.jsonUnsafe({ ready: status === 200, reasons }, { status })
    : HttpServerResponse.text(
      status === 200 ? "ready\n" : reasons.map(({ message }) => `${plainText(message)}\n`).join(""),
      { status }
    )
})

/** The routes of both probes. */
export const probes = (health: Effect.Effect<Health>) =>
  Layer.merge(
    HttpRouter.add("GET", "/livez", Effect.succeed(HttpServerResponse.text("alive\n"))),
    HttpRouter.add("GET", "/readyz", Effect.flatMap(health, ready))
  )
