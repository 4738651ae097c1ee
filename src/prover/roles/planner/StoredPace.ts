/**
 * Keeps the node's measured pace in the store, so that a restart neither lets a slow node book nor delays a fast one.
 */
import { Effect, Option, Schema } from "effect"
import { PaceRecord } from "../../../domain/planning/sharing/LeaderPace.ts"
import { inJson } from "../../store/Rows.ts"
import { Store } from "../../store/Store.ts"

const name = "leader's pace"
const Note = inJson(PaceRecord)
const decode = Option.flatMap(Schema.decodeUnknownOption(Note))
const encode = Schema.encodeSync(Note)

export interface StoredPace {
  /** The record that the store had when it was opened. */
  readonly record: PaceRecord | undefined
  readonly keep: (record: PaceRecord | undefined) => Effect.Effect<void>
}

/** Loads the node's measured proving pace from the store, with a function that stores a changed one. */
export const openPace: Effect.Effect<StoredPace, never, Store> = Effect.gen(function*() {
  const store = yield* Store
  let stored = Option.getOrUndefined(decode(yield* store.note(name)))
  const keep = Effect.fnUntraced(function*(record: PaceRecord | undefined) {
    if (record === undefined || record === stored) return
    yield* store.putNote(name, encode(record))
    stored = record
  })
  return { record: stored, keep }
})
