/**
 * Reads a Postgres URL as libpq does.
 *
 * Operators copy the URL with which `psql` connects. The driver parses it by the web's rules, under which a `#` or a
 * `?` ends the password, a `+` is a space, and a user needs a host. So the URL is rewritten for those rules first.
 *
 * The driver also ignores the parameters that it does not know, so `sslmod=verify-full` would check no certificate.
 * Refusing all of them, as libpq does, would refuse the URLs that providers write for other clients.
 */
import { Result } from "effect"
import { passwordCause } from "../../../domain/HostAndPort.ts"
import { unescape } from "node:querystring"
import { nearest } from "../../../platform/config/Nearest.ts"

const tlsParameters = ["sslmode", "sslrootcert", "sslcrl", "sslcert", "sslkey", "sslpassword", "channel_binding"]

const otherParameters = ["host", "port", "user", "password", "dbname", "options", "connect_timeout", "application_name"]

const known = new Set([...tlsParameters, ...otherParameters, "ssl"])

/** Parameters of libpq that lignum lacks, and whose names are close to those that it has. */
const lookAlikes = new Set(["sslsni", "sslcrldir", "sslcertmode", "gssencmode"])

/** The user and its password end at the last `@` before the database's name or the first parameter. */
const parts = /^postgres(?:ql)?:\/\/(?:((?:(?!\?\w+=)[^/])*)@)?([^/?]*)([^?]*)(?:\?(.*))?$/s

export interface LibpqUrl {
  /** The URL, rewritten so that it means the same under the web's rules. */
  readonly url: URL
  /** The names of the parameters that have no effect. */
  readonly ignored: ReadonlyArray<string>
}

const urlForm = "it must be a URL like postgres://user:password@host:5432/name"

/** Percent-encodes the characters of a text that match `signs`. */
const escaped = (text: string, signs: RegExp): string => text.replaceAll(signs, encodeURIComponent)

/**
 * Rewrites a libpq URL as a WHATWG URL with the same meaning. Returns null if it is malformed or names several hosts.
 */
const forTheWeb = (text: string): URL | null => {
  const [whole, user = "", host = "", path = "", query = ""] = parts.exec(text) ?? []
  if (whole === undefined || host.includes(",")) return null
  // Only `options` holds spaces, which some providers write as `+`.
  const parameters = query.split("&").map((each) => escaped(each, each.startsWith("options=") ? /#/g : /[#+]/g))
  const authority = `${escaped(user, /[#?]/g)}@${host.replace(/^(?=:|$)/, "localhost")}`
  return URL.parse(`postgres://${authority}${escaped(path, /#/g)}?${parameters.join("&")}`)
}

/**
 * Parses a Postgres URL by libpq's rules. Fails with the reason if the text is no such URL, or if a parameter of TLS is
 * misspelt.
 */
export const readLibpqUrl = (text: string): Result.Result<LibpqUrl, string> => {
  const url = forTheWeb(text)
  if (url === null) return Result.fail(urlForm + passwordCause(text))
  // A name without a value may be the rest of a password that has a `&`, and must not be shown.
  const ignored = [...url.searchParams].flatMap(([name, value]) => known.has(name) || value === "" ? [] : [name])
  for (const name of ignored.filter((name) => !lookAlikes.has(name))) {
    const meant = nearest(name, [...known])
    if (meant === undefined || !tlsParameters.includes(meant)) continue
    return Result.fail(`there is no parameter ${name}, so it would not protect the connection; did you mean ${meant}?`)
  }
  return Result.succeed({ url, ignored })
}

/**
 * The URL with its password as SCRAM hashes it, if that differs: in Unicode's form KC (RFC 4013). The driver omits
 * this step. The other methods of authentication need the password as it is.
 */
export const withScramPassword = (url: URL): URL | undefined => {
  const given = url.searchParams.getAll("password").at(-1) ?? unescape(url.password)
  const prepared = given.replaceAll(/\p{Zs}/gu, " ").normalize("NFKC")
  if (prepared === given) return undefined
  const other = new URL(url)
  other.searchParams.set("password", prepared)
  return other
}
