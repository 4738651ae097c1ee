import { expect, it } from "vitest"
import { likelyMistakes } from "../../../src/rollup/config/Mistakes.ts"
import { provideValidatorKey } from "../../../src/rollup/ValidatorKeyFile.ts"
import { run, useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

it.each([
  ["nothing in a sound file", {}],
  ["nothing at a sequencer's usual price", { floor: 20n * 10n ** 9n, blockGas: 22_000 }],
  ["nothing for a key that does not exist yet", { keyFile: "new.key" }],
  ["a price of 0", { floor: 0n }, /covers no proof/],
  ["wei in the place of gwei", { floor: 2n }, /pays 2 gwei, which covers no proof/],
  ["a price like L1's", { floor: 10n ** 9n }, /pays 1 ETH from the rollup's account/],
  ["two keys of one provider", { url: ["https://a.example/1", "https://A.example/2"] }, /names a\.example more than/],
  ["a validator's key", { keyFile: "validator.key" }, /is a validator's key/],
  ["the number of a validator's key", { keyFile: "bare.key" }, /is a validator's key/]
])("finds %s", async (_, given, ...expected) => {
  const { blockGas = 1e9, floor = 10n ** 6n, keyFile = "l1.key", url = "https://a.example,https://b.example" } = given
  write("l1.key", `0x${"01".repeat(32)}`)
  const validators = [await run(provideValidatorKey(at("validator.key")))]
  write("bare.key", Buffer.from(validators[0].secretKey.bytes).toString("hex"))
  const { all, grave } = await run(
    likelyMistakes({ blockGas, validators, proofSystems: [], l1: { keyFile, url }, price: { floor } }, at)
  )
  expect(all).toEqual(expected.map((text) => expect.stringMatching(text)))
  expect(grave).toEqual(given.url === undefined ? all : [])
})
