// @module-tag realtime
/** A stranger fills blocks of a real geth under Amsterdam with the vault's logs. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { readFileSync } from "node:fs"
import { toHex } from "viem"
import { startRig } from "../../../bench/rig/Rig.ts"
import { rewardVaultAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { conditions } from "../../../src/domain/Condition.ts"
import { repeatedCalls } from "../../chains/l1/crowds.ts"
import { hasGo } from "../../support/go.ts"
import { startGeth } from "./Geth.ts"

const peakMiB = ({ pid }) => /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))[1] / 1_024

it.live.skipIf(!hasGo)(
  "a block with more logs than lignum reads stops no node, and each is paid exactly",
  () =>
    Effect.gen(function*() {
      const geth = yield* startGeth("Amsterdam")
      const { client } = geth
      const rig = yield* startRig({ l1: geth })
      const config = { settling: { redundancy: false, claimAtLeast: "100 ETH" } }
      const { vault } = rig.deployment
      const [first] = yield* rig.startNodes(1, { config })
      yield* rig.addBlocks(8)
      yield* rig.settled(8)

      // With longer slots, all four transactions get into one block.
      yield* Effect.andThen(geth.stop, geth.start(["--dev.period=8"]))
      const receipts = yield* Effect.promise(async () => {
        const [account] = await client.getAddresses()
        const nonce = await client.getTransactionCount({ address: account })
        const crowd = { account, chain: null, data: repeatedCalls(2_400, vault, "endow()"), gas: 14_900_000n }
        const hashes = await Promise.all(
          [0, 1, 2, 3].map((i) => client.sendTransaction({ ...crowd, nonce: nonce + i }))
        )
        return await Promise.all(hashes.map((hash) => client.waitForTransactionReceipt({ hash })))
      })
      const crowded = [...new Set(receipts.map(({ blockNumber }) => toHex(blockNumber)))]
      const logs = yield* Effect.promise(async () => {
        const params = [{ address: vault, fromBlock: crowded[0], toBlock: crowded.at(-1) }]
        const body = JSON.stringify({ jsonrpc: "2.0", id: 1, method: "eth_getLogs", params })
        return await (await fetch(geth.url, { method: "POST", headers: { "content-type": "application/json" }, body }))
          .text()
      })
      assert.deepStrictEqual([crowded.length, JSON.parse(logs).result.length], [1, 19_200])
      assert.isAbove(logs.length, 10 * 2 ** 20)
      yield* Effect.andThen(geth.stop, geth.start())

      yield* rig.addBlocks(8)
      yield* rig.settled(16)
      assert.isBelow(peakMiB(first), 500)
      yield* first.stop()
      const [second] = yield* rig.startNodes(1, { config })
      yield* rig.addBlocks(8)
      yield* rig.settled(24)

      const credits = (yield* rig.credits).filter(({ account }) => account === second.account)
      const earned = credits.reduce((sum, { amount }) => sum + amount, 0n)
      const creditOf = { address: vault, abi: rewardVaultAbi, functionName: "creditOf", args: [second.account] }
      assert.deepStrictEqual([earned > 0n, yield* Effect.promise(() => client.readContract(creditOf))], [true, earned])
      yield* rig.until("its books agree", Effect.map(second.state, ({ earnings }) => earnings?.claimable === earned))
      // geth restarted twice.
      const alarms = [...first.log, ...second.log].filter(({ code = "" }) =>
        code in conditions && code !== "L1Unavailable"
      )
      assert.deepStrictEqual(alarms, [])
    }).pipe(Effect.scoped)
)
