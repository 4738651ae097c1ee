/**
 * Stores the gas margins that `domain/outbox/Reverts.ts` derives from reverts, because the host that signs may not read
 * the receipts.
 */
import { Effect, Option, Schema } from "effect"
import { Lessons } from "../../../domain/outbox/Reverts.ts"
import type { Sender } from "./Sender.ts"

const name = "reverts"
const LessonsJson = Schema.fromJsonString(Lessons)

export const readLessons = ({ store }: Sender): Effect.Effect<Lessons> =>
  Effect.map(store.note(name), (note) => {
    return Option.getOrElse(Option.flatMap(note, Schema.decodeUnknownOption(LessonsJson)), () => ({}))
  })

export const putLessons = ({ store }: Sender, lessons: Lessons): Effect.Effect<void> => {
  return store.putNote(name, Schema.encodeSync(LessonsJson)(lessons))
}
