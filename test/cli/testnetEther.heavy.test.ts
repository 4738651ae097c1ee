// @module-tag realtime
import { it } from "@effect/vitest"
import { Effect } from "effect"
import { startGeth } from "../e2e/geth/Geth.ts"
import { hasGo } from "../support/go.ts"
import { expectCreationGas } from "./testnetEther.ts"

it.live.skipIf(!hasGo)(
  "a deployment takes the table's gas under Amsterdam",
  () => Effect.flatMap(startGeth("Amsterdam"), ({ fund, url }) => expectCreationGas("Amsterdam", url, fund))
)
