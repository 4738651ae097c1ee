/**
 * The L1 key of a new node. A new key stays in memory until `lignum init` has checked everything else.
 */
import { Effect, FileSystem, Redacted } from "effect"
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts"
import { type KeyFile, readAccountKey } from "../../chains/l1/account/AccountKey.ts"
import { encryptKey, isKeystore } from "../../chains/l1/account/Keystore.ts"
import { readNewPassword } from "../../platform/config/Password.ts"
import { PrivateFileUnusable, readPrivateFile } from "../../platform/config/PrivateFile.ts"
import { askNewPassword, type Step } from "./questions.ts"

export interface PreparedKey {
  readonly keyFile: string
  readonly address: string
  readonly isEncrypted: boolean
  /** What to write into the file. Absent if the file exists. */
  readonly content?: Redacted.Redacted<string>
}

interface KeySources extends KeyFile {
  /** Takes the place of a missing `passwordFile`. Unlike that one, it is no mistake beside a plain key. */
  readonly usualPasswordFile?: string | undefined
}

/**
 * Opens an existing key file, and returns its address and whether it is encrypted. Fails if a password is given for a
 * plain key.
 */
const existingKey = Effect.fnUntraced(function*(files: KeySources): Step<PreparedKey> {
  const { keyFile, passwordFile, usualPasswordFile } = files
  const isEncrypted = isKeystore(Redacted.value(yield* readPrivateFile(keyFile)))
  if (passwordFile !== undefined && !isEncrypted) {
    return yield* new PrivateFileUnusable({
      path: keyFile,
      reason: "it has a plain key, and init encrypts only keys that it makes",
      cure: "Omit --l1-password-file to keep it so, or name a new file with --l1-key-file."
    })
  }
  const key = yield* readAccountKey({ keyFile, passwordFile: passwordFile ?? usualPasswordFile })
  return { keyFile, isEncrypted, address: privateKeyToAddress(Redacted.value(key)) }
})

/**
 * Generates a private key, and returns its address and the file's content, encrypted if there is a password. Writes
 * nothing.
 */
export const newKey = Effect.fnUntraced(function*(
  keyFile: string,
  password: Redacted.Redacted<string> | undefined
): Step<Required<PreparedKey>> {
  const key = Redacted.make(generatePrivateKey())
  const content = password === undefined ? key : Redacted.make(yield* encryptKey(key, password))
  return { keyFile, content, isEncrypted: password !== undefined, address: privateKeyToAddress(Redacted.value(key)) }
})

/**
 * Opens the key, or generates one if its file does not exist. Writes nothing.
 *
 * @param worthless whether the account will only have test ether, so that no password is asked for
 */
export const prepareKey = Effect.fnUntraced(function*(files: KeySources, worthless: boolean): Step<PreparedKey> {
  const { keyFile, passwordFile = files.usualPasswordFile } = files
  if (yield* (yield* FileSystem.FileSystem).exists(keyFile)) return yield* existingKey(files)
  const typed = worthless ? Effect.undefined : askNewPassword(keyFile)
  const password = passwordFile === undefined ? yield* typed : yield* readNewPassword(passwordFile)
  return yield* newKey(keyFile, password)
})
