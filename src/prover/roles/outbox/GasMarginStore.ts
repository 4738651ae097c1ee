/**
 * Stores the gas margins that `domain/outbox/Reverts.ts` derives from reverts, because the host that signs may not read
 * the receipts.
 */
import { Effect, Option, Schema } from "effect"
import { GasMargins } from "../../../domain/outbox/Reverts.ts"
import type { OutboxContext } from "./OutboxContext.ts"

const name = "reverts"
const LessonsJson = Schema.fromJsonString(GasMargins)

export const readGasMargins = ({ store }: OutboxContext): Effect.Effect<GasMargins> =>
  Effect.map(store.note(name), (note) => {
    return Option.getOrElse(Option.flatMap(note, Schema.decodeUnknownOption(LessonsJson)), () => ({}))
  })

/** Stores the gas margins that were derived from reverts, and replaces the earlier ones. */
export const putLessons = ({ store }: OutboxContext, lessons: GasMargins): Effect.Effect<void> => {
  return store.putNote(name, Schema.encodeSync(LessonsJson)(lessons))
}
