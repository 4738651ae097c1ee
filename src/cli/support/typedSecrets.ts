/**
 * Keeps the passwords and API keys of a command line out of its error message. A message repeats a URL that is
 * malformed, or that stands in the place of a file or a command. `URL.parse` refuses many of these, so this file goes
 * by what the user typed.
 */
import { existsSync } from "node:fs"
import { normalize } from "node:path"
import { maskDatabaseUrl } from "../../platform/errors/MaskedUrl.ts"

/**
 * Matches a URL's scheme, also mistyped as `https:/`, `https//` or `://`, and after a stray quote or a variable's name.
 */
const scheme = /^(?:[^/@]*?[:;][/\\]+|(?:https?|wss?)[:/]+|\/\/)/i

/** Distinguishes `l1.example/KEY` and `user:password@host` from a relative path. */
const startsWithHost = (text: string): boolean => {
  const [first = ""] = text.split("/", 1)
  return /\w[.:]\S|^localhost$/.test(first) && !existsSync(first)
}

const userHostPath = /^([^/?#]*@)?((?:[\w.-]+|\[[\da-f:]+\])(?::\d+)?)([/?#][^@]*)?$/i

/** Keeps only the host. An `@` after a `/` leaves open where the password ends, so nothing is kept then. */
const masked = (address: string): string => {
  const [, user, host, path = ""] = userHostPath.exec(address) ?? []
  return host === undefined ? "…" : `${user === undefined ? "" : "…@"}${host}${path.length > 1 ? "/…" : path}`
}

/** The part of a URL after its scheme, if that part may hold a secret. */
const secretPartOf = (text: string): ReadonlyArray<string> => {
  if (/^postgres(ql)?:\/\//.test(text) && maskDatabaseUrl(text) === text) return []
  const address = text.replace(scheme, "")
  const isUrl = address !== text || (/[/?@]/.test(text) && startsWithHost(text))
  return isUrl && /\w.*[/\\?#@:]./s.test(address) ? [address] : []
}

/** Masks the URLs among a command line's words in a message, which may quote them as JSON or as paths. */
export const withoutTypedSecrets = (words: ReadonlyArray<string>) => (message: string): string =>
  words
    .map((word) => word.replace(/^--[\w-]+=/, ""))
    // A comma may belong to a password, so only one before a scheme surely ends a URL.
    .flatMap((value) => value.split(/,\s*(?=\w+:\/)/))
    .flatMap((value) => [value, ...value.split(/[\s,]+/)])
    .flatMap(secretPartOf)
    .toSorted((a, b) => b.length - a.length)
    .reduce((text, address) => {
      const forms = [address, JSON.stringify(address).slice(1, -1), normalize(address).replace(/\/$/, "")]
      return forms.reduce((rest, form) => rest.replaceAll(form, masked(form)), text)
    }, message)
