/** The forms in which people type gas, servers and peers. */
import { Effect, Schema } from "effect"
import { describe, expect, it } from "vitest"
import { HttpUrls, UrlsText } from "../../../src/chains/JoinFile.ts"
import { Multiaddress } from "../../../src/chains/Multiaddress.ts"
import { SourceRules } from "../../../src/domain/source/SourceChain.ts"
import { decodeConfiguration } from "../../../src/platform/config/ConfigurationFile.ts"
import { Mebibytes } from "../../../src/platform/config/TypedValues.ts"

const fields = {
  blockGas: Schema.BigIntFromString,
  verifierGas: Schema.Struct({ update: Schema.Natural }),
  idleSeconds: Schema.Natural,
  memory: Mebibytes,
  url: HttpUrls,
  urls: UrlsText,
  peer: Multiaddress,
  finality: SourceRules.fields.finality.schema
}

/** The value of a field, or why it is refused. */
const read = (name: keyof typeof fields, value: unknown) => {
  const decoded = decodeConfiguration(Schema.Struct({ [name]: fields[name] }), "gas.json")({ [name]: value })
  return Effect.runSync(Effect.match(decoded, { onSuccess: (file) => file[name], onFailure: ({ reason }) => reason }))
}

describe("gas", () => {
  it.each([
    ["30M", 30_000_000],
    ["30 million", 30_000_000],
    ["30 Mgas", 30_000_000],
    ["1.5 billion gas", 1_500_000_000],
    ["280,000", 280_000],
    ["450,980 gas", 450_980],
    ["300k", 300_000],
    ["3e7", 30_000_000]
  ])("may be written as %s", (text, gas) => {
    expect(read("blockGas", text)).toBe(BigInt(gas))
    expect(read("verifierGas", { update: text })).toEqual({ update: gas })
  })

  it("alone takes a multiple, which elsewhere may mean minutes or MiB", () => {
    expect(read("idleSeconds", "5m")).toMatch(/a whole number without a unit/)
    expect(read("memory", "512M")).toMatch(/a whole number of MiB without the unit/)
    expect(read("memory", "20,480")).toBe(20_480)
  })
})

it.each(
  [
    ["url", "localhost:8545", "http://localhost:8545"],
    ["url", "geth:8545/v1", "http://geth:8545/v1"],
    ["url", "[::1]:8545", "http://[::1]:8545"],
    ["urls", "10.0.0.7:8545, https://l1.example", "http://10.0.0.7:8545, https://l1.example"],
    ["url", ["https://l1.example", "127.0.0.1:8545"], "https://l1.example,http://127.0.0.1:8545"],
    ["peer", "prover.example:9000", "/dns4/prover.example/tcp/9000"],
    ["peer", "203.0.113.7:9000", "/ip4/203.0.113.7/tcp/9000"],
    ["peer", "[2001:db8::7]:9000", "/ip6/2001:db8::7/tcp/9000"],
    ["peer", "localhost:9000", "/ip4/127.0.0.1/tcp/9000"],
    ["finality", "64", 64]
  ] as const
)("the %s %s is read", (name, typed, value) => {
  expect(read(name, typed)).toBe(value)
})

it.each(
  [
    ["blockGas", "1,5M", /a comma is ambiguous/],
    ["blockGas", "1,500k", /a comma is ambiguous/],
    ["blockGas", "280.000", /a point is ambiguous/],
    ["blockGas", "0.0005k", /must be a whole number/],
    ["blockGas", "30 gwei", /an amount of ether/],
    ["url", "l1.example:8545", /begin it with https:\/\/, or with http:\/\//],
    ["url", "203.0.113.7:8545", /begin it with https:/],
    ["url", "l1.example/v3/KEY", /begin it with https:/],
    ["url", "localhost", /the scheme and the port are missing/],
    ["url", "ws://127.0.0.1:8546", /does not use WebSocket/],
    ["url", "https://me:se/cret@l1.example", /encode each \/ as %2F, # as %23, and \? as %3F/],
    ["url", "https://me:se#cret@l1.example/v3", /in a password, encode/],
    ["url", "https://l1.example,https://me:se?cret@l2.example", /in a password, encode/],
    ["url", "/data/geth.ipc", /does not use IPC/],
    ["peer", "prover.example", /the port is missing/],
    ["peer", "http://prover.example:9000", /leave out the scheme/],
    ["finality", "final", /"latest", or a depth in blocks/],
    ["finality", "-1", /"latest", or a depth in blocks/]
  ] as const
)("the %s %s is refused with its cause", (name, typed, cause) => {
  expect(read(name, typed)).toMatch(cause)
})
