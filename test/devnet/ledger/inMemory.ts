/** A ledger's HTTP server without a network: its routes answer the client in the same process, also in virtual time. */
import { Deferred, Effect, Stream } from "effect"
import {
  HttpClient,
  HttpClientError,
  HttpClientRequest,
  HttpRouter,
  HttpServerRequest,
  HttpServerResponse
} from "effect/http"
import { ledgerRoutes } from "../../../src/rollup/ledger/LedgerServer.ts"

/** Serves the `LedgerSource` on a connection that can be lost. `change` may replace what the server answers. */
export const inMemory = Effect.fnUntraced(function*(
  change: (path: string, answer: HttpServerResponse.HttpServerResponse) => HttpServerResponse.HttpServerResponse = (
    _,
    answer
  ) => answer
) {
  const app = yield* HttpRouter.toHttpEffect(ledgerRoutes)
  /** Fails when the connection is lost. Undefined while there is none. */
  let line: Deferred.Deferred<never, HttpClientError.HttpClientError> | undefined = Deferred.makeUnsafe()
  const lost = new HttpClientError.HttpClientError({
    reason: new HttpClientError.TransportError({
      request: HttpClientRequest.get("/"),
      cause: new Error("the line is cut")
    })
  })

  /** Answers a request. The URL begins with the path. */
  const answer = (url: string) =>
    Effect.scoped(app).pipe(
      Effect.provideService(
        HttpServerRequest.HttpServerRequest,
        HttpServerRequest.fromClientRequest(HttpClientRequest.get("/")).modify({ url })
      )
    )

  const client = HttpClient.make((request, { pathname, search }) =>
    Effect.suspend(() => {
      if (line === undefined) return Effect.fail(lost)
      const broken = Deferred.await(line)
      return answer(`${pathname}${search}`).pipe(
        Effect.orDie,
        Effect.raceFirst(broken),
        Effect.map((given) => {
          const changed = change(pathname, given)
          const { body, headers, status } = changed
          const whole = body._tag === "Stream"
            ? HttpServerResponse.stream(Stream.interruptWhen(body.stream, broken), { status, headers })
            : changed
          return HttpServerResponse.toClientResponse(whole, { request })
        })
      )
    })
  )

  return {
    answer,
    client,
    cut: Effect.suspend(() => {
      const before = line
      line = undefined
      return before === undefined ? Effect.void : Deferred.fail(before, lost)
    }),
    mend: Effect.sync(() => {
      line ??= Deferred.makeUnsafe()
    })
  }
})
