// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { attacks } from "./hotAccount.ts"

describe("ND-3: attacks on the account that gain nothing", () => {
  for (const [name, attack] of Object.entries(attacks)) {
    it.live(name, () => attack.pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
  }
})
