// @module-tag realtime
/** The record of bought proofs, as several hosts use it at once. */
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { Database } from "../../../src/prover/store/Database.ts"
import { profitNote } from "../../../src/prover/store/ProfitNote.ts"
import { openPurchases } from "../../../src/prover/store/Purchases.ts"
import { makeStoreTables } from "../../../src/prover/store/StoreTables.ts"
import { databases } from "./databases.ts"

const gwei = 10n ** 9n
const product = { kind: "block", block: 1, gas: 1n }
const order = (job, number = 1, text = "an order\0") => ({ job, number, text, cost: 3n * gwei })

for (const { hosts, name, tags } of databases()) {
  const open = Effect.fnUntraced(function*(dailyBudget) {
    const all = yield* hosts(3)
    const opening = Effect.andThen(makeStoreTables, openPurchases({ dailyBudget, atLoss: true }))
    const books = yield* Effect.forEach(all, (host) => Effect.provideContext(opening, host), {
      concurrency: "unbounded"
    })
    return { books, onFirst: Effect.provideContext(all[0]) }
  })

  describe(`OC-8: purchases in ${name}`, { tags }, () => {
    it.live("only a final proof may spend the last of the budget", () =>
      Effect.gen(function*() {
        const { books: [book] } = yield* open(8n * gwei)
        const verdicts = yield* Effect.forEach(
          ["submission", "block", "submission"],
          (kind, i) => book.add(order(`job ${i}`), { ...product, kind })
        )
        expect(verdicts.map(({ _tag }) => _tag)).toEqual(["Stored", "OverBudget", "Stored"])
      }))

    it.live("hosts that buy at once keep within one budget, which is free again after a day", () =>
      Effect.gen(function*() {
        const { books, onFirst } = yield* open(20n * gwei)
        // Orders for one block would take turns without the lock, because they share the row of their price.
        const buying = Array.from(
          { length: 18 },
          (_, i) => books[i % 3].add(order(`job ${i}`), { ...product, block: i })
        )
        const verdicts = yield* Effect.all(buying, { concurrency: "unbounded" })
        expect(verdicts.filter(({ _tag }) => _tag === "Stored").length).toBe(6)
        expect(yield* books[0].prices).toMatchObject({
          left: 2n * gwei,
          asked: buying.map(() => ({ kind: "block", gas: 1n, cost: 3n * gwei }))
        })
        const totals = { owner: "", snapshotAt: null, credited: 0n, claimed: 0n }
        expect((yield* onFirst(Effect.flatMap(profitNote, ({ countCredits }) => countCredits(totals)))).proofs).toBe(
          18n * gwei
        )

        yield* onFirst(Database.use(({ sql }) => sql`UPDATE purchases SET at = at - 86400000`))
        yield* books[0].allow("job", 1n)
        expect((yield* books[1].prices).left).toBe(20n * gwei)
      }))

    it.live("a final proof that exceeded the budget holds blocks back for only ten minutes", () =>
      Effect.gen(function*() {
        const { books: [book], onFirst } = yield* open(20n * gwei)
        yield* book.add({ ...order("update"), cost: 40n * gwei }, { kind: "submission", block: 4, gas: 0n })
        expect((yield* book.add(order("block"), product))._tag).toBe("OverBudget")
        yield* onFirst(Database.use(({ sql }) => sql`UPDATE proof_prices SET at = at - 600001`))
        expect((yield* book.add(order("block"), product))._tag).toBe("Stored")
      }))

    it.live("of two hosts with one job, only one buys, and a repeated commit counts once", () =>
      Effect.gen(function*() {
        const { books: [one, other] } = yield* open(20n * gwei)
        const verdicts = [
          yield* one.add(order("job"), product),
          yield* one.add(order("job"), product),
          yield* other.add(order("job", 1, "other"), product)
        ]
        expect(verdicts.map(({ _tag }) => _tag)).toEqual(["Stored", "Stored", "Outdated"])
        expect([yield* other.latest("job"), (yield* other.prices).left]).toEqual([order("job"), 17n * gwei])
      }))

    it.live("lost purchases pause their job, then all jobs, and each pause ends after an hour", () =>
      Effect.gen(function*() {
        const { books: [book], onFirst } = yield* open(100n * gwei)
        const earlier = (time) =>
          onFirst(Database.use(({ sql }) => sql`UPDATE purchases SET concluded = concluded - ${time}`))
        const buy = Effect.fnUntraced(function*(job, number, outcome) {
          const { _tag } = yield* book.add(order(job, number), product)
          yield* Effect.andThen(earlier(1), book.conclude(order(job, number), outcome))
          return _tag
        })
        expect([yield* buy("a", 1, "lost"), yield* buy("a", 2, "lost"), yield* buy("a", 3, "lost")]).toEqual([
          "Stored",
          "Stored",
          "JobLoses"
        ])
        expect(yield* buy("b", 1, "delivered")).toBe("Stored")
        expect(yield* Effect.forEach([..."cdef"], (job) => buy(job, 1, "lost"))).toEqual([
          "Stored",
          "Stored",
          "Stored",
          "ServiceLoses"
        ])
        yield* earlier(3_600_000)
        expect([yield* buy("a", 3, "lost"), yield* buy("f", 1, "lost")]).toEqual(["Stored", "ServiceLoses"])
      }))

    it.live("a proof may need two purchases, which add up to its price, but orders that vanish count as lost", () =>
      Effect.gen(function*() {
        const { books: [book] } = yield* open(100n * gwei)
        const verdicts = yield* Effect.forEach([1, 2, 3, 4], (number) => book.add(order("job", number), product))
        expect(verdicts.map(({ _tag }) => _tag)).toEqual(["Stored", "Stored", "Stored", "JobLoses"])
        expect((yield* book.prices).asked).toMatchObject([{ cost: 6n * gwei }])
      }))
  })
}
