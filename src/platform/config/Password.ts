/**
 * Passwords of encrypted keys. Programs differ in what they take from a file or a prompt, so a key is tried with
 * each reading.
 */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import { Array, Effect, Redacted } from "effect"
import { isUtf8 } from "node:buffer"
import { readSecretBytes } from "./PrivateFile.ts"
import { readVariable } from "./Variables.ts"

type Password = Redacted.Redacted<string>

/** A file's text without the line ends after it. */
const exactText = (bytes: Uint8Array, encoding = "utf-8"): string => {
  const lines = legacyHookDecode(bytes, encoding).split(/(\r\n?|\n)/)
  return lines.slice(0, lines.findLastIndex((line) => /^[^\r\n]/.test(line)) + 1).join("")
}

/**
 * Lists the readings of a password: the text itself, trimmed, its first line as geth reads it, that line trimmed, and
 * the text normalised as ethers does it.
 */
const variantsOf = (text: string): ReadonlyArray<string> => {
  const [firstLine = ""] = text.split(/[\r\n]/, 1)
  return [text, text.trim(), firstLine, firstLine.trim(), text.normalize("NFKC")]
}

/** Removes duplicate passwords, keeps their order, and wraps each in `Redacted`. */
const distinct = (texts: ReadonlyArray<string>) => Array.dedupe(texts).map((text) => Redacted.make(text))

/** What a typed password may mean, the exact text first. Usually there is one reading. */
export const readingsOf = (password: Password) => distinct(variantsOf(Redacted.value(password)))

/** Reads a password file's raw bytes. Fails if the file is missing, or open to other users. */
const readBytes = (path: string) => Effect.map(readSecretBytes("the password", path), Redacted.value)

/** Reads what the password in a file may mean, the exact text first. */
export const readPasswords = (path: string) =>
  Effect.map(readBytes(path), (bytes) =>
    distinct([
      ...variantsOf(exactText(bytes)),
      // Keys exist that `lignum init` encrypted with this reading, even of a file in UTF-16.
      new TextDecoder().decode(bytes).trim(),
      ...(isUtf8(bytes) ? [] : [new TextDecoder("windows-1252").decode(bytes).trim()]),
      // Others were encrypted with a password in UTF-16 without a byte order mark.
      ...(bytes.includes(0) ? [exactText(bytes, "utf-16le"), exactText(bytes, "utf-16be")] : [])
    ]))

/** Reads the password for a new key: the file's text without the line ends after it. */
export const readNewPassword = (path: string) => Effect.map(readBytes(path), (bytes) => Redacted.make(exactText(bytes)))

/** Returns the path in `LIGNUM_L1_PASSWORD_FILE`, by which the shipped systemd units pass a sealed password. */
export const passwordFileVariable = (): string | undefined => readVariable("LIGNUM_L1_PASSWORD_FILE")

/** Whether systemd delivers this file, which then exists only while its unit runs. */
export const isUnitCredential = (path: string): boolean =>
  ["/run/credentials", readVariable("CREDENTIALS_DIRECTORY")].some((folder) => folder && path.startsWith(`${folder}/`))
