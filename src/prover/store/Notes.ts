/**
 * Named texts that a node keeps for its next process. They only save time and can be recomputed, so a lost or damaged one does no harm.
 * Each starts with its checksum.
 */
import { createHash } from "node:crypto"
import { Effect, Option } from "effect"
import { Database } from "./Database.ts"
import { withoutNews } from "./Rows.ts"

const withSum = (body: string): string => `${createHash("sha256").update(body).digest("hex")} ${body}`

export const notes = Effect.gen(function*() {
  const { commit, read, sql, unreadable } = yield* Database
  return {
    note: Effect.fn("Store.note")(function*(name: string) {
      const [found] = yield* read(sql<{ body: string }>`SELECT body FROM notes WHERE name = ${name}`)
      if (found === undefined) return Option.none()
      const body = found.body.slice(found.body.indexOf(" ") + 1)
      if (withSum(body) === found.body) return Option.some(body)
      yield* unreadable.leaveOut({ table: "notes", key: name, reason: "its checksum does not fit" })
      return Option.none()
    }, Effect.orDie),
    putNote: Effect.fn("Store.putNote")(
      (name: string, body: string) =>
        Effect.asVoid(commit(withoutNews(sql`INSERT INTO notes (name, body) VALUES (${name}, ${withSum(body)})
        ON CONFLICT (name) DO UPDATE SET body = excluded.body`))),
      Effect.orDie
    )
  }
})
