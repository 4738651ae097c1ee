/**
 * What a failure of Postgres, of a pooler or of the connection means, and whether waiting may end it.
 */
import { SqlError } from "effect/sql"
import { excerpt } from "../../../platform/errors/Excerpt.ts"
import { causesOf } from "../../../platform/errors/SystemFault.ts"

export interface Diagnosis {
  /** What is wrong, and what to do. */
  readonly reason: string
  /** The server's own words. */
  readonly serverSays?: string | undefined
  /** Whether waiting may end it. */
  readonly isTransient: boolean
}

/** A diagnosis in one line. */
export const explanationOf = ({ reason, serverSays }: Diagnosis): string => {
  return serverSays === undefined ? reason : `${reason} (the server says: ${serverSays})`
}

/** A server that answers, but that lignum must not use. */
class ServerUnfit extends Error {
  readonly diagnosis: Diagnosis

  constructor(diagnosis: Diagnosis) {
    super(diagnosis.reason)
    this.diagnosis = diagnosis
  }
}

/** A failed connection, for which `diagnose` returns this diagnosis. */
export const unfit = (diagnosis: Diagnosis): SqlError.SqlError => {
  const reason = new SqlError.ConnectionError({ message: diagnosis.reason, cause: new ServerUnfit(diagnosis) })
  return new SqlError.SqlError({ reason })
}

/** The facts of a failure. `code` is an SQLSTATE if `isFromServer`, and otherwise one of Node. */
interface Failure {
  readonly error: SqlError.SqlError
  readonly code: string
  readonly text: string
  readonly isFromServer: boolean
}

/** Extracts the code and the message from an SQL error's causes, and whether the server sent them. */
const failureOf = (error: SqlError.SqlError): Failure => {
  const causes = [...causesOf(error.reason.cause)]
  const coded = causes.find((each) => "code" in each && typeof each.code === "string")
  const { code = "", message = error.message } = (coded ?? causes[0] ?? {}) as { code?: string; message?: string }
  return { error, code, text: excerpt(message), isFromServer: coded !== undefined && "severity" in coded }
}

/**
 * The SQLSTATEs that may pass by themselves. The server stops, starts, is read-only for now, or lacks disk space,
 * memory or connections; it ended a session that was idle in a transaction; or transactions conflicted.
 */
const transientStates = /^(080..|57P0[1-5]|53...|58030|25006|25P0[34]|40001|40P01|55P03|57014)$/

/** The SQLSTATE with which PgBouncer reports every error, so that only its text shows what will pass. */
const protocolViolation = "08P01"
const transientWords = new RegExp(
  "timeout|try again|cannot connect|connect failed|conn crashed|closed|no more connections|too many|" +
    "connection slots|disabled|does not allow connections|the database system is|shutting down",
  "i"
)

const lacksTls = ({ text }: Failure): boolean => text === "The server does not support TLS"
const certificateCodes = /^(?!ERR_SSL_).*(CERT|CRL|UNABLE_TO_|INVALID_(CA|PURPOSE))/
/** Whether the server's TLS certificate failed verification. */
const distrustsServer = ({ code }: Failure): boolean => certificateCodes.test(code)
const failsHandshake = ({ code }: Failure): boolean => /^(ERR_SSL_|EPROTO$)/.test(code)
/**
 * Whether the server or pooler refuses this kind of connection, for example by pg_hba.conf or because it requires TLS.
 */
const deniesAccess = ({ code, text }: Failure): boolean =>
  (code === "28000" && /pg_hba|certificate|SSL|encrypt/i.test(text)) ||
  (code === protocolViolation && /(SSL|TLS) required|login rejected|insecure/i.test(text))
/** Whether the SQLSTATE reports a missing privilege or no usable schema. */
const lacksRight = ({ code }: Failure): boolean => code === "42501" || code === "3F000"
/** Whether authentication failed, at Postgres or at its pooler. */
const refusesUser = ({ code, error, text }: Failure): boolean =>
  error.reason._tag === "AuthenticationError" ||
  (code === protocolViolation && /authentication failed|no such user/i.test(text))
