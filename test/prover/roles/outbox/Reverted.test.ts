import { Duration, Effect } from "effect"
import { expect } from "vitest"
import { ModelChain } from "../../../../src/laboratory/ModelChain.ts"
import { makeOperator, simulatedAccount } from "../../../../src/laboratory/Simulation.ts"
import { settledTo, tip } from "../../../laboratory/simulation/sharingNodes.ts"
import { pass, virtual } from "../../../laboratory/simulation/virtual.ts"
import { deedsOf, defaultWorldOf } from "../../../laboratory/simulation/world.ts"

const world = defaultWorldOf("reverted", {
  ledger: { blockTime: Duration.seconds(5), length: 2 },
  chain: { emptyBlocks: Duration.seconds(12), gasPrice: 1_000n }
})

const isCheckpoint = ({ transaction }) => transaction.call.kind === "checkpoint"

virtual("ND-3: a confirmed update that reverts after a reorg is sent again", () =>
  Effect.gen(function*() {
    const chain = yield* ModelChain
    const settling = { blocksPerUpdate: 2, confirmations: 1 }
    const node = yield* makeOperator({ name: "alice", account: simulatedAccount(1), settling, l1Poll: "5 seconds" })
    yield* node.start
    yield* settledTo(2)
    yield* pass(30)
    expect(yield* node.store.allOutgoing).toMatchObject([{ state: "confirmed" }])

    const blocks = yield* chain.blocks
    const depth = blocks.length - blocks.findLastIndex(({ transactions }) => transactions.some(isCheckpoint))
    yield* chain.reorg(depth, (mined) => !isCheckpoint(mined))
    expect(yield* tip).toBe(0)
    yield* pass("3 minutes")
    expect(yield* deedsOf(node.account)).toEqual([expect.stringMatching(/^update to 2: /), "update to 2"])
  }).pipe(Effect.scoped, Effect.provide(world)))
