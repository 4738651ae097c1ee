/**
 * A provider behind a URL.
 */
import { Context, Effect } from "effect"
import { http, HttpRequestError, RpcRequestError, TimeoutError } from "viem"
import { excerpt } from "../../../platform/errors/Excerpt.ts"
import { withoutKeysOf } from "../../../platform/errors/MaskedUrl.ts"
import { Pacer } from "./Pacer.ts"
import { type Provider, ProviderError } from "./Provider.ts"

/** An error and its causes, outermost first. */
export const causesOf = (error: unknown): ReadonlyArray<Error> => {
  return error instanceof Error ? [error, ...causesOf(error.cause)] : []
}

const fromRpcError = ({ code, data, details, status, url }: RpcRequestError): ProviderError =>
  new ProviderError({
    reason: excerpt(withoutKeysOf(url, String(details))),
    status,
    code: Number.isFinite(code) ? code : undefined,
    data
  })

const fromHttpError = ({ cause, status }: HttpRequestError): ProviderError => {
  // The body is left out, because it may repeat the URL with the API key.
  if (status !== undefined) return new ProviderError({ reason: `HTTP status ${status}`, status })
  if (cause instanceof SyntaxError) {
    return new ProviderError({ reason: "it answers with a web page or other text, not with JSON-RPC" })
  }
  const codes = causesOf(cause).map((each) => "code" in each ? each.code : undefined)
  const code = codes.find((each) => typeof each === "string")
  return new ProviderError({ reason: code === undefined ? "it cannot be reached" : `it cannot be reached (${code})` })
}

/** Describes what viem's HTTP transport throws. */
export const providerErrorOf = (error: unknown): ProviderError => {
  for (const cause of causesOf(error)) {
    if (cause instanceof RpcRequestError) return fromRpcError(cause)
    if (cause instanceof HttpRequestError) return fromHttpError(cause)
    if (cause instanceof TimeoutError) return new ProviderError({ reason: "the request timed out" })
    if (cause.name === "ResponseBodyTooLargeError") return new ProviderError({ reason: "its answer is too large" })
  }
  return new ProviderError({ reason: "its answer is invalid" })
}

/** By URL. A plan's limit covers all connections of a process: those of its roles, its checks and its commands. */
const pacers = new Map<string, Pacer>()

/** @param onResponse sees each HTTP response before its body is read */
export const httpProvider = (url: string, onResponse?: (response: Response) => void): Provider => {
  const { request } = http(url, { retryCount: 0, timeout: 0, onFetchResponse: onResponse })({})
  if (!pacers.has(url)) pacers.set(url, new Pacer())
  return {
    name: new URL(url).host,
    pacer: pacers.get(url)!,
    request: (body) => Effect.tryPromise({ try: (signal) => request(body, { signal }), catch: providerErrorOf })
  }
}

/** Makes the provider of a URL. Tests and benches replace it, to run without a network. */
export const ProviderOf = Context.Reference<(url: string) => Provider>("lignum/ProviderOf", {
  defaultValue: () => (url) => httpProvider(url)
})
