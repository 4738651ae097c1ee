import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { L1Unavailable } from "../../../src/chains/l1/L1.ts"
import { QuorumCertificate } from "../../../src/domain/Checkpoint.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { BatchStore } from "../../../src/rollup/validator/BatchStore.ts"
import { OldCheckpoints } from "../../../src/rollup/validator/OldCheckpoints.ts"
import { batchesUpTo, checkpointOf, genesis, root } from "./model.ts"

const certificate = new QuorumCertificate({ signature: "0x00", signers: 1n })
const batches = batchesUpTo(6)

/** Batch n has its checkpoint in L1's block 1,000,000 + 3,000 n. The rollup was deployed in block 0. */
const events = []
for (const batch of batches.slice(1)) {
  const checkpoint = checkpointOf(events.at(-1)?.checkpoint ?? root, batch)
  events.push({ _tag: "CheckpointRegistered", checkpoint, certificate, at: 1_000_000 + 3_000 * checkpoint.number })
}

/** Plays a validator that has the batches up to 2, and then learns only the checkpoint of batch 6. */
const catchUp = Effect.fnUntraced(function*({ keptFrom = 0, omitted }) {
  const store = yield* BatchStore.open(genesis, {})
  yield* store.put(batches.slice(1, 3))
  yield* store.followHead(events[1].checkpoint, events.slice(0, 2))
  yield* store.followHead(events[5].checkpoint, events.slice(5))
  let oldestAsked = Infinity
  const ask = (from, to) => {
    oldestAsked = Math.min(oldestAsked, from)
    if (from < keptFrom) return Effect.fail(new L1Unavailable({ operation: "logs", reason: "", historyMissing: true }))
    return Effect.succeed(
      events.filter(({ at, checkpoint }) => at >= from && at <= to && checkpoint.number !== omitted)
    )
  }
  const l1 = { deployedAt: 0, events: ask, latest: Effect.void }
  yield* new OldCheckpoints({ l1, store, genesis: root.id }).fetch({ block: { number: 1_019_999 } })
  return { oldestAsked, live: (yield* store.liveFrom(0)).map(({ checkpoint }) => checkpoint.number) }
}, Effect.provide(layerSqlite(":memory:")))

it.effect.each([
  ["keeps all logs", {}, { oldestAsked: 1_008_000, live: [1, 2, 3, 4, 5, 6] }],
  [
    "keeps only the logs of the missed time",
    { keptFrom: 1_007_000 },
    { oldestAsked: 1_008_000, live: [1, 2, 3, 4, 5, 6] }
  ],
  ["has dropped some of the missed logs", { keptFrom: 1_011_000 }, { oldestAsked: 1_010_000, live: [4, 5, 6] }],
  ["omits a checkpoint", { omitted: 4 }, { oldestAsked: 1_006_000, live: [5, 6] }]
])(
  "reads only the missed checkpoints of an old rollup from a provider that %s",
  ([, provider, expected]) => Effect.map(catchUp(provider), (result) => assert.deepStrictEqual(result, expected))
)
