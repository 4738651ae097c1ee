import { expect, it } from "vitest"
import { isSignedStatement, signStatement } from "../../src/domain/ValidatorStatement.ts"
import { validatorKeys } from "../../src/laboratory/ModelCertificates.ts"

it("a cached verdict holds only for its own signature, and a malformed key or signature is invalid", () => {
  const [{ publicKey, secretKey }] = validatorKeys("link", 1)
  const rollup = { chainId: 77, registry: `0x${"1".repeat(40)}`, genesis: `0x${"2".repeat(64)}` }
  const statement = { kind: "terms", rollup, text: "[]" }
  const signature = signStatement(secretKey, statement)
  const offers = [[publicKey, signature], [publicKey, "0x01"], ["0x01", signature]]
  expect(offers.map(([key, offered]) => isSignedStatement(key, statement, offered))).toEqual([true, false, false])
})
