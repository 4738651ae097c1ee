/**
 * Sends requests to the L2 node: those of clients, and lignum's own checks of the node's chain.
 *
 * The node still decides whom it serves. It gets a client's own password, origin and content type. The password of
 * `--source` goes only with lignum's checks. Every request goes to the one configured URL, whatever path the client has
 * requested.
 */
import { Effect, Schema } from "effect"
import type { IncomingHttpHeaders, ServerResponse } from "node:http"
import { type Dispatcher, EnvHttpProxyAgent, Pool } from "undici"
import { innermostReason } from "../../platform/errors/InnermostReason.ts"
import { proxyEnv } from "../../platform/net/GzipFetch.ts"
import { isOwnHost } from "../../platform/net/OwnMachine.ts"
import { passwordInHeader } from "../../platform/net/PasswordClient.ts"
import { type Call, faultOfCall, resultOf } from "../sources/JsonRpc.ts"
import { NodeAnswer } from "./NodeAnswer.ts"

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

/** The maximum size of the answer to a check, which asks only for a block without its transactions' bodies. */
const maxCheckBytes = 2 ** 26

export class NodeRelay {
  readonly #url: URL
  readonly #ownHeaders: IncomingHttpHeaders
  readonly #dispatcher: Dispatcher

  constructor(url: URL) {
    const [, init] = passwordInHeader(url, { headers: { "content-type": "application/json" } })
    this.#url = url
    this.#ownHeaders = Object.fromEntries(new Headers(init?.headers))
    this.#dispatcher = proxyEnv === undefined || isOwnHost(url.hostname)
      ? new Pool(url.origin)
      : new EnvHttpProxyAgent()
  }

  /**
   * Sends a body with the client's method and headers, and resolves when the node's answer begins. If the client hangs
   * up, the request to the node is cancelled.
   *
   * @param mayCompress whether the node may compress its answer, if the client accepts that
   */
  send(response: ServerResponse, body: Buffer | string, mayCompress: boolean): Promise<NodeAnswer> {
    const { headers: given, method } = response.req
    const headers: IncomingHttpHeaders = {}
    for (const name of requestHeaders) if (name in given) headers[name] = given[name]
    if (mayCompress && "accept-encoding" in given) headers["accept-encoding"] = given["accept-encoding"]

    const answer = this.#dispatch(method!, headers, body)
    if (response.closed) answer.cancel()
    response.on("close", () => answer.cancel())
    return answer.started
  }

  /** Makes one of lignum's own calls. It is not repeated, because clients wait for it, and can repeat theirs. */
  readonly call: Call = (result, method, params) =>
    Effect.callback<readonly [number, Buffer], { readonly reason: string }>((resume) => {
      const answer = this.#dispatch("POST", this.#ownHeaders, JSON.stringify({ jsonrpc: "2.0", id: 1, method, params }))
      answer.started.then(() => answer.read(maxCheckBytes)).then(
        (body) => resume(Effect.succeed([answer.status, body])),
        (error) => resume(Effect.fail({ reason: innermostReason(error) }))
      )
      return Effect.sync(() => answer.cancel())
    }).pipe(
      Effect.flatMap(([status, body]) => resultOf(status, body)),
      Effect.flatMap((json) => Schema.decodeUnknownEffect(result)(json)),
      Effect.mapError((error) => faultOfCall(this.#url.href, method, "reason" in error ? error.reason : error.message))
    )

  /** Starts an HTTP request to the L2 node's URL, and returns the handler that receives its answer. */
  #dispatch(method: string, headers: IncomingHttpHeaders, body: Buffer | string): NodeAnswer {
    const { origin, pathname, search } = this.#url
    const answer = new NodeAnswer()
    this.#dispatcher.dispatch({ origin, path: pathname + search, method, headers, body }, answer)
    return answer
  }

  close(): Promise<void> {
    return this.#dispatcher.destroy()
  }
}