const lacksDatabase = ({ code, text }: Failure): boolean =>
  code === "3D000" || (code === protocolViolation && /no such database|database .* does not exist/i.test(text))

/** The reason of a failure that waiting does not end, as far as it is a known one. */
const lastingReason = (failure: Failure): string | undefined => {
  const { code, error, isFromServer, text } = failure
  if (lacksTls(failure)) {
    return "the server offers no TLS, which sslmode demands, by default beyond private networks; enable it, or change sslmode"
  }
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID") {
    return `its certificate is for another host (${text}); connect by that name, or use sslmode=verify-ca`
  }
  if (distrustsServer(failure)) {
    return `its certificate is not trusted (${text}); set sslrootcert to the file of the provider's CA`
  }
  if (failsHandshake(failure)) return `the TLS handshake failed (${code}); check sslcert and sslkey`
  if (deniesAccess(failure)) return "it refuses this kind of connection; check sslmode, sslcert and pg_hba.conf"
  if (refusesUser(failure)) return `the user or the password is not what it asks for${isFromServer ? "" : ` (${text})`}`
  if (lacksDatabase(failure)) return "the server has no database of that name; create it, or choose another"
  if (lacksRight(failure)) return "the user lacks a right; it must own lignum's tables, and be allowed to create more"
  if (/SSLRequest|parse server response/.test(error.message)) {
    return "what answers there is not Postgres; correct the port"
  }
  // The driver reports mistakes in the URL as failed connections.
  return /\bURL\b|No username/.test(error.message) ? error.message.replace("PgConnection: ", "") : undefined
}

const knownReasons: Readonly<Record<string, string>> = {
  ECONNREFUSED: "nothing answers there; start the server, or correct the address",
  ENOTFOUND: "there is no host of that name",
  EAI_AGAIN: "there is no host of that name",
  "25006": "it has become read-only, as a replica is",
  "53100": "its disk is full; free some space",
  "53300": "the server has too many clients; raise its max_connections, or the user's limit"
}

/** Returns the known explanation of a failure's code, or else the server's error code or the error's text. */
const otherReason = ({ code, isFromServer, text }: Failure): string => {
  return knownReasons[code] ?? (isFromServer ? `it answers with error ${code}` : text || code)
}

/** Whether a failure is transient: a connection error, or an SQLSTATE or pooler message that waiting may end. */
const mayPass = ({ code, error, isFromServer, text }: Failure): boolean => {
  if (!isFromServer) return error.reason._tag === "ConnectionError"
  return code === protocolViolation ? transientWords.test(text) : transientStates.test(code)
}

/** Explains a database error, with its remedy and whether it may pass by itself. */
export const diagnose = (error: SqlError.SqlError): Diagnosis => {
  const known = [...causesOf(error.reason.cause)].find((cause) => cause instanceof ServerUnfit)
  if (known !== undefined) return known.diagnosis
  const failure = failureOf(error)
  const lasting = lastingReason(failure)
  return {
    reason: lasting ?? otherReason(failure),
    serverSays: failure.isFromServer ? failure.text : undefined,
    isTransient: lasting === undefined && mayPass(failure)
  }
}

/** Whether the server offers no TLS at all. */
export const offersNoTls = (error: SqlError.SqlError): boolean => lacksTls(failureOf(error))

/** Whether a connection that failed with TLS may succeed without it, or the other way round. */
export const refusesTransport = (error: SqlError.SqlError): boolean =>
  error.reason.operation === "connect" &&
  [lacksTls, distrustsServer, failsHandshake, deniesAccess].some((is) => is(failureOf(error)))

/** Whether the user may not do what a statement asks. */
export const isForbidden = (error: SqlError.SqlError): boolean => lacksRight(failureOf(error))

/** Whether the server refuses a statement because it takes no writes. */
export const isReadOnly = (error: SqlError.SqlError): boolean => failureOf(error).code === "25006"

/** Whether a statement has failed because a table does not exist. */
export const lacksTable = (error: SqlError.SqlError): boolean => failureOf(error).code === "42P01"
