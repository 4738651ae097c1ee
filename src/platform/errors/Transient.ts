/**
 * Tells an outage from a refusal. An error is transient if waiting alone can fix it, and says so in `isTransient`. An
 * error that replaces another one keeps that mark with {@link transienceOf}.
 */
import { Schema } from "effect"
import { causesOf } from "./SystemFault.ts"

/** The field for an error class whose instances may be transient. */
export const transience = {
  /** Set if waiting alone can fix it, as after an outage or a rate limit. */
  isTransient: Schema.optionalKey(Schema.Boolean)
}

const fullDiskCodes: ReadonlyArray<unknown> = ["ENOSPC", "EDQUOT", "EFBIG"]

/** SQLITE_FULL, and SQLITE_IOERR, which a quota causes. */
const fullDiskSqliteCodes = [13, 10]

/** Whether an error or one of its causes is marked as transient, or shows a full disk. */
export const isTransient = (error: unknown): boolean =>
  causesOf(error).some(({ code, errcode, isTransient }: { code?: unknown; errcode?: unknown; isTransient?: unknown }) =>
    isTransient === true || fullDiskCodes.includes(code) || fullDiskSqliteCodes.includes(Number(errcode) % 256)
  )

/** Returns the fields that mark a new error as transient if `cause` is. */
export const transienceOf = (cause: unknown): { readonly isTransient?: true } =>
  isTransient(cause) ? { isTransient: true } : {}
