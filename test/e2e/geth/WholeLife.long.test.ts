// @module-tag realtime
import { it } from "@effect/vitest"
import { hasGo } from "../../support/go.ts"
import { liveOnGeth } from "./wholeLife.ts"

it.live.skipIf(!hasGo)(
  "geth with the rules of Amsterdam carries a rollup from its deployment to the withdrawal of a bond",
  () => liveOnGeth({ isAmsterdam: true })
)
