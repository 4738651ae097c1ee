/**
 * Encrypted private keys: Web3 Secret Storage, version 3, as geth, Foundry, ethers and other wallets write it.
 */
import { scryptAsync } from "@noble/hashes/scrypt.js"
import { Effect, Option, Predicate, Redacted, Result, Schema } from "effect"
import { createCipheriv, createDecipheriv, pbkdf2, randomBytes, randomUUID, scrypt } from "node:crypto"
import { promisify } from "node:util"
import { keccak256 } from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { type Address, toAddress } from "../../../domain/Hash.ts"
import { faultsOf } from "../../../platform/config/SchemaFaults.ts"
import { parseJson, placeOf } from "../../../platform/config/JsonText.ts"

/** The key cannot be decrypted. The message says why. */
export class KeystoreLocked extends Schema.TaggedError<KeystoreLocked>()("KeystoreLocked", { reason: Schema.String }) {
  override get message() {
    return this.reason
  }
}

/** Returns the schema of a string that matches a pattern of hex digits. */
const digits = (pattern: RegExp) => Schema.String.check(Schema.isPattern(pattern))
const Salt = digits(/^([0-9a-f]{2})+$/i)
const Hex16 = digits(/^[0-9a-f]{32}$/i)
const Hex32 = digits(/^[0-9a-f]{64}$/i)

/** The maximum memory that deriving a key from a password may take, in bytes. Typical files take 256 MiB. */
const maxMemory = 2 ** 30

/** The schema of a keystore's scrypt parameters. `n` must be a power of two, and the memory needed less than 1 GiB. */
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

/** Early releases of geth left out the zero bytes at the beginning of a key. */
const Ciphertext = digits(/^([0-9a-f]{2}){16,32}$/i)

const common = {
  cipher: Schema.Literal("aes-128-ctr"),
  cipherparams: Schema.Struct({ iv: Hex16 }),
  ciphertext: Ciphertext,
  mac: Hex32
}

const Keystore = Schema.Struct({
  version: Schema.Literal(3),
  crypto: Schema.Union([
    Schema.Struct({ ...common, kdf: Schema.Literal("scrypt"), kdfparams: Scrypt }),
    Schema.Struct({ ...common, kdf: Schema.Literal("pbkdf2"), kdfparams: Pbkdf2 })
  ])
})

/** Parses a keystore's text. ethers and MyEtherWallet write `Crypto` for `crypto`. */
const parseKeystore = (text: string): Result.Result<unknown, string> =>
  Result.map(
    parseJson(text),
    ({ json }) => Predicate.hasProperty(json, "Crypto") ? { crypto: json.Crypto, ...json } : json
  )

const fromHex = (text: string) => Buffer.from(text, "hex")

/** Derives a 32-byte key from a password with scrypt: natively, or in JavaScript if OpenSSL refuses the parameters. */
const deriveScryptKey = ({ n, p, r, salt }: typeof Scrypt.Type, password: string): Promise<Uint8Array> =>
  // OpenSSL refuses parameters that eth-account writes: it wants n < 2^(16 r).
  Math.log2(n) < 16 * r
    ? new Promise((resolve, reject) =>
      scrypt(
        password,
        fromHex(salt),
        32,
        { N: n, r, p, maxmem: 2 * maxMemory },
        (error, key) => error === null ? resolve(key) : reject(error)
      )
    )
    : scryptAsync(password, fromHex(salt), { N: n, r, p, dkLen: 32, maxmem: 2 * maxMemory })

/** Returns a keystore's MAC as hex without `0x`: keccak256 of the derived key's second 16 bytes and the ciphertext. */
const macOf = (stretched: Uint8Array, ciphertext: Uint8Array): string =>
  keccak256(Buffer.concat([stretched.subarray(16, 32), ciphertext])).slice(2)

/** Whether a file's text is a keystore, and not a plain key. */
export const isKeystore = (text: string): boolean => /^[{/]/.test(text) && text.includes("{")

const WithAddress = Schema.Struct({ address: digits(/^(0x)?[0-9a-f]{40}$/i) })

/** Returns the address in a keystore's text, if it has one. geth writes it, and `cast wallet` does not. */
export const keystoreAddress = (text: string): Option.Option<Address> =>
  Result.getSuccess(parseKeystore(text)).pipe(
    Option.flatMap(Schema.decodeUnknownOption(WithAddress)),
    Option.map(({ address }) => toAddress(`0x${address.replace(/^0x/i, "")}`))
  )

/** Derives the decryption key from a password, with the keystore's own function. */
const deriveKey = ({ crypto }: typeof Keystore.Type, password: string): Promise<Uint8Array> =>
  crypto.kdf === "scrypt"
    ? deriveScryptKey(crypto.kdfparams, password)
    : promisify(pbkdf2)(password, fromHex(crypto.kdfparams.salt), crypto.kdfparams.c, 32, "sha256")

/** Decrypts a private key with the first password that fits. Each takes a second or two, as is its purpose. */
export const decryptKey = Effect.fnUntraced(
  function*(text: string, ...passwords: ReadonlyArray<Redacted.Redacted<string>>) {
    const json = yield* Effect.mapError(
      Effect.fromResult(parseKeystore(text)),
      (reason) => new KeystoreLocked({ reason })
    )
    // The schema's own message would show the file's content.
    const keystore = yield* Effect.mapError(
      Schema.decodeUnknownEffect(Keystore)(json),
      ({ issue }) => {
        const place = placeOf(faultsOf(issue)[0]?.path ?? [])
        const field = place === "" ? "" : `: \`${place}\` is missing or wrong`
        return new KeystoreLocked({
          reason: `it is damaged, or no encrypted key of version 3, as geth and \`cast wallet\` write it${field}`
        })
      }
    )
    const { cipherparams, mac } = keystore.crypto
    const ciphertext = fromHex(keystore.crypto.ciphertext)
    for (const password of passwords) {
      const stretched = yield* Effect.promise(() => deriveKey(keystore, Redacted.value(password)))
      if (macOf(stretched, ciphertext) !== mac.toLowerCase()) continue
      const decipher = createDecipheriv("aes-128-ctr", stretched.subarray(0, 16), fromHex(cipherparams.iv))
      return Redacted.make(`0x${decipher.update(ciphertext, undefined, "hex").padStart(64, "0")}` as const)
    }
    return yield* new KeystoreLocked({ reason: "the password is wrong, or the file is damaged" })
  }
)

/** The parameters with which geth protects keys. */
const gethScryptParameters = { n: 2 ** 18, r: 8, p: 1, dklen: 32 } as const

/** Encrypts a private key. Returns the text of its file. */
export const encryptKey = Effect.fnUntraced(
  function*(key: Redacted.Redacted<`0x${string}`>, password: Redacted.Redacted<string>) {
    const salt = randomBytes(32)
    const iv = randomBytes(16)
    const kdfparams = { ...gethScryptParameters, salt: salt.toString("hex") }
    const stretched = yield* Effect.promise(() => deriveScryptKey(kdfparams, Redacted.value(password)))
    const ciphertext = createCipheriv("aes-128-ctr", stretched.subarray(0, 16), iv).update(
      fromHex(Redacted.value(key).slice(2))
    )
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
  }
)
