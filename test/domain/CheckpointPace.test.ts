import { assert, it } from "@effect/vitest"
import { Duration, Effect } from "effect"
import { paceWarning } from "../../src/domain/CheckpointPace.ts"
import { paceChecks } from "../../src/prover/checks/PaceCheck.ts"

it.each([
  [12_000, 1, undefined, /^fine$/],
  [2_000, 6, 64, /^fine$/],
  [1_000, 4, undefined, /every 4 s .* Several share an L1 block.* to 12$/],
  [2_000, 1, undefined, /may fall behind/],
  [500, 1, undefined, /never catches up.* to 24$/],
  [500, 1, 64, /skips checkpoints, up to 64 blocks .* L1 keeps up/],
  [100, 1, 8, /skips checkpoints.* never catches up/],
  [100, 8, 8, /12 s\. L1 falls behind/]
])(
  "the pace of blocks of %i ms, %i to a checkpoint, skipping up to %s",
  (millis, checkpointInterval, skipsUpTo, said) => {
    const warning = paceWarning({ blockTime: Duration.millis(millis), checkpointInterval, skipsUpTo })
    assert.match(warning === undefined ? "fine" : `${warning.problem}. ${warning.cure}`, said)
  }
)

it.effect("doctor warns of the pace, but only remarks on it on a development chain", () =>
  Effect.gen(function*() {
    const config = { rollup: { blockTime: Duration.seconds(1), checkpointInterval: 1 } }
    const [mainnet] = yield* paceChecks(config, 1)
    const [anvil] = yield* paceChecks(config, 31_337)
    assert.strictEqual((yield* mainnet.caution).problem, yield* anvil.remark)
    assert.isUndefined(anvil.caution)
  }))
