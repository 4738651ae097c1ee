// @module-tag realtime
import { it } from "@effect/vitest"
import { Effect } from "effect"
import { expectSharing } from "../shapes/revisions.ts"
import { checkoutOf, hasRevision } from "./checkout.ts"

/** 0.7.0. Name each release here once work on the next one begins. */
const revision = "6c81eb69"

it.live.skipIf(!hasRevision(revision))(
  `a node of ${revision}, with its own packages, shares real proofs with a new one`,
  () => Effect.scoped(Effect.flatMap(checkoutOf(revision, "locked"), expectSharing))
)
