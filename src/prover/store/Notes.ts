/**
 * Named texts that a node keeps for its next process. The node works without them, so a lost or damaged one does no
 * harm. Each starts with its checksum.
 */
import { createHash } from "node:crypto"
import { Effect, Option } from "effect"
import { Database } from "./Database.ts"
import { withoutNews } from "./Rows.ts"

/** Prefixes a text with its SHA-256 checksum in hex and a space. */
const withSum = (body: string): string => `${createHash("sha256").update(body).digest("hex")} ${body}`

/** Returns a stored note's text without its checksum, or none if the checksum does not match. */
const checked = (stored: string): Option.Option<string> => {
  return Option.liftPredicate(stored.slice(stored.indexOf(" ") + 1), (body) => withSum(body) === stored)
}

/** Makes the store's functions that read, write and lock notes, which are named texts with a checksum. */
export const notes = Effect.gen(function*() {
  const { commit, read, sql, unreadable } = yield* Database
  const writeNote = (name: string, body: string) =>
    Effect.asVoid(sql`INSERT INTO notes (name, body) VALUES (${name}, ${withSum(body)})
      ON CONFLICT (name) DO UPDATE SET body = excluded.body`)
  return {
    note: Effect.fn("Store.note")(function*(name: string) {
      const [found] = yield* read(sql<{ body: string }>`SELECT body FROM notes WHERE name = ${name}`)
      if (found === undefined) return Option.none()
      const body = checked(found.body)
      if (Option.isSome(body)) return body
      yield* unreadable.leaveOut({ table: "notes", key: name, reason: "its checksum does not fit" })
      return Option.none()
    }, Effect.orDie),
    putNote: Effect.fn("Store.putNote")(
      (name: string, body: string) => commit(withoutNews(writeNote(name, body))),
      Effect.orDie
    ),
    /**
     * Reads and locks a note, for a transaction that then writes it. It inserts the row, because `FOR UPDATE` would not
     * lock a note that is new.
     */
    lockNote: Effect.fnUntraced(function*(name: string) {
      const [locked] = yield* sql<{ body: string }>`INSERT INTO notes (name, body) VALUES (${name}, '')
        ON CONFLICT (name) DO UPDATE SET body = notes.body RETURNING body`
      return checked(String(locked!.body))
    }),
    writeNote
  }
})
