// @module-tag realtime
/**
 * A whole node offers a low tip to geth's real mempool and block builder. STAND-INS: the provider's suggestion is
 * fixed, the verifier accepts any proof, and the relay's URL is geth's own.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Context, Effect, Layer, Logger } from "effect"
import { L1 } from "../../../src/chains/l1/L1.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { l1Port } from "../../../src/prover/node/Ports.ts"
import { Store } from "../../../src/prover/store/Store.ts"
import {
  eventOf,
  gwei,
  proverAccount,
  registerCheckpoint,
  settlerWorldOn,
  startNode
} from "../../prover/settlement/settlerWorld.ts"
import { hasGo } from "../../support/go.ts"
import { startGeth } from "./Geth.ts"

const suggested = 5n * gwei

const settle = Effect.fnUntraced(function*({ hasRelay, replaceAfter, wanted }) {
  const geth = yield* startGeth("Amsterdam")
  const { url } = geth
  const world = yield* settlerWorldOn(geth)
  yield* registerCheckpoint(world, 2)
  yield* Effect.andThen(geth.stop, geth.start([`--miner.gasprice=${wanted}`]))

  const port = l1Port({ url, ...hasRelay && { sendUrl: url } }, world.deployment, proverAccount)
  const l1 = Context.get(yield* Layer.build(Layer.provide(port, Alarms.layer)), L1)
  const gasMarket = Effect.map(l1.gasMarket, (market) => ({ ...market, priorityFee: suggested }))
  const { node } = yield* startNode({ ...world, l1: { ...l1, gasMarket } }, { settling: { replaceAfter } })
  const { at } = yield* eventOf(world, "StateUpdated")
  const [{ variants }] = yield* Context.get(node, Store).allOutgoing
  const tipOf = (variant) => l1.feesOf(variant).maxPriorityFeePerGas
  return { first: tipOf(variants[0]), included: tipOf(variants.find(({ hash }) => hash === at.transaction)) }
}, Effect.provide([NodeServices.layer, Logger.layer([])]))

it.live.skipIf(!hasGo)("ND-3: geth includes the low offer at its usual least tip", () =>
  Effect.gen(function*() {
    const { included } = yield* settle({ wanted: gwei / 1_000n, replaceAfter: "1 minute" })
    expect(included).toBeLessThan(gwei / 8n)
  }))

it.live.skipIf(!hasGo)(
  "ND-3: where geth wants the suggestion, the replacement gets through a relay",
  () =>
    Effect.gen(function*() {
      const { first, included } = yield* settle({ wanted: suggested, replaceAfter: "4 seconds", hasRelay: true })
      expect(first).toBeLessThan(gwei / 8n)
      expect(included).toBe(suggested)
    })
)
