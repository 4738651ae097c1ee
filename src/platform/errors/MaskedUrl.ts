/**
 * Shows URLs without the passwords and API keys in them.
 */
import { unescape } from "node:querystring"

/** Parses a URL. Returns undefined if it is unclear where the password ends, as when it has a `/` or a `#`. */
const parse = (text: string): URL | undefined => {
  const url = URL.parse(text)
  return url === null || (url.pathname + url.search + url.hash).includes("@") ? undefined : url
}

const hidden = "(hidden URL)"

/**
 * Keeps only the scheme and the host of a URL, and hides it entirely if it cannot be parsed safely. Returns a text
 * without `://` unchanged.
 */
export const maskUrl = (text: string): string => {
  if (!text.includes("://")) return text
  const url = parse(text)
  if (url === undefined) return hidden
  const { hash, host, password, pathname, protocol, search, username } = url
  return `${protocol}//${username + password === "" ? "" : "…@"}${host}${
    (pathname + search + hash).length > 1 ? "/…" : ""
  }`
}

/**
 * Masks a database URL: keeps the user, the host and the database name, and drops the password and the query, which may
 * hold one too.
 */
export const maskDatabaseUrl = (text: string): string => {
  const url = parse(text)
  if (url === undefined) return hidden
  const { host, password, pathname, protocol, username } = url
  const user = password === "" ? username : `${username}:…`
  return `${protocol}//${user === "" ? "" : `${user}@`}${host}${pathname}`
}

/** Lists the parts of a URL that may be secrets, in each encoding that a server may receive. Longer ones come first. */
const secretsOf = (url: string): ReadonlyArray<string> => {
  const { password = "", pathname = "", search = "", username = "" } = URL.parse(url) ?? {}
  const keys = [username, ...(pathname + search).split(/[/?&=]/)].filter((part) => part.length >= 8)
  const basic = username + password === "" ? "" : Buffer.from(unescape(`${username}:${password}`)).toString("base64")
  const forms = [...keys, password].flatMap((secret) => [secret, unescape(secret), encodeURIComponent(secret)])
  return [basic, ...forms].filter((form) => form !== "").toSorted((a, b) => b.length - a.length)
}

/**
 * Returns a pattern that matches a secret only as a whole word, because a short password is also a part of many words.
 */
const asWord = (secret: string): RegExp => new RegExp(`(?<![a-z\\d])${RegExp.escape(secret)}(?![a-z\\d])`, "g")

/** Removes the password and what may be an API key of a URL from a server's answer, which may repeat the request. */
export const withoutKeysOf = (url: string, answer: string): string =>
  secretsOf(url).reduce((text, secret) => text.replaceAll(secret.length < 8 ? asWord(secret) : secret, "…"), answer)

/**
 * Masks every URL in a public text, and removes the passwords and API keys of `ownUrls`. Any failure may quote them.
 */
export const withoutSecrets = (text: string, ownUrls: ReadonlyArray<string>): string => {
  const masked = text.replace(/\b[a-z]+:\/\/\S*[^\s.,:;)"`]/gi, maskUrl)
  return ownUrls.reduce((rest, url) => withoutKeysOf(url, rest), masked)
}
