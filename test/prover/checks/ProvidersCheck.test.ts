// @module-tag realtime
/** A node starts if one of its providers is sound, and exits only if waiting cannot help. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { toHex } from "viem"
import { toAddress, toHex32 } from "../../../src/domain/Hash.ts"
import { providersCheck } from "../../../src/prover/checks/ProvidersCheck.ts"
import { startHostileProvider } from "../../e2e/attacks/hostileProvider.ts"

const deployment = { chainId: 1, registry: toAddress(`0x${"c0".repeat(20)}`) }

const sound = { chain: 1, block: 100, age: 0, code: "0x00", status: 200 }
const kinds = {
  sound,
  syncing: { ...sound, block: 0, age: 86_400, code: "0x" },
  empty: { ...sound, code: "0x" },
  foreign: { ...sound, chain: 5 },
  spent: { ...sound, status: 403 }
}

const start = Effect.fnUntraced(function*(kind: keyof typeof kinds) {
  const { age, block, chain, code, status } = kinds[kind]
  const provider = yield* startHostileProvider("nowhere")
  const timestamp = toHex(Math.floor(Date.now() / 1_000) - age)
  provider.lie("eth_getBlockByNumber", () => ({ number: toHex(block), hash: toHex32(BigInt(block)), timestamp }))
  provider.lie("eth_chainId", () => toHex(chain))
  provider.lie("eth_getCode", () => code)
  provider.answerWith = status
  return provider.url
})

const table: ReadonlyArray<readonly [providers: ReadonlyArray<keyof typeof kinds>, condition: string | undefined]> = [
  [["sound", "sound"], undefined],
  [["syncing", "sound"], "ProviderFailing"],
  [["empty", "sound"], "ProviderFailing"],
  [["foreign", "sound"], "ProviderFailing"],
  [["spent", "sound"], "ProviderFailing"],
  [["syncing"], "L1Unavailable"],
  [["empty", "spent"], "L1Unavailable"],
  [["foreign", "spent"], "L1Unavailable"],
  [["foreign", "foreign"], "ChainDiffers"],
  // The check of the contracts then says that they are missing.
  [["empty", "empty"], undefined]
]

for (const [providers, condition] of table) {
  it.live(`${providers.join(" and ")}: ${condition ?? "the providers are not at fault"}`, () =>
    Effect.gen(function*() {
      const urls = yield* Effect.forEach(providers, start)
      const found = yield* providersCheck(urls, deployment as never).look
      assert.strictEqual(found?._tag, condition)
      if (found !== undefined) assert.include(JSON.stringify(found), new URL(urls[0]!).host)
    }))
}
