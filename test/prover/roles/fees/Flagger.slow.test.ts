/**
 * Flags under a virtual clock: when one is sent, that an epoch has one of this node at most, and that it and the
 * settler's updates never go beside each other.
 */
import { assert, describe } from "@effect/vitest"
import { Effect, Layer, Option, Ref, Stream } from "effect"
import { L1PollInterval } from "../../../../src/chains/l1/view/Follower.ts"
import { L1 } from "../../../../src/chains/l1/L1.ts"
import { connectRoles, startRoles } from "../../../../src/prover/node/ProverNode.ts"
import { FeeController } from "../../../../src/prover/roles/fees/FeeController.ts"
import { FeeOptions } from "../../../../src/prover/roles/fees/FeeOptions.ts"
import type { FlagOptions } from "../../../../src/prover/roles/fees/Flagger.ts"
import { Settler } from "../../../../src/prover/roles/settler/Settler.ts"
import { SettlerOptions } from "../../../../src/prover/roles/settler/SettlerOptions.ts"
import * as MemoryTransport from "../../../../src/prover/rpc/MemoryTransport.ts"
import { Store } from "../../../../src/prover/store/Store.ts"
import { assertDoing } from "../activity.ts"
import { gwei, Knobs, modelPorts, modelSettling } from "../model.ts"
import { pass, virtual } from "../../../laboratory/simulation/virtual.ts"
import { untilWith } from "../../../support/until.ts"

/** Proving costs twice what the floor pays: every block of the model leaves too little. */
const flags: FlagOptions = {
  costPerGas: 40_000_000_000n,
  minMargin: 0n,
  leafShare: 7_500,
  flagAfter: 12n
}

const worldWith = (flagging: Partial<FlagOptions>, settling: Partial<SettlerOptions> = {}) => {
  const options = Layer.effect(
    FeeOptions,
    Effect.map(FeeOptions, (given) => ({ ...given, flagging: { ...flags, ...flagging } }))
  )
  return connectRoles.pipe(Layer.provideMerge(Layer.mergeAll(
    Layer.provideMerge(options, modelPorts),
    MemoryTransport.layer,
    Layer.succeed(L1PollInterval, "250 millis"),
    Layer.succeed(SettlerOptions, { ...modelSettling, ...settling })
  )))
}
const world = worldWith({})

const now = <A, E>(stream: Stream.Stream<A, E>) => Effect.flatMap(Stream.runHead(stream), Effect.fromOption)
const until = untilWith({ every: pass("250 millis"), within: "2 minutes" })

const onL1 = <Tag extends "Flagged" | "StateUpdated">(tag: Tag) =>
  Effect.flatMap(Knobs, ({ events }) => Effect.map(events, (all) => all.filter((event) => event._tag === tag)))
const flagged = Effect.map(
  onL1("Flagged"),
  (all) => all.map((event) => event._tag === "Flagged" ? Number(event.epoch) : -1)
)
const settledTo = Effect.map(
  onL1("StateUpdated"),
  (all) => all.map((event) => event._tag === "StateUpdated" ? Number(event.to.number) : -1)
)
const flagging = Effect.flatMap(FeeController, (fees) => Effect.map(now(fees.changes()), ({ flagging }) => flagging))
const active = Effect.flatMap(Knobs, ({ standing }) => standing(1_000_000n, 3))
const epoch = Effect.flatMap(L1, ({ signal }) => Effect.map(signal, ({ epoch }) => epoch))
const flagIn = (epoch: bigint) =>
  Effect.flatMap(Effect.all([L1, Store]), ([{ feeSignal }, store]) => store.outgoing("flag", `${feeSignal}/${epoch}`))
const theFlag = Effect.flatMap(epoch, flagIn)
const distinctSent = Effect.flatMap(Knobs, ({ sent }) => Effect.map(Ref.get(sent), (all) => [...new Set(all)]))

