import { Effect, Layer, Option } from "effect"
import { asSoleWriter, Fence } from "../../../src/prover/store/Fence.ts"
import * as SqlStore from "../../../src/prover/store/SqlStore.ts"
import { Store } from "../../../src/prover/store/Store.ts"
import { stubOf } from "../../support/stub.ts"

const unlessLeased = (write) => (...inputs) =>
  Effect.flatMap(Effect.serviceOption(Fence), (fence) => {
    return Option.isSome(fence) ? write(...inputs) : asSoleWriter(write(...inputs))
  })

/** The real store, for a test that writes transactions outside any role. */
export const soleStore = Layer.effect(
  Store,
  Effect.map(Store, (store) => stubOf(store, {
    putOutgoing: unlessLeased(store.putOutgoing),
    putVariant: unlessLeased(store.putVariant),
    settleOutgoing: unlessLeased(store.settleOutgoing)
  }))
).pipe(Layer.provide(SqlStore.layer))
