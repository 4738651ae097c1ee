/**
 * Completes the `HOST:PORT` that people type for a server or a peer. It imports nothing, because every command loads
 * it.
 */

/** This machine, a private IPv4 range, or a name without a dot, such as a container's. */
const localHost = String.raw`(?:(?:127|10)\.\d+|192\.168|172\.(?:1[6-9]|2\d|3[01]))\.\d+\.\d+|\[::1\]|[a-z][\w-]*`

const localServer = new RegExp(String.raw`(^|,)\s*((?:${localHost}):(?!443\b)\d{1,5})(?=$|,|/[^@]*$)`, "gi")

/**
 * Puts `http://` before each local server of a list, unless its port is 443. A server on the internet needs its scheme:
 * a wrong guess would send the API key in its URL unencrypted.
 */
export const withScheme = (urls: string): string => urls.replace(localServer, "$1http://$2")

/** Returns a hint if a URL's password has a `/`, `#` or `?`. These end the host, so the rest seems to be the path. */
export const passwordCause = (text: string): string => {
  return /:\/\/.*[/#?].*@/.test(text) ? ": in a password, encode each / as %2F, # as %23, and ? as %3F" : ""
}

/** Says why a text is not an HTTP URL, as the end of a message. It repeats nothing of the text, which may be secret. */
export const urlCause = (text: string): string => {
  if (/^wss?:\/\//i.test(text)) return ": lignum does not use WebSocket, so name the server's HTTP endpoint"
  if (/\.ipc$/i.test(text)) return ": lignum does not use IPC, so name the node's HTTP endpoint"
  if (/^[\w.-]+$/.test(text) && !/[a-z]\.[a-z]/i.test(text)) return ": the scheme and the port are missing"
  return /^[\w.[\]:-]+(\/(?!\/)|\?|$)/.test(text)
    ? ": begin it with https://, or with http:// if the server has no TLS"
    : passwordCause(text)
}

const hostAndPort = /^(?:(\d+\.\d+\.\d+\.\d+)|\[([\da-f:]+)\]|([a-z\d][a-z\d.-]*)):(\d{1,5})$/i

/** Turns "prover.example:9000" into "/dns4/prover.example/tcp/9000". Any other text stays as it is. */
export const asMultiaddress = (text: string): string => {
  const [, ip4, ip6, name, port] = hostAndPort.exec(text.trim().replace(/^localhost:/i, "127.0.0.1:")) ?? []
  if (port === undefined) return text
  const host = ip4 !== undefined ? `ip4/${ip4}` : ip6 !== undefined ? `ip6/${ip6}` : `dns4/${name}`
  return `/${host}/tcp/${port}`
}

/** Says why a text is no peer's address, as the end of a message. */
export const peerCause = (text: string): string => {
  if (text.includes("://")) return ": provers connect over plain TCP, so leave out the scheme"
  return /^[\w.-]+$/.test(text) ? ": the port is missing" : ""
}

/** Returns where to listen for a server that others reach under this name. Only a name for loopback keeps it there. */
export const bindAddressFor = (name: string): string => {
  const bare = name.replace(/[[\]]/g, "").replace(/^localhost$/, "127.0.0.1")
  if (/^(127\.[\d.]+|::1)$/.test(bare)) return bare
  return bare.includes(":") ? "::" : "0.0.0.0"
}

/** Formats `HOST:PORT`, with brackets around an IPv6 address. */
export const withPort = (host: string, port: number): string => `${host.includes(":") ? `[${host}]` : host}:${port}`
