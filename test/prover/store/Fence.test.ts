import { expect, it } from "@effect/vitest"
import { Cause, Effect, Layer } from "effect"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { Fence, FencedOff } from "../../../src/prover/store/Fence.ts"
import { RoleLeases } from "../../../src/prover/store/RoleLeases.ts"
import * as SqliteDatabase from "../../../src/prover/store/SqliteDatabase.ts"
import * as SqlStore from "../../../src/prover/store/SqlStore.ts"
import { Store } from "../../../src/prover/store/Store.ts"
import { first } from "./outgoing.ts"

const database = Layer.provide(SqliteDatabase.layer, layerSqlite(":memory:"))

it.live("ND-3: only the newest lease on a role stores a transaction", () =>
  Effect.gen(function*() {
    const { allOutgoing, putOutgoing } = yield* Store
    const { take } = yield* RoleLeases
    const [former, present] = yield* Effect.forEach(["a", "b"], (host) => take("settler", host, { host, port: 1 }))
    const writeUnder = ({ fence }) => Effect.provideService(putOutgoing(first, []), Fence, fence)

    expect(Cause.squash(yield* Effect.flip(Effect.sandbox(writeUnder(former))))).toBeInstanceOf(FencedOff)
    expect(yield* Effect.exit(putOutgoing(first, []))).toMatchObject({ _tag: "Failure" })
    expect(yield* allOutgoing).toEqual([])
    expect(yield* writeUnder(present)).toBe(true)
  }).pipe(Effect.provide(Layer.provide(Layer.merge(SqlStore.layer, RoleLeases.layer), database))))
