import { assert, describe, it } from "@effect/vitest"
import { createPublicClient, custom } from "viem"
import { findNonceUse } from "../../../src/chains/l1/account/OwnTransactions.ts"
import { HistoryMissing, ProvidersFail } from "../../../src/chains/l1/providers/Provider.ts"
import { prover } from "../../domain/builders.ts"

describe("finding the transaction of a nonce", () => {
  it("says how far it got if the provider keeps the state of 128 blocks, but not after a passing failure", async () => {
    const findWith = (error: Error) => {
      const request = ({ method, params }: { readonly method: string; readonly params: Array<string> }) => {
        if (method === "eth_blockNumber") return Promise.resolve("0x3e8")
        return Number(params[1]) < 1_000 - 128 ? Promise.reject(error) : Promise.resolve("0x1")
      }
      return findNonceUse(createPublicClient({ transport: custom({ request }, { retryCount: 0 }) }), prover(1), 0)
    }
    const failures = [{ provider: "1", reason: "an error" }]
    assert.deepStrictEqual(await findWith(new HistoryMissing({ failures })), { hash: undefined, block: 1_000 - 127 })
    assert.include(await findWith(new ProvidersFail({ failures })).catch(String), "an error")
  })

  it("says how far it got if the block is too large, but not after one failure", async () => {
    const findWith = (refusals) => {
      const request = async ({ method, params }) => {
        if (method === "eth_blockNumber") return "0x3e8"
        if (method !== "eth_getBlockByNumber") return Number(params[1]) >= 990 ? "0x1" : "0x0"
        if (params[1] === true && refusals-- > 0) throw new ProvidersFail({ failures: [] })
        return { number: params[0], transactions: [] }
      }
      return findNonceUse(createPublicClient({ transport: custom({ request }, { retryCount: 0 }) }), prover(1), 0)
    }
    assert.deepStrictEqual(await findWith(Infinity), { hash: undefined, block: 990 })
    assert.isUndefined(await findWith(1))
  })

  it("says how far it got if the provider answers 0 for pruned states, as Besu does, but not if it only lies", async () => {
    const missing = new HistoryMissing({ failures: [] })
    const findWith = (kept: number, code: () => Promise<string>) => {
      const request = async ({ method, params }) => {
        if (method === "eth_getCode") return code()
        if (method === "eth_getBlockByNumber") return { number: params[0], transactions: [] }
        return method === "eth_blockNumber" ? "0x3e8" : Number(params[1]) > 1_000 - kept ? "0x1" : "0x0"
      }
      return findNonceUse(createPublicClient({ transport: custom({ request }, { retryCount: 0 }) }), prover(1), 0)
    }
    assert.deepStrictEqual(await findWith(512, async () => "0x"), { hash: undefined, block: 489 })
    assert.deepStrictEqual(await findWith(64, () => Promise.reject(missing)), { hash: undefined, block: 937 })
    assert.isUndefined(await findWith(64, async () => "0x"))
  })

  it("stops after one request if the provider names an impossible block", async () => {
    const asked: Array<string> = []
    const request = ({ method }: { readonly method: string }) => {
      asked.push(method)
      return Promise.resolve(method === "eth_blockNumber" ? `0x${"f".repeat(250)}` : "0x1")
    }
    const failure = await findNonceUse(createPublicClient({ transport: custom({ request }) }), prover(1), 0).then(
      () => undefined,
      String
    )
    assert.match(failure ?? "it found something", /newest block is 1\.\d+e\+301/)
    assert.deepStrictEqual(asked, ["eth_blockNumber"])
  })
})
