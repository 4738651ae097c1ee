/** The provider is a STAND-IN for geth, where a call with fees takes more gas, because only then the vault refunds it. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { createPublicClient, custom, RpcRequestError } from "viem"
import { ranOutOfGas } from "../../../src/chains/l1/gas/OutOfGas.ts"
import { callWithFees, estimateWithFees } from "../../../src/chains/l1/gas/PricedCall.ts"
import { account, rival } from "./logs/standInL1.ts"

const refusal = (message) => new RpcRequestError({ body: {}, url: "", error: { code: -32_000, message } })

const clientWith = (balance) => {
  const request = async ({ method, params: [{ gas = Infinity, maxFeePerGas = 0 }] }) => {
    if (method === "eth_getBlockByNumber") return { baseFeePerGas: "0x1", transactions: [] }
    const needed = maxFeePerGas > 0 ? 1_015_000 : 1_000_000
    if (method === "eth_estimateGas") {
      if (needed * maxFeePerGas > balance) throw refusal("gas required exceeds allowance (50)")
      return `0x${needed.toString(16)}`
    }
    if (gas * maxFeePerGas > balance) throw refusal("insufficient funds for gas * price + value")
    if (gas < needed) throw refusal("out of gas")
    return "0x"
  }
  return createPublicClient({ transport: custom({ request }, { retryCount: 0 }) })
}

for (
  const [name, gas, balance, expected] of [
    ["a limit that only the refund exceeds", 1_000_000n, 1e18, true],
    ["a sufficient limit", 1_015_000n, 1e18, false],
    ["a far lower limit of an empty account", 100_000n, 0, true],
    ["a sufficient limit of an empty account", 1_015_000n, 0, false]
  ]
) {
  it.live(`judges ${name}`, () =>
    Effect.map(ranOutOfGas(clientWith(balance), { account, to: rival, gas }), (found) => assert.equal(found, expected)))
}

it("estimates with fees, unless the account cannot pay them", async () => {
  const estimate = (balance) => estimateWithFees(clientWith(balance), { account, to: rival }, { blockTag: "latest" })
  assert.deepEqual([await estimate(1e18), await estimate(100)], [1_015_000n, 1_000_000n])
})

it("tries a gas limit with fees, unless the account cannot pay them", async () => {
  const fits = (balance, gas) =>
    callWithFees(clientWith(balance), { account, to: rival }, gas).then(() => true, () => false)
  const found = [await fits(1e18, 1_000_000n), await fits(1e18, 1_015_000n), await fits(100, 1_000_000n)]
  assert.deepEqual(found, [false, true, true])
})
