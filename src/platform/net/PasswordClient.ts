/**
 * The client for HTTP servers whose address may contain a password.
 */
import { Layer } from "effect"
import { FetchHttpClient, type HttpClient } from "effect/http"
import { unescape } from "node:querystring"
import { fetchNearby } from "./OwnMachine.ts"
import { unlessSilent } from "./Silence.ts"

/** Moves a URL's password into a header. `fetch` takes no address with a password, and its error would show it. */
export const passwordInHeader = (address: URL, init?: RequestInit): [URL, RequestInit | undefined] => {
  const { password, username } = address
  if (username + password === "") return [address, init]
  const headers = new Headers(init?.headers)
  headers.set("authorization", `Basic ${Buffer.from(unescape(`${username}:${password}`)).toString("base64")}`)
  return [Object.assign(new URL(address), { username: "", password: "" }), { ...init, headers }]
}

/** Sends a request with `fetchNearby`, after moving the URL's credentials into a Basic `authorization` header. */
const fetchWithPassword: typeof fetch = (address, init) =>
  fetchNearby(...passwordInHeader(new URL(address instanceof Request ? address.url : address), init))

/** Builds an `HttpClient` layer that sends its requests with the given `fetch`. */
const layerOf = (send: typeof fetch): Layer.Layer<HttpClient.HttpClient> => {
  return Layer.provide(FetchHttpClient.layer, Layer.succeed(FetchHttpClient.Fetch, send))
}

export const layer = layerOf(fetchWithPassword)

/**
 * The same client, which fails after 20 seconds without a byte. It is for servers that answer at once, and whose
 * streams have a heartbeat.
 */
export const layerUnlessSilent = layerOf(unlessSilent(fetchWithPassword))
