import { describe, expect, it } from "vitest"
import { Outgoing } from "../../../src/domain/outbox/Outgoing.ts"
import { fromJson } from "./json.ts"

const variant = (digit, cancels = false) => ({ raw: `0x0${digit}`, hash: `0x${digit.repeat(64)}`, cancels })
const stored = {
  kind: "update",
  key: "k",
  subject: "the update to block 6",
  block: null,
  nonce: 7,
  state: "pending",
  worth: null,
  expiresAt: null,
  variants: [variant("1")]
}

describe("a stored transaction", () => {
  it.each([
    ["update", "pending"],
    ["redundant", "confirmed"],
    ["announce", "abandoned"],
    ["revert", "pending"],
    ["claim", "pending"],
    ["flag", "pending"],
    ["book", "pending"]
  ])("of the kind %s can be read in the state %s", (kind, state) => {
    expect(fromJson(Outgoing, { ...stored, kind, state })).toEqual({ ...stored, kind, state })
  })

  it("keeps its block, its limits and its expiry", () => {
    const json = { ...stored, block: 6, worth: "8", mustPay: true, firstPay: "9", expiresAt: "10" }
    expect(fromJson(Outgoing, json)).toEqual({ ...json, worth: 8n, firstPay: 9n, expiresAt: 10n })
  })

  it.each([
    ["without a variant", [], "variants"],
    ["if a variant's hash is too short", [{ ...variant("1"), hash: "0x11" }], "hash"],
    ["if a variant's bytes are not hexadecimal", [{ ...variant("1"), raw: "signed" }], "raw"]
  ])("is refused %s", (_, variants, field) => {
    expect(() => fromJson(Outgoing, { ...stored, variants })).toThrow(field)
  })
})

describe("a transaction keeps its first hash as its id", () => {
  it.each([
    ["before any replacement", [], variant("1"), false],
    ["after two replacements", [variant("1"), variant("2")], variant("3"), false],
    ["after a cancellation", [variant("1"), variant("2")], variant("3", true), true]
  ])("%s", (_, earlier, last, isCancelled) => {
    const { cancelled, id, newest } = fromJson(Outgoing, { ...stored, variants: [...earlier, last] })
    expect([id, newest, cancelled]).toEqual([variant("1").hash, { ...last, nonce: 7 }, isCancelled])
  })
})
