/** The client is a STAND-IN that records its simulations. `../OutOfGas.test.ts` has viem's own. */
import { BaseError, ExecutionRevertedError, RpcRequestError } from "viem"
import { describe, expect, it } from "vitest"
import { callWithFees, estimateWithFees } from "../../../../src/chains/l1/gas/PricedCall.ts"

const call = { account: `0x${"12".repeat(20)}`, to: `0x${"34".repeat(20)}`, data: "0xabcd", value: 5n }
const fees = { maxFeePerGas: 14n }

const refusal = (message, data) => new RpcRequestError({ body: {}, url: "", error: { code: -32_000, message, data } })
const revertWithoutReason = new ExecutionRevertedError({ cause: refusal("execution reverted") })
const contractError = refusal("execution reverted", "0x12345678")
const timeout = new BaseError("the request took too long, so check the load balancer")

/** Returns a simulation's requests, and its result or error. The first requests fail with `errors`. */
const record = async (simulate, baseFeePerGas, errors) => {
  const requests = []
  const answer = async (request) => {
    const error = errors[requests.push(request) - 1]
    if (error !== undefined) throw error
    return 21_345n
  }
  const client = { getBlock: async () => ({ baseFeePerGas }), estimateGas: answer, call: answer }
  return { outcome: await simulate(client).catch((error) => error), requests }
}

describe.each([
  ["an estimate", (client) => estimateWithFees(client, call, { blockNumber: 9n }), { ...call, blockNumber: 9n }, [
    ["a refusal of the fees", refusal("insufficient funds for gas * price + value"), true],
    ["a gas cap from the balance", refusal("gas required exceeds allowance (50)"), true],
    ["a revert without a reason", revertWithoutReason, true],
    ["a contract's error", contractError, false],
    ["a request without an answer", timeout, false]
  ]],
  ["a call with a gas limit", (client) => callWithFees(client, call, 90_000n), { ...call, gas: 90_000n }, [
    ["too few funds", refusal("insufficient funds for gas * price + value"), true],
    ["too low a balance", refusal("insufficient sender balance"), true],
    ["a higher base fee", refusal("max fee per gas less than block base fee"), true],
    ["a higher base fee in one word", refusal("maxFeePerGas is below baseFee"), true],
    ["an up-front cost", refusal("Up-front cost is too high"), true],
    ["an upfront cost in one word", refusal("the upfront cost is too high"), true],
    ["too little gas", refusal("out of gas"), false],
    ["a revert without a reason", revertWithoutReason, false],
    ["a contract's error", contractError, false],
    ["a request without an answer", timeout, false]
  ]]
])("%s", (_, simulate, plain, failures) => {
  const priced = { ...plain, ...fees }
  const noFunds = refusal("insufficient funds")

  it.each([
    ["offers twice the base fee, and no tip", 7n, [], { outcome: 21_345n, requests: [priced] }],
    ["offers no fees at a base fee of 0", 0n, [], { outcome: 21_345n, requests: [plain] }],
    ["is not repeated on a chain without a base fee", null, [noFunds], { outcome: noFunds, requests: [plain] }],
    ["reports the failure of its second try", 7n, [noFunds, contractError], {
      outcome: contractError,
      requests: [priced, plain]
    }]
  ])("%s", async (_title, baseFee, errors, expected) => {
    expect(await record(simulate, baseFee, errors)).toEqual(expected)
  })

  for (const [failure, error, isRepeated] of failures) {
    it(`${isRepeated ? "is repeated without fees" : "fails"} after ${failure}`, async () => {
      const expected = isRepeated
        ? { outcome: 21_345n, requests: [priced, plain] }
        : { outcome: error, requests: [priced] }
      expect(await record(simulate, 7n, [error])).toEqual(expected)
    })
  }
})
