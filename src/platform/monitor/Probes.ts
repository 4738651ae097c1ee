/**
 * Answers the probes of service managers and load balancers: `/livez` and `/readyz`.
 */
import { Effect, identity, Layer } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { Launcher } from "../process/Launcher.ts"
import { type Health, withOthers } from "./Health.ts"
import { plainText } from "../errors/PlainText.ts"

/** Answers `/readyz`: 200 once the program has started and has no blocking alarm, else 503 with the reasons. */
const ready = Effect.fnUntraced(function*({ alarms, starting }: Health, redact: (text: string) => string) {
  const { accept = "" } = (yield* HttpServerRequest.HttpServerRequest).headers
  const reasons = [
    ...(starting !== undefined ? [{ code: "NotReady", message: starting, cure: "Ask again in a few seconds." }] : []),
    ...alarms.flatMap(({ code, cure, message, severity }) => severity === "warning" ? [] : [{ code, message, cure }])
  ].map(({ code, cure, message }) => ({ code, message: redact(message), cure: redact(cure) }))
  const status = reasons.length === 0 ? 200 : 503
  return accept.includes("json")
    ? HttpServerResponse.jsonUnsafe({ ready: status === 200, reasons }, { status })
    : HttpServerResponse.text(
      status === 200 ? "ready\n" : reasons.map(({ message }) => `${plainText(message)}\n`).join(""),
      { status }
    )
})

/**
 * The routes of both probes. Under `lignum up`, the launcher gets this health, and `/readyz` adds that of the others.
 *
 * @param redact removes from a reason what strangers must not read
 */
export const probes = (health: Effect.Effect<Health>, redact: (text: string) => string = identity) =>
  Layer.unwrap(Launcher.useSync((launcher) => {
    if (launcher !== undefined) launcher.own = health
    const ofMachine = Effect.map(health, (own) => launcher === undefined ? own : withOthers(own, launcher.others))
    return Layer.merge(
      HttpRouter.add("GET", "/livez", Effect.succeed(HttpServerResponse.text("alive\n"))),
      HttpRouter.add("GET", "/readyz", Effect.flatMap(ofMachine, (now) => ready(now, redact)))
    )
  }))
