/**
 * Reads and writes files that only their owner may read: keys and shared secrets.
 */
import { Effect, FileSystem, type PlatformError, Redacted, Schema } from "effect"
import { basename, dirname } from "node:path"
import { shellCommand } from "../../domain/ShellCommand.ts"
import { systemFault } from "../errors/SystemFault.ts"

const octal = (mode: number): string => (mode & 0o777).toString(8).padStart(3, "0")

/** A file with a secret cannot be used. Nothing was changed. The message says how to fix it. */
export class PrivateFileUnusable extends Schema.TaggedError<PrivateFileUnusable>()("PrivateFileUnusable", {
  path: Schema.String,
  reason: Schema.String,
  /** What to do, as an instruction, if the reason does not say it. */
  cure: Schema.optionalKey(Schema.String)
}) {
  override get message() {
    return `cannot use ${this.path}: ${this.reason}` + (this.cure === undefined ? "" : `. ${this.cure}`)
  }
}

/**
 * The permissions that a file may not give to others. systemd gives a service access to its credentials by an access list, which the mode
 * shows as the group's right to read.
 */
const forbidden = (path: string): number => dirname(path) === process.env["CREDENTIALS_DIRECTORY"] ? 0o037 : 0o077

/** Whether the name of a file looks like a key or token of 32 bytes, or like a mnemonic. */
export const isNamedLikeKey = (path: string): boolean => /[0-9a-f]{64}|(\S+\s+){11}\S/i.test(basename(path))

/** Refuses a key that was given in place of its file's name. The message does not repeat it. */
const refuseKeyAsName = (path: string) =>
  isNamedLikeKey(path)
    ? Effect.fail(new PrivateFileUnusable({ path: "a key as the name of its file", reason: "write the key into a file of mode 600, and name that file" }))
    : Effect.void

/** Reads a file's text without surrounding whitespace. Fails if other users may read or write the file. */
export const readPrivateFile = Effect.fnUntraced(function*(
  path: string
): Effect.fn.Return<Redacted.Redacted<string>, PrivateFileUnusable, FileSystem.FileSystem> {
  const fs = yield* FileSystem.FileSystem
  const unusable = (reason: string, cure?: string) => new PrivateFileUnusable({ path, reason, ...(cure === undefined ? {} : { cure }) })
  yield* refuseKeyAsName(path)
  const refused = (error: PlatformError.PlatformError) => unusable(systemFault(error)?.reason ?? error.message)
  const { mode } = yield* Effect.mapError(fs.stat(path), refused)
  if ((mode & forbidden(path)) !== 0)
    return yield* unusable(`other users may read or write it (mode ${octal(mode)})`, `Run ${shellCommand("chmod", "600", path)}.`)
  const text = yield* Effect.mapError(fs.readFileString(path), refused)
  return Redacted.make(text.trim())
})

/**
 * Reads a private file whose secret can be any text, such as a password. The name of a missing file may be that secret, so no message has it.
 *
 * @param what the secret is, such as "the password"
 */
export const readSecretText = Effect.fnUntraced(function*(what: string, path: string) {
  const fs = yield* FileSystem.FileSystem
  if (yield* Effect.orElseSucceed(fs.exists(path), () => false)) return yield* readPrivateFile(path)
  return yield* new PrivateFileUnusable({
    path: `the file with ${what}`,
    reason: "it does not exist, or this user may not enter its folder",
    cure: `Write ${what} into a file of mode 600, and name that file.`
  })
})

/** Reads a private key of 32 bytes: of an L1 account or of a validator. */
export const readPrivateKey = (path: string) =>
  Effect.flatMap(readPrivateFile(path), (text) =>
    /^0x[0-9a-fA-F]{64}$/.test(Redacted.value(text))
      ? Effect.succeed(text as Redacted.Redacted<`0x${string}`>)
      : Effect.fail(new PrivateFileUnusable({ path, reason: "it has no private key: expected 0x and 64 hexadecimal digits" })))

/** Writes such a file atomically. */
export const writePrivateFile = Effect.fnUntraced(function*(
  path: string,
  text: Redacted.Redacted<string>
): Effect.fn.Return<void, PrivateFileUnusable, FileSystem.FileSystem> {
  const fs = yield* FileSystem.FileSystem
  yield* refuseKeyAsName(path)
  const temporary = `${path}.tmp`
  yield* fs.remove(temporary, { force: true }).pipe(
    Effect.andThen(fs.writeFileString(temporary, `${Redacted.value(text)}\n`, { mode: 0o600, flag: "wx" })),
    Effect.andThen(fs.rename(temporary, path)),
    Effect.mapError((error) => new PrivateFileUnusable({ path, reason: systemFault(error)?.reason ?? `it cannot be written (${error.message})` }))
  )
})
