/** Keys and passwords as people and other programs save them. */
import { Effect, Redacted } from "effect"
import { createCipheriv, pbkdf2Sync } from "node:crypto"
import { truncateSync } from "node:fs"
import { keccak256 } from "viem"
import { describe, expect, it } from "vitest"
import { readAccountKey } from "../../../src/chains/l1/account/AccountKey.ts"
import { AskPassword } from "../../../src/platform/config/AskPassword.ts"
import { readNewPassword } from "../../../src/platform/config/Password.ts"
import { readSecret } from "../../../src/platform/net/SecureSocket.ts"
import { encodings, refusal, run, useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

const digits = "c0de".repeat(16)
const key = `0x${digits}`

/** Encrypts as the specification says, with one round of PBKDF2. */
const keystoreOf = (password, secret = digits) => {
  const salt = Buffer.alloc(32, 1)
  const iv = Buffer.alloc(16, 2)
  const stretched = pbkdf2Sync(password, salt, 1, 32, "sha256")
  const ciphertext = createCipheriv("aes-128-ctr", stretched.subarray(0, 16), iv).update(Buffer.from(secret, "hex"))
  const crypto = {
    cipher: "aes-128-ctr",
    cipherparams: { iv: iv.toString("hex") },
    ciphertext: ciphertext.toString("hex"),
    kdf: "pbkdf2",
    kdfparams: { c: 1, prf: "hmac-sha256", dklen: 32, salt: salt.toString("hex") },
    mac: keccak256(Buffer.concat([stretched.subarray(16), ciphertext])).slice(2)
  }
  return { version: 3, crypto }
}

const reading = (content, password) =>
  Effect.map(
    readAccountKey({
      keyFile: write("l1.key", content),
      passwordFile: password === undefined ? undefined : write("password", password)
    }),
    Redacted.value
  )

describe("a plain key", () => {
  it.each([digits, `0X${digits.toUpperCase()}`, `"${key}"\n`, ` ${key} \n\n`])(
    "is read in the form %j",
    async (text) => {
      expect(await run(reading(text))).toBe(key)
      expect(Buffer.from(Redacted.value(await run(readSecret(at("l1.key"))))).toString("hex")).toBe(digits)
    }
  )

  it.each(Object.entries(encodings))(
    "is read in %s",
    async (_, encode) => expect(await run(reading(encode(`${key}\n`)))).toBe(key)
  )

  it.each([
    [`0x${"0".repeat(64)}`, /its number is 0/],
    ["f".repeat(64), /its number is too large/],
    [key.slice(0, -1), /64 hexadecimal digits, but it has 63$/],
    [key.slice(0, 42), /as an address does/],
    ["code ".repeat(12), /seed phrase/],
    [`${key}\n${key}`, /several lines/],
    ["", /it is empty/]
  ])("is refused with its cause, and is not shown: case %#", async (text, cause) => {
    const message = await refusal(reading(text))
    expect(message).toMatch(/l1\.key: it has no private key: /)
    expect(message).toMatch(cause)
    expect(message).not.toMatch(/c0dec0de|code code/)
  })

  it("is refused above 1 MB", async () => {
    truncateSync(write("large.key", key), 100e6)
    expect(await refusal(readAccountKey({ keyFile: at("large.key") }))).toMatch(/large\.key: it is larger than 1 MB/)
  })
})

describe("an encrypted key", () => {
  it("opens with `Crypto`, as ethers writes it", async () => {
    const { crypto, version } = keystoreOf("open")
    expect(await run(reading({ version, Crypto: crypto }, "open"))).toBe(key)
  })

  it("opens without its leading zero bytes, as geth once wrote it", async () => {
    expect(await run(reading(keystoreOf("open", digits.slice(4)), "open"))).toBe(`0x0000${digits.slice(4)}`)
  })

  it("is refused with the field that is damaged", async () => {
    const { crypto, version } = keystoreOf("open")
    expect(await refusal(reading({ version, crypto: { ...crypto, mac: "00" } }, "open"))).toMatch(
      /it is damaged.*`crypto\.mac` is missing or wrong/
    )
  })

  it("is refused if it has the key 0", async () => {
    expect(await refusal(reading(keystoreOf("open", "0".repeat(64)), "open"))).toMatch(/its number is 0/)
  })

  it.each(Object.entries(encodings))("opens with both files in %s", async (_, encode) => {
    expect(await run(reading(encode(JSON.stringify(keystoreOf("sésame"))), encode("sésame\n")))).toBe(key)
  })

  const utf16 = encodings["UTF-16 of PowerShell"]("open\n")

  it.each([
    ["exactly", " open ", " open \r\n"],
    ["trimmed", "open", " open \n"],
    ["from the first line", "open", "open\nsecond account's\n"],
    ["from all lines", "open\nsesame", "open\nsesame\n"],
    ["normalised", "sésame", "se\u0301same\n"],
    ["from Windows-1252", "sésame", Buffer.from("sésame", "latin1")],
    ["from UTF-16 without a mark", "open", Buffer.from("open\n", "utf16le")],
    ["from UTF-16 that was taken for UTF-8", new TextDecoder().decode(utf16).trim(), utf16]
  ])(
    "opens with a password that is read %s",
    async (_, password, file) => expect(await run(reading(keystoreOf(password), file))).toBe(key)
  )

  it("opens with a typed password, exactly or trimmed", async () => {
    const typing = Effect.provideService(AskPassword, () => Effect.succeedSome(Redacted.make("open ")))
    for (const password of ["open ", "open"]) expect(await run(typing(reading(keystoreOf(password))))).toBe(key)
  })

  it("gets the exact password when it is made", async () => {
    expect(Redacted.value(await run(readNewPassword(write("password", " open \r\n\r\n"))))).toBe(" open ")
  })
})
