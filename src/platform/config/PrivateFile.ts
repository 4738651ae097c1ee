/**
 * Reads and writes files that only their owner may read: keys and shared secrets.
 */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import { Effect, FileSystem, type PlatformError, Redacted, Result, Schema } from "effect"
import { basename } from "node:path"
import { shellCommand } from "../../domain/ShellCommand.ts"
import { systemFault } from "../errors/SystemFault.ts"
import { writeDurably } from "../files/DurableFile.ts"
import { isExposed } from "./Exposure.ts"
import { GivenSecrets } from "./GivenSecrets.ts"
import { readSmallFile } from "./SmallFile.ts"
import { transience, transienceOf } from "../errors/Transient.ts"

/** Formats a file mode's permission bits as three octal digits, such as "644". */
const octal = (mode: number): string => (mode & 0o777).toString(8).padStart(3, "0")

/** A file with a secret cannot be used. Nothing was changed. The message says how to fix it. */
export class PrivateFileUnusable extends Schema.TaggedError<PrivateFileUnusable>()("PrivateFileUnusable", {
  path: Schema.String,
  reason: Schema.String,
  /** What to do, as an instruction, if the reason does not say it. */
  cure: Schema.optionalKey(Schema.String),
  ...transience
}) {
  override get message() {
    return `cannot use ${this.path}: ${this.reason}` + (this.cure === undefined ? "" : `. ${this.cure}`)
  }
}

/** Whether the name of a file looks like a key or token of 32 bytes, or like a mnemonic. */
export const isNamedLikeKey = (path: string): boolean => /[0-9a-f]{64}|(\S+\s+){11}\S/i.test(basename(path))

/** Refuses a key that was given in place of its file's name. The message does not repeat it. */
const refuseKeyAsName = (path: string) =>
  isNamedLikeKey(path)
    ? Effect.fail(
      new PrivateFileUnusable({
        path: "a key as the name of its file",
        reason: "write the key into a file of mode 600, and name that file"
      })
    )
    : Effect.void

/**
 * Reads a file of at most 1 MB, or the secret that a program has given under that name (`GivenSecrets.ts`). Fails if
 * other users may read or write the file, or if its name looks like a key.
 */
const readPrivateBytes = Effect.fnUntraced(function*(
  path: string
): Effect.fn.Return<Redacted.Redacted<Uint8Array>, PrivateFileUnusable, FileSystem.FileSystem> {
  const given = (yield* GivenSecrets).get(path)
  if (given !== undefined) return Redacted.make(Buffer.from(String(Redacted.value(given))))
  const fs = yield* FileSystem.FileSystem
  const unusable = (reason: string, cure?: string) =>
    new PrivateFileUnusable({ path, reason, ...(cure === undefined ? {} : { cure }) })
  yield* refuseKeyAsName(path)
  const refused = (error: PlatformError.PlatformError) => unusable(systemFault(error)?.reason ?? error.message)
  const { mode, type } = yield* Effect.mapError(fs.stat(path), refused)
  if (type !== "Directory" && isExposed(path, mode))
    return yield* unusable(
      `other users may read or write it (mode ${octal(mode)})`,
      `Run ${shellCommand("chmod", "600", path)}.`
    )
  return Redacted.make(yield* Effect.mapError(readSmallFile(path), (reason) => unusable(reason)))
})

/** Decodes a secret's bytes as UTF-8 or UTF-16, and trims the text. The result stays redacted. */
const trimmedText = (bytes: Redacted.Redacted<Uint8Array>): Redacted.Redacted<string> =>
  Redacted.make(legacyHookDecode(Redacted.value(bytes)).trim())

/** Reads such a file's text, in UTF-8 or UTF-16, without surrounding whitespace. */
export const readPrivateFile = (path: string) => Effect.map(readPrivateBytes(path), trimmedText)

/**
 * Reads a private file whose secret can be any text, such as a password. The name of a missing file may be that secret,
 * so no message has it.
 *
 * @param what the secret is, such as "the password"
 */
