// @module-tag realtime
/**
 * Types the commands of "Deploy to a testnet" with the installed tarball, and funds each account as the page says.
 *
 * L1 is two geth nodes with default limits, missed slots, reorgs, late finality and competing priority fees. No real
 * consensus client runs. All clocks run four times as fast, or as `LIGNUM_TEST_SPEED` says: 1 is real time. A failure
 * leaves the folder with all logs.
 */
import { it } from "@effect/vitest"
import { Effect } from "effect"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { hasGo } from "../../support/go.ts"
import { textOf } from "../documents/pages.ts"
import { installGlobally } from "../install/user.ts"
import { followPage } from "./followPage.ts"
import { Pace } from "./Pace.ts"

const speed = Number(process.env.LIGNUM_TEST_SPEED ?? 4)

it.live.skipIf(!hasGo)(
  "docs/rollup/testnet.md leads to a settled batch, and to a second prover that takes over, and is paid",
  () =>
    Effect.gen(function*() {
      const folder = mkdtempSync(join(tmpdir(), "lignum-testnet-"))
      console.log(`the logs are in ${folder}`)
      const programs = yield* Effect.promise(() => installGlobally(folder))
      yield* Effect.scoped(followPage(textOf("docs/rollup/testnet.md"), folder, programs, new Pace(speed)))
      rmSync(folder, { recursive: true })
    }),
  (20 + 240 / speed) * 60_000
)