/** No nonce is ever used for two things: whatever L1 has of this node came in the order in which it was signed. */
const assertNothingBesides = Effect.gen(function*() {
  const events = yield* (yield* Knobs).events
  const transactions = [
    ...new Set(
      events.flatMap((event) => event._tag === "Flagged" || event._tag === "StateUpdated" ? [event.at.transaction] : [])
    )
  ]
  assert.strictEqual(transactions.length, yield* (yield* L1).nextNonce)
})

describe("FM-3: flagging by policy", () => {
  virtual("flags once per epoch while the margin is too low, and settles on in between", () =>
    Effect.gen(function*() {
      yield* startRoles()
      yield* active
      yield* pass(300)
      assert.deepStrictEqual(yield* flagged, [0, 1, 2])
      assert.isAtLeast((yield* settledTo).length, 8)
      assertDoing(yield* flagging, { _tag: "FlaggedAlready", epoch: 2n })
      yield* assertNothingBesides
    }).pipe(Effect.provide(world)))

  virtual("waits until the margin has been too low for long enough, and says so", () =>
    Effect.gen(function*() {
      yield* startRoles()
      yield* active
      yield* pass(40)
      assertDoing(yield* flagging, { _tag: "LowForMoments", minMargin: 0n, flagAfter: 60n })
      assert.deepStrictEqual(yield* flagged, [])
      yield* until("the flag", Effect.map(flagged, (all) => all.length > 0), { within: "60 seconds" })
    }).pipe(Effect.provide(worldWith({ flagAfter: 60n }))))

  virtual("waits for cheaper gas, and says so", () =>
    Effect.gen(function*() {
      yield* startRoles()
      yield* active
      yield* Ref.set((yield* Knobs).gasPrice, 11n * gwei)
      yield* pass(60)
      assertDoing(yield* flagging, {
        _tag: "Held",
        hold: { _tag: "GasTooDear", price: 11n * gwei, bound: { _tag: "StopLoss", price: 10n * gwei } }
      })
      assert.deepStrictEqual(yield* distinctSent, [])
    }).pipe(Effect.provide(world)))
})

describe("ND-3: a flag and the settler share one account", () => {
  virtual("the settler waits while a flag is on its way, and says so", () =>
    Effect.gen(function*() {
      const { holdBack } = yield* Knobs
      yield* startRoles()
      yield* Ref.set(holdBack, true)
      yield* active
      yield* until("a flag is stored", Effect.map(theFlag, Option.isSome))
      assert.deepStrictEqual(yield* settledTo, [])
      yield* pass(20)
      const pending = Option.getOrThrow(yield* (yield* Store).inFlight)
      assert.strictEqual(pending.kind, "flag")
      assertDoing((yield* now((yield* Settler).changes())).activity, {
        _tag: "Sending",
        transaction: { _tag: "Waiting", subject: "the price vote of period 0" }
      })
      assert.strictEqual((yield* (yield* Store).allOutgoing).length, 1, "no update is signed")
      yield* Ref.set(holdBack, false)
      yield* until("an update", Effect.map(settledTo, (all) => all.length > 0))
      assert.strictEqual((yield* flagged).length, 1)
      yield* assertNothingBesides
    }).pipe(Effect.provide(worldWith({ flagAfter: 0n }))))

  virtual("a flag waits while an update is on its way, and says so", () =>
    Effect.gen(function*() {
      const { holdBack } = yield* Knobs
      yield* startRoles()
      yield* Ref.set(holdBack, true)
      yield* until(
        "an update is stored",
        Effect.map(Effect.flatMap(Store, (store) => store.allOutgoing), (all) => all.length > 0)
      )
      yield* active
      yield* pass(20)
      assertDoing(yield* flagging, {
        _tag: "Held",
        subject: "the price vote of period 0",
        hold: { _tag: "AnotherFirst", subject: "the update to block 3" }
      })
      assert.isTrue(Option.isNone(yield* theFlag))
      yield* Ref.set(holdBack, false)
      yield* until("the flag", Effect.map(flagged, (all) => all.length > 0))
      yield* assertNothingBesides
    }).pipe(Effect.provide(world)))
})
