// @module-tag realtime
/** A stranger fills L1 blocks with logs of the real contracts. The only provider has Infura's limit on logs. */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { encodeFunctionData, toHex } from "viem"
import { readCredits } from "../accounting/credits.ts"
import { rewardVaultAbi } from "../../../../src/chains/l1/contracts/abi.ts"
import { operatorAccount } from "../../../../src/devnet/Chain.ts"
import { repeatedCalls } from "../crowds.ts"
import { plans } from "./profiles.ts"
import { withWholeRollup } from "./WholeRollup.ts"

/** A tenth of that limit, so that anvil is done in a second. */
const profile = { results: { ...plans["Infura's free plan"].results, most: 1_000 } }

const crowd = Effect.fnUntraced(function*(call, data, wei = 0) {
  const from = operatorAccount(5).account.address
  const hash = yield* call("eth_sendTransaction", { from, data, value: toHex(wei), gas: toHex(16_000_000) })
  yield* Effect.sleep("24 seconds")
  const { logs } = yield* call("eth_getTransactionReceipt", hash)
  assert.isAbove(logs.length, profile.results.most)
  return Number(logs[0].blockNumber)
})

const creditOf = (call, { vault }, account) => {
  const data = encodeFunctionData({ abi: rewardVaultAbi, functionName: "creditOf", args: [account] })
  return Effect.map(call("eth_call", { to: vault, data }, "latest"), BigInt)
}

it("settlement goes on through crowds of debts and deposits, also after a restart, and credits stay exact", () =>
  withWholeRollup(
    "crowded",
    profile,
    function*({ alarms, awaitEvent, call, deployment, makeProver, providerFor, ...rollup }) {
      const { account: { address }, register, start } = yield* makeProver(0)
      const { vault } = deployment
      const settling = { claimAtLeast: 10n ** 20n, redundancy: false, profitableOnly: false }
      const startAll = (posting) => {
        return Effect.map(
          Effect.all([rollup.startValidator(), rollup.startPoster(posting), start(settling)]),
          Effect.all
        )
      }
      yield* register
      // Nobody pays the fees, so the update leaves debts. Each payment of 2 wei then credits 1 wei to the prover.
      const stop = yield* startAll({ registersOnly: true })
      yield* awaitEvent("PotShort")
      const ofDebts = yield* crowd(call, repeatedCalls(600, vault, "fund()", 2), 1_200)
      yield* awaitEvent("StateUpdated")
      yield* crowd(call, repeatedCalls(600, vault, "endow()"))
      yield* awaitEvent("StateUpdated")
      yield* stop
      const stopAgain = yield* startAll()
      yield* Effect.all([awaitEvent("StateUpdated"), awaitEvent("StateUpdated"), Effect.sleep("90 seconds"), stopAgain])
      // A node that had another credit than L1 would raise `MoneyDiffers`.
      assert.deepStrictEqual([...alarms].filter((alarm) => !alarm.includes("VaultShort")), [])

      const sum = (credits) => credits.reduce((all, { amount = 0n }) => all + amount, 0n)
      const creditsBehind = (most) => {
        const { url, use } = providerFor(`rewards-${most}`, { results: { ...profile.results, most } })
        return use(readCredits({ deployment, url }, address, 86_400))
      }
      const credit = yield* creditOf(call, deployment, address)
      assert.strictEqual(sum(yield* creditsBehind(1_000)), credit)
      const partial = yield* creditsBehind(500)
      assert.deepStrictEqual(partial.filter(({ _tag }) => _tag === "LogsSkipped").map(({ at }) => at.block), [ofDebts])
      assert.strictEqual(sum(partial), credit - 600n)
    }
  ))
