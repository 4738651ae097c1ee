/**
 * Reads the TLS settings of a Postgres URL as libpq does. The driver knows only whether to use TLS,
 * and would check every certificate against the public authorities.
 *
 * The database controls all hosts. So beyond private networks, the default mode is `verify-full`, and not `prefer`.
 */
import { Result } from "effect"
import { X509Certificate } from "node:crypto"
import { lookup } from "node:dns/promises"
import { existsSync, readFileSync, statSync } from "node:fs"
import { isIP } from "node:net"
import { join } from "node:path"
import * as Tls from "node:tls"
import { isExposed } from "../../../platform/config/Exposure.ts"
import { systemFault } from "../../../platform/errors/SystemFault.ts"
import { zoneOf } from "../../../platform/net/Zones.ts"

/** A way to connect: with these options of TLS, or without TLS. */
export type Transport = Tls.ConnectionOptions | false

/** The way to try first, and the one to try if the server refuses it. */
export type Transports = readonly [first: Transport, second?: Transport]

type Variables = Readonly<Record<string, string | undefined>>

const modes = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"] as const
type Mode = (typeof modes)[number]

const defaultFiles = {
  sslrootcert: "root.crt",
  sslcrl: "root.crl",
  sslcert: "postgresql.crt",
  sslkey: "postgresql.key"
} as const

/** The parameters of a URL, with libpq's variables and files as their defaults. */
class Parameters {
  readonly #query: URLSearchParams
  readonly #variables: Variables

  constructor(url: URL, variables: Variables) {
    this.#query = url.searchParams
    this.#variables = variables
  }

  /** Returns a parameter's last value in the URL's query, or undefined if it is absent or empty. */
  inUrl(name: string): string | undefined {
    return this.#query.getAll(name).at(-1) || undefined
  }

