// @module-tag realtime
import { it } from "@effect/vitest"
import { Effect } from "effect"
import { checkoutOf, hasRevision } from "../promises/checkout.ts"
import { expectSharing } from "./revisions.ts"

const revision = "d637153c"

it.live.skipIf(!hasRevision(revision))(
  `a node of ${revision} on its own version of libp2p exchanges proofs with a new one`,
  () => Effect.scoped(Effect.flatMap(checkoutOf(revision, "locked"), expectSharing))
)
