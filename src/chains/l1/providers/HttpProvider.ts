/**
 * Implements a `Provider` over HTTP.
 */
import { Context, Effect } from "effect"
import { HttpRequestError, RpcRequestError, TimeoutError } from "viem"
import { excerpt } from "../../../platform/errors/Excerpt.ts"
import { withoutKeysOf } from "../../../platform/errors/MaskedUrl.ts"
import { AdaptiveRateLimiter } from "./AdaptiveRateLimiter.ts"
import { type Provider, ProviderError } from "./Provider.ts"
import { notRpc, postRpc, unreachable } from "./RpcPost.ts"

/** An error and its causes, outermost first. */
export const causesOf = (error: unknown): ReadonlyArray<Error> => {
  return error instanceof Error ? [error, ...causesOf(error.cause)] : []
}

/**
 * Converts viem's JSON-RPC error to a `ProviderError` with its code and data, and a shortened text without API keys.
 */
const fromRpcError = ({ code, data, details, status, url }: RpcRequestError): ProviderError =>
  new ProviderError({
    reason: excerpt(withoutKeysOf(url, String(details))),
    status,
    code: Number.isFinite(code) ? code : undefined,
    data
  })

/**
 * Converts viem's HTTP error to a `ProviderError`: an HTTP status, an answer that is not JSON, or an unreachable
 * server.
 */
const fromHttpError = ({ cause, status }: HttpRequestError): ProviderError => {
  // The body is left out, because it may repeat the URL with the API key.
  if (status !== undefined) return new ProviderError({ reason: `HTTP status ${status}`, status })
  return cause instanceof SyntaxError ? new ProviderError({ reason: notRpc }) : unreachable(cause)
}

/** Converts an error of viem's HTTP transport to a `ProviderError`, without the API key. */
export const providerErrorOf = (error: unknown): ProviderError => {
  for (const cause of causesOf(error)) {
    if (cause instanceof RpcRequestError) return fromRpcError(cause)
    if (cause instanceof HttpRequestError) return fromHttpError(cause)
    if (cause instanceof TimeoutError) return new ProviderError({ reason: "the request timed out" })
    if (cause.name === "ResponseBodyTooLargeError") return new ProviderError({ reason: "its answer is too large" })
  }
  return new ProviderError({ reason: "its answer is invalid" })
}

/**
 * The rate limiters by URL. A plan's limit covers all connections of a process: those of its roles, its checks and its
 * commands.
 */
const pacers = new Map<string, AdaptiveRateLimiter>()

/**
 * Creates the provider for a URL.
 *
 * @param onResponse is called with each HTTP response before its body is read
 */
export const httpProvider = (url: string, onResponse?: (response: Response) => void): Provider => {
  const pacer = pacers.getOrInsertComputed(url, () => new AdaptiveRateLimiter())
  return {
    name: new URL(url).host,
    pacer,
    request: (request) =>
      Effect.tryPromise({
        try: (signal) => postRpc(url, request, { signal, onResponse }),
        catch: (error) => error as ProviderError
      })
  }
}

/** Makes the provider of a URL. Tests and benches replace it, to run without a network. */
export const ProviderOf = Context.Reference<(url: string) => Provider>("lignum/ProviderOf", {
  defaultValue: () => (url) => httpProvider(url)
})
