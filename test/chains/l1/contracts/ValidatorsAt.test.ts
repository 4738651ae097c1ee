/** Reads the validators while they change. L1 is a STAND-IN that makes a block after each request. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { zeroAddress } from "viem"
import { validatorsAt } from "../../../../src/chains/l1/contracts/Getters.ts"
import { isStillActive } from "../../../../src/chains/l1/view/ActiveValidators.ts"
import { seatsReader } from "../../link/seats.ts"

const [former, foreign, next] = ["11", "22", "33"].map((byte) => `0x${byte.repeat(20)}`)

it.each([1, 2, 3])(
  "CP-8: a change of scheme in block %d never pairs its keys with the built-in one",
  async (change) => {
    let newest = 0
    const at = ({ blockNumber = newest }) => {
      newest++
      return seatsReader(blockNumber < change ? { seated: [foreign], scheme: former } : { seated: [next] })
    }
    const client = {
      getBlockNumber: async () => BigInt(newest++),
      readContract: (request) => at(request).readContract(request),
      multicall: (request) => at(request).multicall(request)
    }
    await expect(validatorsAt(client, "latest", { registry: zeroAddress })).rejects.toThrow("upgrade lignum")
    newest = change
    expect((await validatorsAt(client, "latest", { registry: zeroAddress })).publicKeys).toEqual([next])
  }
)

it.effect.each([
  ["has the same epoch", Effect.succeed({ epoch: 1n }), true],
  ["has a later epoch", Effect.succeed({ epoch: 2n }), false],
  ["cannot be read", Effect.fail("unknown scheme"), false]
])(
  "a view's validators are former ones unless L1 confirms them: it %s",
  ([, facts, isActive]) =>
    Effect.gen(function*() {
      expect(yield* isStillActive({ latest: Effect.void, factsAt: () => facts }, { epoch: 1n })).toBe(isActive)
    })
)
