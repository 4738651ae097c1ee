/**
 * The client for HTTP servers whose address may contain a password.
 */
import { Layer } from "effect"
import { FetchHttpClient } from "effect/http"
import { fetchNearby } from "./OwnMachine.ts"

/** Sends a password as a header. `fetch` takes no address with a password, and its error would show it. */
const fetchWithPassword: typeof fetch = (address, init) => {
  const url = new URL(address instanceof Request ? address.url : address)
  const { password, username } = url
  if (username + password === "") return fetchNearby(url, init)
  Object.assign(url, { username: "", password: "" })
  const headers = new Headers(init?.headers)
  headers.set("authorization", `Basic ${Buffer.from(`${decodeURIComponent(username)}:${decodeURIComponent(password)}`).toString("base64")}`)
  return fetchNearby(url, { ...init, headers })
}

export const layer = Layer.provide(FetchHttpClient.layer, Layer.succeed(FetchHttpClient.Fetch, fetchWithPassword))
