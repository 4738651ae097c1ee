/**
 * Lists the TCP ports that a confined program may use. Only the operator's settings open one, because a remote signer
 * signs for anyone who reaches it. Landlock cannot tell hosts apart, so a port is open on all of them.
 *
 * Example: `SP1_NETWORK_URL=https://rpc.example` opens 443, and `HTTPS_PROXY=proxy:3128` opens 3128.
 */
import { Schema } from "effect"
import type { Variables } from "./Environment.ts"

export const ProgramPort = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 65_535 }))

const usualPorts: Readonly<Record<string, number>> = { "http:": 80, "ws:": 80, "https:": 443, "wss:": 443 }

/** Returns the port of a URL, or undefined for other text. */
export const portOf = (text: string): number | undefined => {
  const url = URL.parse(text)
  if (!url?.hostname) return undefined
  return url.port === "" ? usualPorts[url.protocol] : Number(url.port)
}

/** Returns the name of a variable that gives the program a proxy, if there is one. */
export const findProxy = (variables: Variables): string | undefined =>
  Object.keys(variables).find((name) => isProxy(name) && variables[name] !== "")

const isProxy = (name: string): boolean => /^(HTTPS?|ALL)_PROXY$/i.test(name)

/** Lists the allowed ports, and those of the URLs in the variables that the program gets. */
export const listPorts = (variables: Variables, allowed: ReadonlyArray<number>): ReadonlyArray<number> => {
  // A proxy is often written without its scheme.
  const urls = Object.entries(variables).map(([name, value]) =>
    isProxy(name) && !value.includes("://") ? `http://${value}` : value
  )
  return [...new Set([...allowed, ...urls.flatMap((url) => portOf(url) ?? [])])]
}
