/**
 * Serves the page with a model of a rollup behind it, as a node would.
 */
import { Effect, Exit, Layer, PubSub, Scope, Stream } from "effect"
import { HttpRouter, HttpServerResponse, HttpStaticServer } from "effect/http"
import { pageFolder } from "../../../../src/platform/monitor/PageBuild.ts"
import { nodePage } from "../../../../src/prover/api/page/NodePage.ts"
import { listenHttp } from "../../../../src/platform/net/HttpListener.ts"
import type { Change, State } from "./ModelRollup.ts"
import { heartbeatInterval } from "../../../../src/platform/net/Silence.ts"

export interface ModelServer {
  readonly url: string
  /** Sends changes to every open page. */
  readonly send: (changes: ReadonlyArray<Change>) => void
  /** Drops all connections, and answers no more. */
  readonly close: () => Promise<void>
}

const textOf = ({ data, event }: Change): string => `event: ${event}\ndata: ${JSON.stringify(data)}\n\n`
const bytes = new TextEncoder()

/** @param stateNow the state that a page gets first */
export const serveModel = async (stateNow: () => State, port = 0): Promise<ModelServer> => {
  const scope = Scope.makeUnsafe()
  const changes = Effect.runSync(PubSub.unbounded<string>())
  const events = Effect.sync(() =>
    HttpServerResponse.stream(
      Stream.concat(Stream.sync(() => textOf({ event: "state", data: stateNow() })), Stream.fromPubSub(changes)).pipe(
        Stream.merge(Stream.map(Stream.tick(heartbeatInterval), () => ":\n\n")),
        Stream.map((text) => bytes.encode(text))
      ),
      { contentType: "text/event-stream" }
    )
  )
  const page = Layer.orDie(HttpStaticServer.layer({ root: await Effect.runPromise(pageFolder(nodePage)) }))
  const routes = Layer.merge(page, HttpRouter.add("GET", "/api/v1/events", events))
  const url = await Effect.runPromise(
    Scope.provide(listenHttp(routes, { host: "127.0.0.1", port }, { connections: 64 }), scope)
  )
  return {
    url,
    send: (sent) => void PubSub.publishUnsafe(changes, sent.map(textOf).join("")),
    close: () => Effect.runPromise(Scope.close(scope, Exit.void))
  }
}
