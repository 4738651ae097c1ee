/**
 * The time of the operator's last `lignum jobs retry`, which says that a fault is repaired. Each protective pause
 * ignores the failures before that time, so the command ends them on all hosts, and also while the node is stopped.
 */
import { Clock, Effect, Option } from "effect"
import { Database } from "./Database.ts"
import { notes } from "./Notes.ts"
import type { Store } from "./Store.ts"

const name = "last retry"

/** The tolerated difference between a host's clock and the database's, in milliseconds. */
const clockError = 60_000

/**
 * Reads the time of the last retry, in milliseconds since 1970. Returns -1 if there is none, or if a wrong clock has
 * put it into the future, because that must not switch the pauses off.
 */
export const lastRetry = Effect.fnUntraced(
  function*({ note }: Pick<Store["Service"], "note">): Effect.fn.Return<number> {
    const time = Number(Option.getOrElse(yield* note(name), () => -1))
    return time <= (yield* Clock.currentTimeMillis) + clockError ? time : -1
  }
)

/** Stores the current time as that of the last retry, and notifies all hosts. */
export const noteRetry: Effect.Effect<void, never, Database> = Effect.gen(function*() {
  const { commit, now, sql } = yield* Database
  const { writeNote } = yield* notes
  yield* commit(Effect.gen(function*() {
    const [row] = yield* sql<{ time: number }>`SELECT CAST(${yield* now} AS float8) AS "time"`
    yield* writeNote(name, String(Math.ceil(row!.time)))
    return { result: undefined, news: [["revisions", "jobs"]] as const }
  }))
}).pipe(Effect.orDie)
