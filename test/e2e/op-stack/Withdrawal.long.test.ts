// @module-tag realtime
import { it } from "@effect/vitest"
import { Effect } from "effect"
import { hasGo } from "../../support/go.ts"
import { canBuildSp1 } from "../../support/rust.ts"
import { quickRun } from "./quick.ts"

it.live.skipIf(!hasGo || !canBuildSp1())(
  "viem deposits and withdraws through Optimism's portal, while one of two provers is stopped",
  () => Effect.scoped(quickRun),
  { timeout: 2 * 3_600_000 }
)
