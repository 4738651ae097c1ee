/** HTTP without sockets. The validators' real routes answer the real clients, byte for byte. */
import { Context, Deferred, Effect, Exit, Fiber, Random, Stream } from "effect"
import { HttpClient, HttpClientError, HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { spoilAnswer } from "./FaultyServer.ts"

export class Network {
  readonly #servers = new Map()
  readonly #isCut: (host: string) => boolean
  readonly #faultOf: (host: string) => string | undefined
  /** Hears each signature that leaves a validator, with the validator's name. */
  onSigned = (_host: string, _signed: unknown): Effect.Effect<void> => Effect.void

  /** For some hosts, what hears each offer that they get, with the validator's name. */
  readonly onOffer = new Map<string, (validator: string, offer: unknown) => void>()

  constructor(isCut: (host: string) => boolean, faultOf: (host: string) => string | undefined = () => undefined) {
    this.#isCut = isCut
    this.#faultOf = faultOf
  }

  /** Serves routes in the caller's context until the scope closes, which also ends all requests. */
  readonly listen = Effect.fnUntraced(function*(this: Network, host: string, routes) {
    const app = Effect.scoped(yield* HttpRouter.toHttpEffect(routes))
    const context = yield* Effect.context()
    const scope = yield* Effect.scope
    const closed = yield* Deferred.make<void>()
    const answer = (request) =>
      Effect.updateContext(app, () => Context.add(context, HttpServerRequest.HttpServerRequest, request)).pipe(
        Effect.forkIn(scope),
        Effect.flatMap(Fiber.await)
      )
    this.#servers.set(host, { answer, closed })
    yield* Effect.addFinalizer(() =>
      Effect.andThen(Effect.sync(() => this.#servers.delete(host)), Deferred.succeed(closed, undefined))
    )
  })

  readonly clientOf = (caller: string) =>
    HttpClient.make((request, { host, pathname, search }) =>
      Effect.gen({ self: this }, function*() {
        const fail = (code) =>
          new HttpClientError.HttpClientError({
            reason: new HttpClientError.TransportError({ request, cause: new Error(code) })
          })
        const passLine = Effect.suspend(() => this.#isCut(host) ? Effect.never : Effect.void)
        yield* Effect.delay(passLine, yield* Random.nextIntBetween(5, 80))
        const server = this.#servers.get(host)
        if (server === undefined) return yield* fail("ECONNREFUSED")
        const answered = yield* server.answer(
          HttpServerRequest.fromClientRequest(request).modify({ url: pathname + search })
        )
        if (Exit.isFailure(answered))
          return yield* Exit.hasInterrupts(answered) ? fail("ECONNRESET") : Effect.orDie(answered)
        const { body, status } = answered.value
        const json = () => JSON.parse(Buffer.from(body.body).toString())
        if (pathname === "/signature" && status === 200) yield* this.onSigned(host, json())
        if (pathname === "/offer" && status === 200) this.onOffer.get(caller)?.(host, json())
        const response = body._tag !== "Stream" ? answered.value : HttpServerResponse.stream(
          body.stream.pipe(Stream.tap(() => passLine), Stream.interruptWhen(Deferred.await(server.closed))),
          { status }
        )
        return HttpServerResponse.toClientResponse(yield* spoilAnswer(this.#faultOf(host), pathname, response), {
          request
        })
      })
    )
}
