// @module-tag realtime
/** The schedule of `op-evm` on two real op-geth, each behind its own op-node. SP1's program runs natively. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { pad } from "viem"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { hasGo } from "../../support/go.ts"
import { hasRust } from "../../support/rust.ts"
import { until } from "../../support/until.ts"
import { costlyAccounts, randomLoad } from "../evm/costlyWork.ts"
import { signBatches } from "../evm/signedBatches.ts"
import { publishedSchedule } from "../sp1/schedules.ts"
import { freeUrl } from "./chain.ts"
import { startDrivenChain } from "./DrivenChain.ts"
import { commandAt, sourceAt, startJudge, witnessOf } from "./judge.ts"
import { connect } from "./tools.ts"
import { alloc, deposit, depositor, makeRandomBlocks } from "./traffic.ts"

it.live.skipIf(!hasGo || !hasRust)(
  "two validators sign the same batches of 500 blocks, and the program accepts each",
  () =>
    Effect.gen(function*() {
      const random = seededRandom(process.env.LIGNUM_TEST_SEED ?? "1", "surcharges")
      const chain = yield* startDrivenChain({ ...alloc, ...costlyAccounts })
      const second = yield* chain.startNode("second", yield* freeUrl, yield* freeUrl)
      // This deposit fails before its execution, because it lacks the ether.
      yield* chain.sendToL1(depositor, deposit(chain.portal, 0n, { to: pad("0x0a", { size: 20 }), value: 10n ** 30n }))
      // Signed transactions and deposits have costly calls. The random blocks come last, because they change the
      // settings.
      for (let i = 0; i < 150; i++) {
        if (random.chance(1, 3)) yield* chain.sendToL1(depositor, deposit(chain.portal, 0n, randomLoad(random)))
        yield* chain.makeBlock([randomLoad(random)])
      }
      yield* makeRandomBlocks(chain, random, 362)
      yield* chain.finalize
      const replica = connect(second.execution, 0)
      yield* until(
        "the second node has all blocks",
        async () => (await replica.getBlock({ blockTag: "finalized" })).number >= 512n,
        { within: "10 minutes" }
      )

      const nodes = [chain.urls, [second.execution, second.opNode, chain.urls[2]]].map(commandAt)
      const rollup = {
        source: { kind: "command", inbox: true, height: 1 },
        blockGas: 120_000_000,
        blockTime: "10 minutes"
      }
      const batches = yield* signBatches({
        height: 501,
        nodes,
        rollup,
        schedule: publishedSchedule("op-evm/schedule.json")
      })
      assert.isAbove(batches.filter(({ surcharge }) => surcharge > 1_000_000).length, 10)

      const source = yield* sourceAt(chain.urls)
      const judge = yield* startJudge
      for (const [parent, { header, height }] of Array.window(batches, 2)) {
        const from = parent.height + 1
        const { answer } = yield* judge.prove(chain.files, source, from, yield* witnessOf(source, from, height), {
          parent: parent.header,
          header
        })
        assert.deepStrictEqual(answer, { accepted: true }, `batch ${header.number}`)
      }
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)
