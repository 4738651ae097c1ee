/**
 * The node's identity on the network: an Ed25519 key in its data folder, so that peers recognise the node after a
 * restart.
 */
import { generateKeyPair, privateKeyFromProtobuf, privateKeyToProtobuf } from "@libp2p/crypto/keys"
import type { PrivateKey } from "@libp2p/interface"
import { Effect, Runtime, Schema } from "effect"
import { chmod, link, readFile, rm, stat, writeFile } from "node:fs/promises"
import { dirname } from "node:path"
import { isExposed } from "../../../platform/config/Exposure.ts"
import { systemFault } from "../../../platform/errors/SystemFault.ts"
import { flushFolder } from "../../../platform/files/DurableFile.ts"
import { passToOwner } from "../../../platform/files/Ownership.ts"
import { transience, transienceOf } from "../../../platform/errors/Transient.ts"

/** The file with the node's identity among its peers is damaged, or cannot be read. */
export class IdentityUnusable extends Schema.TaggedError<IdentityUnusable>()("IdentityUnusable", {
  file: Schema.String,
  reason: Schema.String,
  ...transience
}) {
  override readonly [Runtime.errorExitCode] = 2

  override get message() {
    return `cannot use the peer key in ${this.file}: ${this.reason}`
  }
}

const codeOf = (cause: unknown): string | undefined =>
  typeof cause === "object" && cause !== null && "code" in cause ? String(cause.code) : undefined

/** A new key that is not stored. */
export const ephemeralIdentity: Effect.Effect<PrivateKey> = Effect.promise(() => generateKeyPair("Ed25519"))

/** Converts a key to bytes and back, for an operator whose hosts share one identity. */
export const identityBytes = (key: PrivateKey): Uint8Array => privateKeyToProtobuf(key)
export const identityFrom = (bytes: Uint8Array): PrivateKey => privateKeyFromProtobuf(bytes)

/**
 * Reads the key from a file that only its owner may read, and creates the file if necessary. Two processes that create
 * it at once get the same key.
 */
export const loadIdentity = (file: string): Effect.Effect<PrivateKey, IdentityUnusable> =>
  Effect.tryPromise({
    try: async () => {
      const temporary = `${file}.${process.pid}.new`
      try {
        return await read(file)
      } catch (cause) {
        if (codeOf(cause) !== "ENOENT") throw cause
      }
      await writeFile(temporary, privateKeyToProtobuf(await generateKeyPair("Ed25519")), { mode: 0o600, flush: true })
      await chmod(temporary, 0o600)
      passToOwner(temporary)
      try {
        // Unlike renaming, linking does not replace a file that another process has just created.
        await link(temporary, file)
      } catch (cause) {
        if (codeOf(cause) !== "EEXIST") throw cause
      } finally {
        await rm(temporary, { force: true })
      }
      await flushFolder(dirname(file))
      return await read(file)
    },
    catch: (cause) => {
      return new IdentityUnusable({
        file,
        reason: systemFault(cause)?.reason ?? (cause instanceof Error ? cause.message : String(cause)),
        ...transienceOf(cause)
      })
    }
  })

/** Reads the peer key from a file. Throws if other users may read the file, or if it contains no key. */
const read = async (file: string): Promise<PrivateKey> => {
  const bytes = await readFile(file)
  if (isExposed(file, (await stat(file)).mode)) {
    throw new Error(
      "other users may read it; run chmod 600 on it if you still trust the key, or delete it to get a new peer id"
    )
  }
  try {
    return privateKeyFromProtobuf(bytes)
  } catch {
    throw new Error("it does not contain a key; delete it to get a new peer id")
  }
}