export const readSecretBytes = Effect.fnUntraced(function*(what: string, path: string) {
  const fs = yield* FileSystem.FileSystem
  if ((yield* GivenSecrets).has(path)) return yield* readPrivateBytes(path)
  if (yield* Effect.orElseSucceed(fs.exists(path), () => false)) return yield* readPrivateBytes(path)
  return yield* new PrivateFileUnusable({
    path: `the file with ${what}`,
    reason: "it does not exist, or this user may not enter its folder",
    cure: `Write ${what} into a file of mode 600, and name that file.`
  })
})

/** Reads such a secret without surrounding whitespace. */
export const readSecretText = (what: string, path: string) => Effect.map(readSecretBytes(what, path), trimmedText)

/** What a text has in the place of 64 hexadecimal digits. It does not repeat the text. */
const describeNonKey = (text: string, digits: string): string => {
  if (digits.startsWith("secp256k1:")) return "this is a validator's key, and an account needs a key of its own"
  if (text === "") return "it is empty"
  if (text.startsWith("{")) return "it has JSON, as an encrypted key does"
  if (/^([a-z]+\s+){11,}[a-z]+$/i.test(text))
    return "it has words, as a seed phrase does; export the account's private key from the wallet"
  if (/[\r\n]/.test(text)) return "it has several lines"
  if (/[^0-9a-f]/i.test(digits)) return "it has other characters"
  return `it has ${digits.length}${digits.length === 40 ? ", as an address does" : ""}`
}

/**
 * Reads 32 bytes in hexadecimal, with or without `0x` and quotes. Returns them in lower case, or else what the text has
 * instead.
 */
export const parseKey = (
  secret: Redacted.Redacted<string>
): Result.Result<Redacted.Redacted<`0x${string}`>, string> => {
  const text = Redacted.value(secret)
  const digits = text.replace(/^(["'])(.*)\1$/, "$2").replace(/^0x/i, "")
  return /^[0-9a-f]{64}$/i.test(digits)
    ? Result.succeed(Redacted.make(`0x${digits.toLowerCase()}` as const))
    : Result.fail(describeNonKey(text, digits))
}

/** The order of secp256k1. That of BLS12-381 is lower. */
const curveOrder = 0xffff_ffff_ffff_ffff_ffff_ffff_ffff_fffe_baae_dce6_af48_a03b_bfd2_5e8c_d036_4141n

/** Checks the text of a file with a private key. */
export const privateKeyIn = Effect.fnUntraced(function*(path: string, text: Redacted.Redacted<string>) {
  const cure = Redacted.value(text) === "" &&
    { cure: "Restore the key from a backup. If it was never used, delete the file, and make a new key." }
  const unusable = (cause: string) =>
    new PrivateFileUnusable({ path, reason: `it has no private key: ${cause}`, ...cure })
  const key = yield* Effect.mapError(
    Effect.fromResult(parseKey(text)),
    (found) => unusable(`expected 0x and 64 hexadecimal digits, but ${found}`)
  )
  const number = BigInt(Redacted.value(key))
  if (number > 0n && number < curveOrder) return key
  return yield* unusable(
    `its number is ${number === 0n ? "0" : "too large"}, as in a placeholder; write the real key into it`
  )
})

/** Reads a private key of 32 bytes: of an L1 account or of a validator. */
export const readPrivateKey = (path: string) =>
  Effect.flatMap(readPrivateFile(path), (text) => privateKeyIn(path, text))

/** Writes such a file atomically, and flushes it to the disk. */
export const writePrivateFile = Effect.fnUntraced(function*(
  path: string,
  text: Redacted.Redacted<string>
): Effect.fn.Return<void, PrivateFileUnusable, FileSystem.FileSystem> {
  yield* refuseKeyAsName(path)
  yield* writeDurably(path, `${Redacted.value(text)}\n`, 0o600).pipe(
    Effect.mapError((error) =>
      new PrivateFileUnusable({
        path,
        reason: systemFault(error)?.reason ?? `it cannot be written (${error.message})`,
        ...transienceOf(error)
      })
    )
  )
})
