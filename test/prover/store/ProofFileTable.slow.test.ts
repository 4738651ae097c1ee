// @module-tag realtime
/** The files of large proofs in both databases. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option } from "effect"
import { randomBytes } from "node:crypto"
import { BlockNumber } from "../../../src/domain/Amount.ts"
import { ProofFiles, storeInFile } from "../../../src/proofs/ProofFiles.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import * as ProofFileTable from "../../../src/prover/store/ProofFileTable.ts"
import * as SqlStore from "../../../src/prover/store/SqlStore.ts"
import { Store } from "../../../src/prover/store/Store.ts"
import { range } from "../../domain/builders.ts"
import { connectionsTo } from "./connections.ts"
import { databases } from "./databases.ts"

const open = (name: string) =>
  Layer.provideMerge(Layer.merge(SqlStore.layer, ProofFileTable.layer), connectionsTo(name))

const has = ({ id }) => Effect.flatMap(ProofFiles, (files) => Effect.map(files.get(id), Option.isSome))

for (const database of databases()) {
  describe(`proof files in ${database.name}`, { tags: database.tags }, () => {
    it.live("last across a restart, beside the proofs of a database that had no such table", () =>
      Effect.gen(function*() {
        const name = yield* database.fresh
        const bytes = randomBytes(8 * 2 ** 20)
        yield* Effect.gen(function*() {
          const { sql } = yield* Database
          yield* (yield* Store).putProof(range(0, 1))
          yield* sql`DROP TABLE proof_files`
          yield* sql`DELETE FROM migrations WHERE migration_id > 9`
        }).pipe(Effect.provide(open(name)))
        const large = yield* Effect.tap(
          storeInFile(range(1, 2), bytes),
          (proof) => Effect.flatMap(Store, (store) => store.putProof(proof))
        )
          .pipe(Effect.provide(open(name)))
        yield* Effect.gen(function*() {
          assert.deepStrictEqual((yield* (yield* Store).proofsBeyond(BlockNumber.make(0))).map(({ id }) => id), [
            range(0, 1).id,
            large.id
          ])
          assert.isTrue(bytes.equals(Option.getOrThrow(yield* (yield* ProofFiles).get(large.id))))
        }).pipe(Effect.provide(open(name)))
      }))

    it.live("are discarded only if their proof was not kept, and pruned with their blocks", () =>
      Effect.flatMap(database.fresh, (name) =>
        Effect.gen(function*() {
          const store = yield* Store
          const files = yield* ProofFiles
          const proofs = yield* Effect.forEach(
            Array.from({ length: 20 }),
            (_, i) => storeInFile(range(i, i + 1), randomBytes(10))
          )
          yield* store.putProof(proofs[0])
          for (const { id } of proofs.slice(0, 2)) yield* files.discard(id)
          assert.deepStrictEqual(yield* Effect.forEach(proofs.slice(0, 2), has), [true, false])
          while (yield* store.prune(BlockNumber.make(19)));
          assert.deepStrictEqual(yield* Effect.filter(proofs, has), [proofs[19]])
        }).pipe(Effect.provide(open(name)))))
  })
}
