/**
 * The key of an L1 account, in a plain or an encrypted file.
 */
import { Effect, Option, Redacted } from "effect"
import { existsSync } from "node:fs"
import { privateKeyToAddress } from "viem/accounts"
import { AskPassword } from "../../../platform/config/AskPassword.ts"
import { isUnitCredential, readingsOf, readPasswords } from "../../../platform/config/Password.ts"
import { PrivateFileUnusable, privateKeyIn, readPrivateFile } from "../../../platform/config/PrivateFile.ts"
import { keystoreAddress, decryptKey, isKeystore } from "./Keystore.ts"

export interface KeyFile {
  readonly keyFile: string
  /** File with the password of an encrypted key. */
  readonly passwordFile?: string | undefined
}

/**
 * Reads the key of an L1 account. Decrypting it takes a second or two. It asks for the password if there is no file
 * with it, or only the password file of a systemd unit that does not run.
 */
export const readAccountKey = Effect.fnUntraced(function*({ keyFile, passwordFile: named }: KeyFile) {
  const passwordFile = named !== undefined && isUnitCredential(named) && !existsSync(named) ? undefined : named
  const text = yield* readPrivateFile(keyFile)
  if (!isKeystore(Redacted.value(text))) return yield* privateKeyIn(keyFile, text)
  const unusable = (reason: string) => new PrivateFileUnusable({ path: keyFile, reason })
  const passwords = passwordFile === undefined
    ? Option.map(yield* (yield* AskPassword)(keyFile), readingsOf)
    : Option.some(yield* readPasswords(passwordFile))
  if (Option.isNone(passwords))
    return yield* unusable(
      "it is encrypted: set `l1.passwordFile` (--l1-password-file) to the file with its password, or start lignum in a terminal, which asks for it"
    )
  const decrypted = yield* Effect.mapError(
    decryptKey(Redacted.value(text), ...passwords.value),
    ({ reason }) => unusable(passwordFile === undefined ? reason : `${reason}; the password is that of ${passwordFile}`)
  )
  const key = yield* privateKeyIn(keyFile, decrypted)
  // Commands that only read L1 trust this field, and tell the operator to send ether to it.
  const address = privateKeyToAddress(Redacted.value(key))
  if (Option.exists(keystoreAddress(Redacted.value(text)), (named) => named !== address))
    return yield* unusable(
      `its field \`address\` does not match its key: set the field to ${address}, or restore the file from a copy`
    )
  return key
})
