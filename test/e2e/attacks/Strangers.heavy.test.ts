// @module-tag realtime
// @module-tag addresses
import * as NodeServices from "@effect/platform-node/NodeServices"
import { layer } from "@effect/vitest"
import { Layer } from "effect"
import { RunningNodes } from "./RunningNodes.ts"
import { attacks } from "./strangers.ts"

layer(Layer.provide(RunningNodes.layer, NodeServices.layer), { excludeTestServices: true })(
  "OC-1, ND-1: attacks of strangers on running nodes that gain nothing",
  (it) => {
    for (const [name, attack] of Object.entries(attacks)) it.effect(name, () => attack)
  }
)
