/**
 * A `fetch` that decodes only gzip. Node's own decodes any encoding, also Brotli, whose decoder lets that
 * server run code in an unpatched Node (CVE-2026-111497).
 */
import { once } from "node:events"
import * as Http from "node:http"
import * as Https from "node:https"
import { pipeline, Readable } from "node:stream"
import { createGunzip } from "node:zlib"
import { limitAgeIn } from "./ConnectionAge.ts"

/**
 * The proxy settings. Node gives them only to its global agent, if `NODE_USE_ENV_PROXY` or `--use-env-proxy` is set.
 */
export const { proxyEnv } = (Http.globalAgent as { readonly options?: Http.AgentOptions }).options ?? {}

/** The agents' options. An idle connection is closed after 4 seconds, before a typical server would close it. */
const kept = { proxyEnv, keepAlive: true, timeout: 4_000 }
const agents = { http: new Http.Agent(kept), https: new Https.Agent(kept) }
Object.values(agents).forEach(limitAgeIn)

const statusesWithoutBody: ReadonlyArray<number> = [204, 205, 304]
const maxRedirects = 5

/** Returns a response's body as a web stream, decompressed if it is gzip. Null for the statuses 204, 205 and 304. */
const bodyOf = (answer: Http.IncomingMessage): ReadableStream | null => {
  if (statusesWithoutBody.includes(answer.statusCode!)) {
    answer.resume()
    return null
  }
  const isGzip = /^(x-)?gzip$/i.test(answer.headers["content-encoding"] ?? "")
  return Readable.toWeb(isGzip ? pipeline(answer, createGunzip(), () => {}) : answer) as ReadableStream
}

/** Whether a redirect is followed. Those that would turn a request with a body into one without are not. */
const isFollowed = (status: number, method: string): boolean =>
  [307, 308].includes(status) || (method === "GET" && [301, 302, 303].includes(status))

/**
 * Reads a request body into a buffer, so that a redirect can resend it. A string stays as it is, and no body is
 * undefined.
 */
const bytesOf = async (body: RequestInit["body"]): Promise<string | Buffer | undefined> =>
  typeof body === "string" || body == null ? body ?? undefined : Buffer.from(await new Response(body).arrayBuffer())

/**
 * Sends an HTTP request as `fetch` does, but decodes only gzip. Follows up to five redirects, and drops `authorization`
 * when the origin changes.
 *
 * @param isDirect whether plain HTTP bypasses the proxy
 */
export const gzipFetch = async (address: URL | string, init: RequestInit = {}, isDirect = false): Promise<Response> => {
  const { method = "GET", signal } = init
  const body = await bytesOf(init.body)
  const given = Object.fromEntries(new Headers(init.headers))
  const headers: Record<string, string> = {
    "accept": "*/*",
    "accept-encoding": "gzip",
    "user-agent": "lignum",
    ...given
  }
  let url = new URL(address)
  for (let redirects = 0;; redirects++) {
    const isSecure = url.protocol === "https:"
    const { request } = isSecure ? Https : Http
    const agent = isSecure ? agents.https : isDirect ? new Http.Agent() : agents.http
    // An error after the headers reaches the caller through the answer's body.
    const sent = request(url, { method, headers, agent, signal: signal ?? undefined }).on("error", () => {}).end(body)
    const [answer] = await once(sent, "response") as [Http.IncomingMessage]
    sent.on("error", (error) => answer.destroy(error))
    const { location } = answer.headers
    const status = answer.statusCode!
    if (location === undefined || !isFollowed(status, method) || redirects === maxRedirects) {
      return new Response(bodyOf(answer), { status, headers: answer.headers as Record<string, string> })
    }
    answer.destroy()
    const next = new URL(location, url)
    if (next.origin !== url.origin) delete headers["authorization"]
    url = next
  }
}
