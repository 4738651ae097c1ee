import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Redacted } from "effect"
import { expect, it } from "vitest"
import { GivenSecrets } from "../../src/platform/config/GivenSecrets.ts"
import { encodeValidatorKey, readValidatorKey } from "../../src/rollup/ValidatorKeyFile.ts"

const digits = "0a".repeat(32)

const read = (text) =>
  readValidatorKey("validator.key").pipe(
    Effect.match({ onSuccess: encodeValidatorKey, onFailure: ({ message }) => message }),
    Effect.provideService(GivenSecrets, new Map([["validator.key", Redacted.make(text)]])),
    Effect.provide(NodeServices.layer),
    Effect.runPromise
  )

it.each([
  [`secp256k1:0x${digits}`, `secp256k1:0x${digits}`],
  [`\ufeff "SECP256K1: ${digits.toUpperCase()}"\r\n`, `secp256k1:0x${digits}`],
  [`secp256k1:0x${"f0".repeat(32)}`, `secp256k1:0x${"f0".repeat(32)}`],
  [`0x${digits}\n`, `0x${digits}`],
  [`sphincs:0x${digits}`, expect.stringMatching(/unknown signature scheme.*upgrade lignum/)],
  ["secp256k1:0x0a", expect.stringContaining("expected 0x and 64 hexadecimal digits")]
])("reads the key file %j", async (text, expected) => {
  expect(await read(text)).toEqual(expected)
})
