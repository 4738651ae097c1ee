/**
 * Keeps the book of `domain/outbox/Profit.ts` as a note. A new table would keep the previous version from opening the
 * store. If the note is lost, a new book begins, and says since when it counts.
 */
import { Clock, Effect, Equal, Option, Schema } from "effect"
import type { SqlError } from "effect/sql"
import {
  type Commands,
  openBook,
  type Payment,
  type Profit,
  ProfitBook,
  type Totals,
  withCommands,
  withPayment,
  withProofs,
  withTotals
} from "../../domain/outbox/Profit.ts"
import { Database } from "./Database.ts"
import { notes } from "./Notes.ts"
import { inJson, withoutNews } from "./Rows.ts"

const name = "profit"
const decode = Option.flatMap(Schema.decodeUnknownOption(inJson(ProfitBook)))
const encode = Schema.encodeSync(inJson(ProfitBook))

type Changed = Effect.Effect<ProfitBook, SqlError.SqlError>

/** Makes the functions that read the stored profit book, and add gas, bought proofs and credits to it. */
export const profitNote = Effect.gen(function*() {
  const { commit } = yield* Database
  const { lockNote, note, writeNote } = yield* notes

  const change = Effect.fnUntraced(function*(next: (book: ProfitBook, now: number) => ProfitBook) {
    const now = Math.floor(yield* Clock.currentTimeMillis)
    const book = next(Option.getOrElse(decode(yield* lockNote(name)), () => openBook(now)), now)
    yield* writeNote(name, encode(book))
    return book
  })

  return {
    /**
     * Adds a transaction's gas to the book. Run it in the transaction that ends the nonce, so that no crash comes
     * between the two.
     */
    countPayment: (payment: Payment): Changed => change((book, now) => withPayment(book, payment, now)),
    /** Adds the cost of bought proofs to the book. Run it in the transaction that stores the purchase. */
    countProofs: (cost: bigint): Changed => change((book, now) => withProofs(book, cost, now)),
    profitBook: Effect.orDie(Effect.map(note(name), (text) => Option.getOrUndefined(decode(text)))),
    countCommands: (commands: Commands): Effect.Effect<void> =>
      commit(withoutNews(change((book, now) => withCommands(book, commands, now)))).pipe(Effect.asVoid, Effect.orDie),
    countCredits: Effect.fnUntraced(function*(totals: Totals): Effect.fn.Return<Profit, SqlError.SqlError> {
      const stored = Option.getOrUndefined(decode(yield* note(name)))
      if (stored !== undefined && Equal.equals(stored.totals, totals)) return stored.profit
      return (yield* commit(withoutNews(change((book, now) => withTotals(book, totals, now))))).profit
    }, Effect.orDie)
  }
})
