import { expect, it } from "vitest"
import { UnknownScheme } from "../../../src/domain/signatures/SignatureScheme.ts"

it("CP-8: the error for an unknown scheme names the scheme, and asks for an upgrade", () => {
  expect(new UnknownScheme({ scheme: "0xabcd" })).toMatchObject({
    _tag: "UnknownScheme",
    message: "the validators use the signature scheme 0xabcd, which this version cannot verify: upgrade lignum"
  })
})
