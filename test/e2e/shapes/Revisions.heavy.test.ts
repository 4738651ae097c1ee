// @module-tag realtime
import { it } from "@effect/vitest"
import { Effect } from "effect"
import { checkoutOf, hasRevision } from "../promises/checkout.ts"
import { expectSharing } from "./revisions.ts"

const revision = "a59f82e"

it.live.skipIf(!hasRevision(revision))(
  `a node of ${revision} and a new one share a Groth16 rollup, and neither lowers the other's score`,
  () => Effect.scoped(Effect.flatMap(checkoutOf(revision), expectSharing))
)
