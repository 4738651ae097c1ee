// @module-tag realtime
import { it } from "@effect/vitest"
import { Effect } from "effect"
import { toHex } from "viem"
import { compareSettled } from "../../rollup/rpc/compareSettled.ts"
import { startChain } from "./chain.ts"

it.live.each([1, 2])(
  "/settled answers as a geth whose chain ends at the settled block, with seed %d",
  (seed) =>
    Effect.gen(function*() {
      const geth = yield* startChain({})
      const { client, url } = geth
      const transact = async ({ value = 0, ...fields }) =>
        (await geth.makeBlock([{ ...fields, value: BigInt(value) }]))[0]
      const rewind = (height) => client.request({ method: "debug_setHead", params: [toHex(height)] })
      yield* compareSettled({ url, transact, mark: () => client.getBlockNumber(), rewind }, seed, 900)
    }).pipe(Effect.scoped)
)
