import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { findSettledBlock } from "../../../src/rollup/locate/SettledBlock.ts"
import { behind, forked, pruned } from "../../../src/rollup/sources/Source.ts"

const header = { number: 8, timestamp: 500n, transactionsRoot: "0xabc" }

/** A STAND-IN for a node that has seen the settled block at height 492, and whose chain has `at492` there. */
const nodeWith = (at492, changes = {}) => ({
  block: (height) =>
    height !== 492 ? Effect.succeed({ hash: "0x0" }) : Effect.isEffect(at492) ? at492 : Effect.succeed({ hash: at492 }),
  findBlock: (hash) => Effect.succeed(hash === "0xabc" ? 492 : undefined),
  ...changes
})

const lacks = "the L2 node's chain lacks block 0xabc, which L1 has settled with batch 8"
const settled = { hash: "0xabc", height: 492 }
const isForked = forked(
  `${lacks}. The node is on another fork. Trust none of its recent blocks, and ask the rollup's team`
)
const isBehind = behind(`${lacks}. The node is behind, or its chain has rolled back. Wait until it has that block`)
const neverSeen = { findBlock: () => Effect.undefined }
const headAt = (timestamp) => ({ head: Effect.succeed({ timestamp }) })

it.effect.each([
  ["has the block", nodeWith("0xabc"), undefined, settled],
  ["gives headers", nodeWith("0x0", { header: nodeWith("0xabc").block }), undefined, settled],
  ["gives hashes", nodeWith("0x0", { hashes: nodeWith("0xabc").block }), undefined, settled],
  ["needs the height", nodeWith("0xabc", { findBlock: undefined }), 492, settled],
  ["needs the height, and gets none", nodeWith("0xabc", { findBlock: undefined }), undefined, isBehind],
  ["gets a false height", nodeWith("0xabc"), 400, isForked],
  ["has rolled back, and made another block", nodeWith("0xdef", headAt(1n)), undefined, isForked],
  ["has rolled back", nodeWith(Effect.fail(behind("")), headAt(400n)), undefined, isBehind],
  ["has pruned the block", nodeWith(Effect.fail(pruned(""))), undefined, isBehind],
  ["has not seen the block yet", nodeWith("0x0", { ...neverSeen, ...headAt(500n) }), undefined, isBehind],
  ["has only other, later blocks", nodeWith("0x0", { ...neverSeen, ...headAt(501n) }), undefined, isForked],
  ["fails", nodeWith(Effect.fail(forked("its own reason"))), undefined, forked("its own reason")]
])(
  "the settled block of a node that %s",
  ([, node, heightHint, expected]) =>
    Effect.map(Effect.result(findSettledBlock(node, header, heightHint)), ({ failure, success }) => {
      expect(success ?? [failure.code, failure.reason]).toEqual(
        expected.code ? [expected.code, expected.reason] : expected
      )
    })
)
