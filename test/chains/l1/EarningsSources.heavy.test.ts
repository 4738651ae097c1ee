// @module-tag realtime
/** Confirmed earnings of a whole node on the real contracts, in virtual time. */
import { assert, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { encodeFunctionData } from "viem"
import { slot, withVirtualRollup } from "../../../bench/requests/VirtualRollup.ts"
import { rewardVaultAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { ProviderOf } from "../../../src/chains/l1/providers/HttpProvider.ts"
import { ProviderError } from "../../../src/chains/l1/providers/Provider.ts"
import { makeEarningsSources } from "../../../src/chains/l1/providers/EarningsSources.ts"
import { operatorAccount } from "../../../src/devnet/Chain.ts"
import { toAddress } from "../../../src/domain/Hash.ts"

const options = { seed: "witnesses", blockTime: Duration.seconds(30), checkpointInterval: 1, blocksPerUpdate: 1 }

it(
  "each host states the vault's credits, also if it gives the logs of only ten blocks",
  { timeout: 120_000 },
  () =>
    withVirtualRollup(options, ({ anvil, postCheckpoint, startNode, world: { deployment } }) =>
      Effect.gen(function*() {
        yield* Effect.scoped(Effect.gen(function*() {
          yield* startNode([anvil])
          yield* Effect.replicateEffect(postCheckpoint, 3)
          yield* Effect.sleep(10 * slot)
        }))
        yield* Effect.sleep(70 * slot)

        const narrow = (request) => {
          const [{ fromBlock, toBlock }] = request.params
          return toBlock - fromBlock >= 10
            ? Effect.fail(new ProviderError({ reason: "block range too wide", code: -32_602 }))
            : anvil(request)
        }
        const account = toAddress(operatorAccount(0).account.address)
        const earningsSources = yield* makeEarningsSources(["http://wide/a", "http://wide/b", "http://narrow"], {
          ...deployment,
          account
        }).pipe(
          Effect.provideService(ProviderOf, (url) => ({ name: url, request: url.includes("narrow") ? narrow : anvil }))
        )
        const data = encodeFunctionData({ abi: rewardVaultAbi, functionName: "creditOf", args: [account] })
        const credit = BigInt(
          String(yield* anvil({ method: "eth_call", params: [{ to: deployment.vault, data }, "latest"] }))
        )
        assert.deepStrictEqual([earningsSources.length, credit > 0n], [2, true])
        for (const { earned, finalized } of earningsSources) {
          const to = yield* finalized
          assert.isAtMost(to, Number(yield* anvil({ method: "eth_blockNumber" })) - 64)
          assert.strictEqual((yield* earned({ from: deployment.block, to })).amount, credit)
        }
      }))
)
