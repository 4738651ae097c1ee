/**
 * Sends requests to the L2 node: those of clients, and lignum's own checks of the node's chain.
 *
 * The node still decides whom it serves. It gets a client's own password, origin and content type. The password of
 * `--source` goes only with lignum's checks. Every request goes to the one configured URL, whatever path the client has
 * requested.
 */
import { Effect, Schema } from "effect"
import type { IncomingHttpHeaders, ServerResponse } from "node:http"
import type { Socket } from "node:net"
import { type Dispatcher, EnvHttpProxyAgent, Pool } from "undici"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import { proxyEnv } from "../../platform/net/GzipFetch.ts"
import { isOwnHost } from "../../platform/net/OwnMachine.ts"
import { passwordInHeader } from "../../platform/net/PasswordClient.ts"
import { type Call, faultOfCall, resultOf } from "../sources/JsonRpc.ts"
import type { Exchange } from "./Load.ts"
import { HeldAnswer, type NodeAnswer, StreamedAnswer } from "./NodeAnswer.ts"
import { sendHeadersAhead } from "./Responses.ts"

/**
 * The request headers that reach the node. Others are dropped, because a proxy before the node may trust them, as it
 * does `x-forwarded-for`.
 */
const requestHeaders = [
  "content-type",
  "accept",
  "authorization",
  "x-api-key",
  "origin",
  "access-control-request-method",
  "access-control-request-headers",
  "user-agent"
]

/** A held answer counts as slow once it has lasted for a whole interval of this length. */
const slowAnswerMillis = 500

/** The buffer that all sockets to the node read into. Its size bounds what a paused answer holds beside the budget. */
const readBuffer = Buffer.alloc(2 ** 14)

/** Gives a socket's reader a copy of the bytes that have arrived. Returns false if the socket must stop reading. */
function pushCopy(this: Socket, length: number): boolean {
  return this.push(Buffer.from(readBuffer.subarray(0, length)))
}

/** Makes a socket read little at a time, and no further ahead of a paused answer than it must. */
const connect = { highWaterMark: 0, onread: { buffer: readBuffer, callback: pushCopy } } as
  & Pool.Options["connect"]
  & object

export class NodeRelay {
  readonly #url: URL
  readonly #ownHeaders: IncomingHttpHeaders
  readonly #dispatcher: Dispatcher
  /** The answers that `fetch` waits for. They share one timer, which is cheaper than one for each call. */
  readonly #underWay = new Map<HeldAnswer, { readonly response: ServerResponse; isSlow: boolean }>()
  readonly #timer = setInterval(() => this.#sendSlowHeaders(), slowAnswerMillis).unref()

  constructor(url: URL) {
    const [, init] = passwordInHeader(url, { headers: { "content-type": "application/json" } })
    this.#url = url
    this.#ownHeaders = Object.fromEntries(new Headers(init?.headers))
    this.#dispatcher = proxyEnv === undefined || isOwnHost(url.hostname)
      ? new Pool(url.origin, { connect })
      : new EnvHttpProxyAgent({ connect })
  }

  /** Sends a body for a client, and streams the node's answer to that client. Resolves after the last byte. */
  stream(exchange: Exchange, body: Buffer | string): Promise<void> {
    return this.#sendFor(exchange, body, true, new StreamedAnswer(exchange.response))
  }

  /**
   * Sends a body for a client, and resolves to the node's whole answer. The headers of a slow answer go ahead, because
   * clients and load balancers wait less long for headers than for a body.
   *
   * @param mayCompress whether the node may compress its answer, if the client accepts that
   */
  async fetch(exchange: Exchange, body: string, mayCompress: boolean): Promise<HeldAnswer> {
    const answer = new HeldAnswer(exchange)
    this.#underWay.set(answer, { response: exchange.response, isSlow: false })
    try {
      await this.#sendFor(exchange, body, mayCompress, answer)
      return answer
    } finally {
      this.#underWay.delete(answer)
    }
  }

  /** Like `fetch`, for an answer that only the proxy reads. */
  async lookUp(exchange: Exchange, body: string): Promise<HeldAnswer> {
    const answer = new HeldAnswer(exchange)
    await this.#sendFor(exchange, body, false, answer)
    return answer
  }

  /** Makes one of lignum's own calls. It is not repeated, because clients wait for it, and can repeat theirs. */
  readonly call: Call = (result, method, params) =>
    Effect.callback<readonly [number, Buffer], { readonly reason: string }>((resume) => {
      const answer = new HeldAnswer()
      this.#dispatch("POST", this.#ownHeaders, JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }), answer).then(
        () => resume(Effect.succeed([answer.status, answer.body])),
        (error) => resume(Effect.fail({ reason: innermostReason(error) }))
      )
      return Effect.sync(() => answer.cancel())
    }).pipe(
      Effect.flatMap(([status, body]) => resultOf(status, body)),
      Effect.flatMap((json) => Schema.decodeUnknownEffect(result)(json)),
      Effect.mapError((error) => faultOfCall(this.#url.href, method, "reason" in error ? error.reason : error.message))
    )

  /** Sends a body with the client's method and headers, and cancels it if the client hangs up. */
  #sendFor(exchange: Exchange, body: Buffer | string, mayCompress: boolean, answer: NodeAnswer): Promise<void> {
    const { headers: given, method } = exchange.request
    const headers: IncomingHttpHeaders = {}
    for (const name of requestHeaders) if (name in given) headers[name] = given[name]
    if (mayCompress && "accept-encoding" in given) headers["accept-encoding"] = given["accept-encoding"]
    exchange.cancelOnClose(() => answer.cancel())
    return this.#dispatch(method!, headers, body, answer)
  }

  /** Sends an HTTP request to the L2 node's URL, and resolves when the handler has received the whole answer. */
  #dispatch(method: string, headers: IncomingHttpHeaders, body: Buffer | string, answer: NodeAnswer): Promise<void> {
    const { origin, pathname, search } = this.#url
    this.#dispatcher.dispatch({ origin, path: pathname + search, method, headers, body }, answer)
    return answer.ended
  }

  /** Sends the headers of each answer that was already under way at the timer's previous tick. */
  #sendSlowHeaders(): void {
    for (const [answer, waiting] of this.#underWay) {
      if (waiting.isSlow) sendHeadersAhead(waiting.response, answer)
      waiting.isSlow = true
    }
  }

  close(): Promise<void> {
    clearInterval(this.#timer)
    return this.#dispatcher.destroy()
  }
}
