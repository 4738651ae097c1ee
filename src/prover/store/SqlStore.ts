/**
 * The store in an SQL database: a single node's SQLite file, or the Postgres that an operator's hosts share.
 */
import { Effect, Layer, Option } from "effect"
import type { BlockNumber } from "../../domain/Amount.ts"
import type { Bytes32 } from "../../domain/Hash.ts"
import type { ProofSystemId } from "../../domain/Proof.ts"
import { Database } from "./Database.ts"
import { notes } from "./Notes.ts"
import { outgoingTables } from "./OutgoingTables.ts"
import { filesPrunedAtOnce, pruneProofFiles } from "./ProofFileTable.ts"
import { proofTables } from "./ProofTables.ts"
import { withoutNews } from "./Rows.ts"
import { keysNote, Store } from "./Store.ts"
import { makeStoreTables } from "./StoreTables.ts"

const day = 24 * 3_600_000

/** The maximum number of rows per table to delete at once. */
const prunedAtOnce = 200

export const layer: Layer.Layer<Store, never, Database> = Layer.effect(
  Store,
  Effect.gen(function*() {
    yield* makeStoreTables
    const { commit, now, sql } = yield* Database
    const { pruneProofs, ...proofs } = yield* proofTables
    const { pruneOutgoing, ...outgoing } = yield* outgoingTables
    const { note, putNote } = yield* notes
    return Store.of({
      ...proofs,
      ...outgoing,
      note,
      putNote,
      keepProofsOf: Effect.fn("Store.keepProofsOf")(function*(system: ProofSystemId, verifyingKeys: Bytes32) {
        const before = yield* note(keysNote(system))
        if (Option.contains(before, verifyingKeys)) return
        // A proof may have been stored while the clock was ahead.
        const later = sql`${Number.MAX_SAFE_INTEGER}`
        const dropSome = commit(withoutNews(pruneProofs(sql`system = ${system}`, later, prunedAtOnce)))
        while (Option.isSome(before) && (yield* dropSome) === prunedAtOnce);
        yield* putNote(keysNote(system), verifyingKeys)
      }, Effect.orDie),
      prune: Effect.fn("Store.prune")((settled: BlockNumber) =>
        commit(withoutNews(Effect.gen(function*() {
          const time = yield* now
          const counts = [
            yield* pruneProofs(sql`end_number <= ${settled}`, sql`(${time} - ${day})`, prunedAtOnce),
            yield* pruneOutgoing(sql`(${time} - ${day})`, sql`(${time} - ${7 * day})`, prunedAtOnce)
          ]
          const files = yield* pruneProofFiles(sql, settled)
          return Math.max(...counts) === prunedAtOnce || files === filesPrunedAtOnce
        }))), Effect.orDie)
    })
  })
)
