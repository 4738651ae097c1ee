/** Each guard that keeps `prune` from deleting what a node still needs. */
import { assert } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Proof } from "../../../src/domain/Proof.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import * as SqliteDatabase from "../../../src/prover/store/SqliteDatabase.ts"
import { Store } from "../../../src/prover/store/Store.ts"
import { range } from "../../domain/builders.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { credit, outgoing } from "./outgoing.ts"
import { soleStore } from "./soleStore.ts"

const layer = soleStore.pipe(Layer.provide(SqliteDatabase.layer), Layer.provide(layerSqlite(":memory:")))
const test = (name, body) => virtual(name, () => Effect.provide(Effect.flatMap(Store, Effect.fnUntraced(body)), layer))

/** Confirms transactions with these nonces, waits, prunes, and returns the nonces that are left. */
const keptOf = Effect.fnUntraced(function*(store, nonces, credits, wait) {
  for (const nonce of nonces) {
    const update = outgoing("update", `${nonce}`, nonce)
    yield* Effect.andThen(store.putOutgoing(update, credits), store.settleOutgoing(update.id, "confirmed"))
  }
  yield* Effect.andThen(pass(wait), store.prune(0))
  return (yield* store.allOutgoing).map(({ nonce }) => nonce)
})

test("keeps the proof of the first unsettled block", function*(store) {
  for (const block of [1, 2]) yield* store.putProof(new Proof({ ...range(block - 1, block, 0), bytes: "0xab" }))
  yield* store.prune(1)
  assert.lengthOf(yield* store.proofsBeyond(0), 1)
})

test("keeps a transaction for a day, in which a reorganisation may need it", function*(store) {
  assert.deepStrictEqual(yield* keptOf(store, [0, 1], [], "23 hours"), [0, 1])
})

test("keeps the newest transaction for ever", function*(store) {
  assert.deepStrictEqual(yield* keptOf(store, [0, 1], [], "30 days"), [1])
})

test("keeps an unaudited transaction until 64 others have followed, whatever the clock says", function*(store) {
  assert.deepStrictEqual(yield* keptOf(store, [0, 1, 65], [credit], "30 days"), [1, 65])
})