  /** Returns a parameter from the URL, or else from its environment variable, such as `PGSSLMODE`. */
  get(name: string): string | undefined {
    return this.inUrl(name) ?? (this.#variables[`PG${name.replace("_", "").toUpperCase()}`] || undefined)
  }

  /** Returns the configured path of a TLS file, or else libpq's default in `~/.postgresql`. */
  pathOf(name: keyof typeof defaultFiles): string {
    return this.get(name) ?? join(this.#variables.HOME ?? "/", ".postgresql", defaultFiles[name])
  }

  /** Reads a certificate, key or revocation list from its configured or default path. Fails with the reason. */
  read(name: keyof typeof defaultFiles): Result.Result<Buffer, string> {
    const path = this.pathOf(name)
    return Result.try({
      try: () => readFileSync(path),
      catch: (error) => `cannot read ${name} ${path}: ${systemFault(error)?.reason ?? String(error)}`
    })
  }

  readIfPresent(name: keyof typeof defaultFiles): Result.Result<Buffer | undefined, string> {
    return existsSync(this.pathOf(name)) ? this.read(name) : Result.succeed(undefined)
  }
}

/**
 * Returns the effective `sslmode`, by default `prefer` for a private host and `verify-full` otherwise.
 * `sslrootcert=system` raises it to `verify-full`. So does `channel_binding=require`, except from `verify-ca`. Fails at
 * an unknown or conflicting mode.
 */
const modeOf = (parameters: Parameters, isPrivate: boolean): Result.Result<Mode, string> => {
  const trustsSystem = parameters.get("sslrootcert") === "system"
  const inUrl = parameters.inUrl("sslmode") ?? (parameters.inUrl("ssl") === "true" ? "require" : undefined)
  const given = inUrl ?? parameters.get("sslmode") ?? (isPrivate && !trustsSystem ? "prefer" : "verify-full")
  const mode = modes.find((each) => each === given)
  if (mode === undefined) return Result.fail(`sslmode is "${given}", but must be one of ${modes.join(", ")}`)
  // libpq refuses `require` and `verify-ca` here. The full check does all that they ask for.
  if (trustsSystem) {
    const isOptional = mode !== "require" && !mode.startsWith("verify")
    return isOptional ? Result.fail("sslrootcert=system needs sslmode=verify-full") : Result.succeed("verify-full")
  }
  // The driver cannot bind the password to the channel. A checked certificate also keeps an impostor out.
  const bindsChannel = parameters.get("channel_binding") === "require"
  return Result.succeed(bindsChannel && mode !== "verify-ca" ? "verify-full" : mode)
}

/** Node's check of the host's name. libpq also accepts an IP address that is written as a name. */
const checkHost = (host: string, certificate: Tls.PeerCertificate): Error | undefined => {
  const names = certificate.subjectaltname?.split(", ") ?? []
  const hasAddresses = names.some((name) => name.startsWith("IP Address:"))
  const isNamed = names.includes(`DNS:${host}`) || (!hasAddresses && certificate.subject?.CN === host)
  return isIP(host) !== 0 && isNamed ? undefined : Tls.checkServerIdentity(host, certificate)
}

/**
 * Returns the TLS options that verify the server under an `sslmode`: trusted CAs, revocation list and host name check.
 */
const serverCheck = (parameters: Parameters, mode: Mode): Result.Result<Tls.ConnectionOptions, string> =>
  Result.gen(function*() {
    const named = parameters.get("sslrootcert")
    const strict = { rejectUnauthorized: true, checkServerIdentity: checkHost }
    if (named === "system") {
      return { ...strict, ca: [...Tls.getCACertificates("system"), ...Tls.getCACertificates()] }
    }
    const verifies = mode.startsWith("verify")
    const ca = yield* verifies && named !== undefined
      ? parameters.read("sslrootcert")
      : parameters.readIfPresent("sslrootcert")
    // Anyone gets a certificate from a public authority, so it counts only with the right name.
    if (ca === undefined) return verifies ? strict : { rejectUnauthorized: false }
    if (Result.isFailure(Result.try(() => new X509Certificate(ca)))) {
      return yield* Result.fail(`sslrootcert ${parameters.pathOf("sslrootcert")} holds no certificate`)
    }
    const crl = yield* parameters.readIfPresent("sslcrl")
    return { ...strict, ca, crl, ...(mode === "verify-full" ? {} : { checkServerIdentity: () => undefined }) }
  })

/**
 * Reads the client's certificate and key, or returns no options without a certificate. Fails if other users may read
 * the key.
 */
const clientCertificate = (parameters: Parameters): Result.Result<Tls.SecureContextOptions, string> =>
  Result.gen(function*() {
    const cert = yield* parameters.readIfPresent("sslcert")
    if (cert === undefined) return {}
    const key = yield* parameters.read("sslkey")
    const path = parameters.pathOf("sslkey")
    const { mode, uid } = statSync(path)
    // The group may read a key that belongs to root.
    if (isExposed(path, uid === 0 ? mode & ~0o040 : mode)) {
      return yield* Result.fail(`other users may read sslkey ${path}; run chmod 600 on it`)
    }
    return { cert, key, passphrase: parameters.inUrl("sslpassword") }
  })

/**
 * Combines the server's verification and the client's certificate into TLS options. Fails if their files are unusable.
 */
const tlsOptions = (parameters: Parameters, mode: Mode): Result.Result<Tls.ConnectionOptions, string> =>
  Result.gen(function*() {
    const options = { ...yield* serverCheck(parameters, mode), ...yield* clientCertificate(parameters) }
    const secureContext = yield* Result.try({
      try: () => Tls.createSecureContext(options),
      catch: (error) => `cannot use the files of TLS (${String(error)}); check sslcert, sslkey, sslpassword and sslcrl`
    })
    return { ...options, secureContext }
  })

/** Returns the URL's last `host` parameter, or else its host name. */
const hostOf = (url: URL): string => url.searchParams.getAll("host").at(-1) || url.hostname

/** Whether all addresses of the URL's host are in private networks. A name that cannot be resolved is not. */
export const isPrivateHost = async (url: URL): Promise<boolean> => {
  const found = await lookup(hostOf(url).replace(/^\[|\]$/g, "") || "localhost", { all: true }).catch(() => [])
  return found.length > 0 && found.every(({ address }) => !["public", "reserved"].includes(zoneOf(address)))
}

/** The ways to connect that a URL allows. Fails with the reason if its settings or their files are wrong. */
export const readTransports = (url: URL, variables: Variables, isPrivate: boolean): Result.Result<Transports, string> =>
  Result.gen(function*() {
    const parameters = new Parameters(url, variables)
    const mode = yield* modeOf(parameters, isPrivate)
    const isUnixSocket = /^(\/|%2f)/i.test(hostOf(url))
    if (mode === "disable" || isUnixSocket) return [false] as const
    const tls = yield* tlsOptions(parameters, mode)
    return mode === "allow" ? [false, tls] as const : mode === "prefer" ? [tls, false] as const : [tls] as const
  })
