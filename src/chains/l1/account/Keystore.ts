/**
 * Encrypted private keys: Web3 Secret Storage, version 3, as geth, Foundry and other wallets write it.
 */
import { scryptAsync } from "@noble/hashes/scrypt.js"
import { Effect, Option, Redacted, Schema } from "effect"
import { createCipheriv, createDecipheriv, pbkdf2, randomBytes, randomUUID, scrypt } from "node:crypto"
import { promisify } from "node:util"
import { keccak256 } from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { type Address, toAddress } from "../../../domain/Hash.ts"

/** The key cannot be decrypted. The message says why. */
export class KeystoreLocked extends Schema.TaggedError<KeystoreLocked>()("KeystoreLocked", { reason: Schema.String }) {
  override get message() {
    return this.reason
  }
}

const digits = (pattern: RegExp) => Schema.String.check(Schema.isPattern(pattern))
const Salt = digits(/^([0-9a-f]{2})+$/i)
const Hex16 = digits(/^[0-9a-f]{32}$/i)
const Hex32 = digits(/^[0-9a-f]{64}$/i)

/** The most memory that a password may take, in bytes. The usual files take 256 MiB. */
const maxMemory = 2 ** 30

const Scrypt = Schema.Struct({
  n: Schema.Int.check(Schema.makeFilter((n: number) => n > 1 && Number.isInteger(Math.log2(n)))),
  r: Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 64 })),
  p: Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 64 })),
  dklen: Schema.Literal(32),
  salt: Salt
}).check(Schema.makeFilter(({ n, r }) => 128 * n * r < maxMemory))

const Pbkdf2 = Schema.Struct({
  c: Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 10_000_000 })),
  prf: Schema.Literal("hmac-sha256"),
  dklen: Schema.Literal(32),
  salt: Salt
})

const common = { cipher: Schema.Literal("aes-128-ctr"), cipherparams: Schema.Struct({ iv: Hex16 }), ciphertext: Hex32, mac: Hex32 }

const Keystore = Schema.fromJsonString(Schema.Struct({
  version: Schema.Literal(3),
  crypto: Schema.Union([
    Schema.Struct({ ...common, kdf: Schema.Literal("scrypt"), kdfparams: Scrypt }),
    Schema.Struct({ ...common, kdf: Schema.Literal("pbkdf2"), kdfparams: Pbkdf2 })
  ])
}))

const fromHex = (text: string) => Buffer.from(text, "hex")

const stretchByScrypt = ({ n, p, r, salt }: typeof Scrypt.Type, password: string): Promise<Uint8Array> =>
  // OpenSSL refuses parameters that eth-account writes: it wants n < 2^(16 r).
  Math.log2(n) < 16 * r
    ? new Promise((resolve, reject) =>
      scrypt(password, fromHex(salt), 32, { N: n, r, p, maxmem: 2 * maxMemory }, (error, key) => error === null ? resolve(key) : reject(error))
    )
    : scryptAsync(password, fromHex(salt), { N: n, r, p, dkLen: 32, maxmem: 2 * maxMemory })

const macOf = (stretched: Uint8Array, ciphertext: Uint8Array): string => keccak256(Buffer.concat([stretched.subarray(16, 32), ciphertext])).slice(2)

/** Whether a file's text is a keystore, and not a plain key. */
export const isKeystore = (text: string): boolean => text.startsWith("{")

const WithAddress = Schema.fromJsonString(Schema.Struct({ address: digits(/^(0x)?[0-9a-f]{40}$/i) }))

/** The account of an encrypted key, if the file names it. geth does, and `cast wallet` does not. */
export const accountIn = (text: string): Option.Option<Address> =>
  Option.map(Schema.decodeOption(WithAddress)(text), ({ address }) => toAddress(`0x${address.replace(/^0x/i, "")}`))

/** Decrypts a private key. Takes a second or two, as is its purpose. */
export const decryptKey = Effect.fnUntraced(function*(text: string, password: Redacted.Redacted<string>) {
  // The schema's own message would show the file's content.
  const { crypto } = yield* Effect.mapError(
    Schema.decodeEffect(Keystore)(text),
    () => new KeystoreLocked({ reason: "it is damaged, or no encrypted key of version 3, as geth and `cast wallet` write it" })
  )
  const stretched = yield* Effect.promise(() =>
    crypto.kdf === "scrypt"
      ? stretchByScrypt(crypto.kdfparams, Redacted.value(password))
      : promisify(pbkdf2)(Redacted.value(password), fromHex(crypto.kdfparams.salt), crypto.kdfparams.c, 32, "sha256")
  )
  const ciphertext = fromHex(crypto.ciphertext)
  if (macOf(stretched, ciphertext) !== crypto.mac.toLowerCase()) return yield* new KeystoreLocked({ reason: "the password is wrong, or the file is damaged" })
  const decipher = createDecipheriv("aes-128-ctr", stretched.subarray(0, 16), fromHex(crypto.cipherparams.iv))
  return Redacted.make(`0x${decipher.update(ciphertext, undefined, "hex")}` as const)
})

/** The parameters with which geth protects keys. */
const usual = { n: 2 ** 18, r: 8, p: 1, dklen: 32 } as const

/** Encrypts a private key. Returns the text of its file. */
export const encryptKey = Effect.fnUntraced(function*(key: Redacted.Redacted<`0x${string}`>, password: Redacted.Redacted<string>) {
  const [salt, iv] = [randomBytes(32), randomBytes(16)]
  const kdfparams = { ...usual, salt: salt.toString("hex") }
  const stretched = yield* Effect.promise(() => stretchByScrypt(kdfparams, Redacted.value(password)))
  const ciphertext = createCipheriv("aes-128-ctr", stretched.subarray(0, 16), iv).update(fromHex(Redacted.value(key).slice(2)))
  return JSON.stringify({
    // Wallets show the account without the password.
    address: privateKeyToAddress(Redacted.value(key)).slice(2).toLowerCase(),
    id: randomUUID(),
    version: 3,
    crypto: {
      cipher: "aes-128-ctr",
      cipherparams: { iv: iv.toString("hex") },
      ciphertext: ciphertext.toString("hex"),
      kdf: "scrypt",
      kdfparams,
      mac: macOf(stretched, ciphertext)
    }
  })
})
