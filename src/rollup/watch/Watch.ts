/**
 * Watches a rollup as a whole, from its `join.json` and L1.
 */
import type { NodeServices } from "@effect/platform-node/NodeServices"
import { Effect, Layer, Option, type Scope, Stream } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import type { JoinFile } from "../../chains/JoinFile.ts"
import type { L1 } from "../../chains/l1/L1.ts"
import { RollupView } from "../../chains/l1/RollupView.ts"
import type { Address } from "../../domain/Hash.ts"
import type { RouteServices } from "../../platform/net/HttpListener.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"

export interface WatchOptions {
  readonly program: "watch" | "post" | "validator"
  readonly join: JoinFile
  /** L1's providers, with commas between them. */
  readonly url: string
  /** The account that pays for the rollup. */
  readonly account?: Address | undefined
}

export interface Watch {
  readonly routes: Layer.Layer<never, never, RouteServices>
}

/** Watches until the scope closes. Does not wait for L1. */
export const startWatch = Effect.fnUntraced(function*(
  { program }: WatchOptions
): Effect.fn.Return<Watch, never, RollupView | L1 | Alarms | Scope.Scope | NodeServices> {
  const reading = yield* Effect.forkScoped((yield* RollupView).present)
  const alarms = Effect.map(
    Stream.runHead((yield* Alarms).changes),
    (on) => Option.getOrThrow(on).map(({ cause, cure, message, severity, since }) => ({ code: cause._tag, severity, message, cure, since }))
  )
  const ready = Effect.map(alarms, (on) => {
    const reasons = on.filter(({ severity }) => severity !== "warning").map(({ message }) => message)
    if (reading.pollUnsafe() === undefined) reasons.push("L1 has not been read yet")
    return HttpServerResponse.text(`${reasons.join("\n") || "ready"}\n`, { status: reasons.length === 0 ? 200 : 503 })
  })
  return {
    routes: Layer.mergeAll(
      HttpRouter.add("GET", "/status", Effect.map(alarms, (on) => HttpServerResponse.jsonUnsafe({ program, alarms: on }))),
      HttpRouter.add("GET", "/livez", HttpServerResponse.text("alive\n")),
      HttpRouter.add("GET", "/readyz", ready)
    )
  }
})
