/**
 * Refuses requests that a web page of another site makes through the operator's browser. Such requests reach even a
 * loopback port.
 */
import { isIP } from "node:net"
import { memoize } from "../../domain/Memoize.ts"

/** Headers that tell browsers to load nothing from elsewhere. */
export const securityHeaders = {
  "content-security-policy":
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; base-uri 'none'; " +
    "form-action 'none'; frame-ancestors 'none'",
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer"
}

export interface Refusal {
  readonly reason: string
  readonly cure: string
}

/** Returns the normalized host name of a `Host` header, without the port. Empty if the header is invalid. */
const parseHostname = (authority: string): string => URL.parse(`http://${authority}`)?.hostname ?? ""

/** The same with a cache, because parsing would take a twentieth of a proxied call's time. */
const hostnameOf = memoize(parseHostname, (authority) => authority, 16)

/** Whether a host name is an IP address. An IPv6 address may be in brackets. */
const isAddress = (hostname: string): boolean => isIP(hostname.replace(/^\[|\]$/g, "")) !== 0

/** Builds the refusal of a cross-origin request from a page of `site`. */
const fromPageOf = (site: string): Refusal => ({
  reason: `it comes from a page of ${site}`,
  cure: "Open the page by the address that its log shows. A proxy must pass on the browser's `Host` header."
})

/**
 * Says why a request is refused. Undefined if it is not.
 *
 * @param hostNames the names of the program beside `localhost`
 * @param nameCure how to allow another name
 */
export const refusalOf = (
  headers: Readonly<Record<string, string | undefined>>,
  hostNames: ReadonlyArray<string>,
  nameCure: string = "If this is the name of your node or of its proxy, add it to `api.hostNames`."
): Refusal | undefined => {
  const { host, origin, "sec-fetch-mode": mode, "sec-fetch-site": site } = headers
  // Browsers always send `Host`. The health checks of some load balancers do not.
  const name = hostnameOf(host ?? "localhost")
  // A site can make its own name resolve to this machine (DNS rebinding), but it cannot do that with an address.
  if (!isAddress(name) && !["localhost", ...hostNames].some((own) => own.toLowerCase() === name))
    return { reason: `it is for the host ${JSON.stringify(name)}`, cure: nameCure }
  if (origin !== undefined && origin !== `http://${host}` && origin !== `https://${host}`) return fromPageOf(origin)
  return (site === "cross-site" || site === "same-site") && mode !== "navigate" ? fromPageOf("another site") : undefined
}
