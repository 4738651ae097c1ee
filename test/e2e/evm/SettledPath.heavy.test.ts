// @module-tag realtime
import { it } from "@effect/vitest"
import { Effect } from "effect"
import { toHex } from "viem"
import { compareSettled } from "../../rollup/rpc/compareSettled.ts"
import { startChain } from "./chain.ts"

/** geth refuses every range of logs from a tag of its head to a number, even to the head's own number. */
const startsAtHead = ({ method, params: [filter] }) =>
  method === "eth_getLogs" && /^(0x|earliest)/.test(filter.toBlock) && !/^(0x|earliest)/.test(filter.fromBlock)

it.live.each([1, 2])(
  "/settled answers as a geth whose chain ends at the settled block, with seed %d",
  (seed) =>
    Effect.gen(function*() {
      const geth = yield* startChain({})
      const { client, url } = geth
      const transact = async ({ value = 0, ...fields }) =>
        (await geth.makeBlock([{ ...fields, value: BigInt(value) }]))[0]
      const rewind = (height) => client.request({ method: "debug_setHead", params: [toHex(height)] })
      yield* compareSettled(
        { url, transact, mark: () => client.getBlockNumber(), rewind },
        seed,
        900,
        (call) => !startsAtHead(call)
      )
    }).pipe(Effect.scoped)
)
