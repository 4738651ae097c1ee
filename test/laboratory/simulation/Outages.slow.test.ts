/**
 * What a node needs and cannot run itself is away for an hour: L1, the ledger, or room for its database (ND-1). No role
 * fails, one alarm says so, the log stays short, and the node goes on within seconds.
 */
import { assert, describe } from "@effect/vitest"
import { Clock, Context, Duration, Effect, Logger, Ref, Stream } from "effect"
import type { ConditionCode } from "../../../src/domain/Condition.ts"
import { defaultModelLedger, ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import { makeOperator } from "./EagerOperator.ts"
import { type Operator, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import { virtual } from "./virtual.ts"
import { assertSound, hour, minute, said, until, type World, worldOf } from "./world.ts"

const account = simulatedAccount(1)

/** If demand or a backlog raised the price, an hour's fees would exceed the vault, which has an alarm of its own. */
const price = { ...defaultModelLedger.price, demand: false, backlogStep: 0n }

interface Outage {
  readonly what: string
  readonly code: ConditionCode
  readonly begins: (node: Operator) => Effect.Effect<unknown, unknown, World>
  readonly ends: (node: Operator) => Effect.Effect<unknown, unknown, World>
}

const sqlOf = ({ ports }: Operator) => Context.get(ports, Database).sql
const pagesOf = (node: Operator) => Effect.map(sqlOf(node)`PRAGMA page_count`.values, ([row]) => Number(row![0]))
const allowPages = (node: Operator, pages: number) =>
  sqlOf(node)`PRAGMA max_page_count = ${sqlOf(node).literal(String(pages))}`

const outages: ReadonlyArray<Outage> = [
  {
    what: "L1",
    code: "L1Unavailable",
    begins: ({ line }) => Ref.set(line.cut, true),
    ends: ({ line }) => Ref.set(line.cut, false)
  },
  {
    what: "the ledger",
    code: "LedgerUnavailable",
    begins: () => Effect.flatMap(ModelLedger, ({ sick }) => Ref.set(sick, true)),
    ends: () => Effect.flatMap(ModelLedger, ({ sick }) => Ref.set(sick, false))
  },
  {
    what: "room on the disk",
    code: "DatabaseUnavailable",
    begins: (node) => Effect.flatMap(pagesOf(node), (pages) => allowPages(node, pages)),
    ends: (node) => allowPages(node, 1_000_000)
  }
]

describe("ND-1: an hour without", () => {
  for (const { begins, code, ends, what } of outages) {
    virtual(what, () =>
      Effect.gen(function*() {
        const lines: Array<string> = []
        const noting = Logger.layer([Logger.make(({ logLevel, message }) => {
          if (logLevel !== "Debug" && logLevel !== "Info") lines.push(String(message))
        })])
        yield* Effect.gen(function*() {
          const node = yield* makeOperator({ name: "alice", account })
          yield* node.start
          const updates = Effect.map(said("StateUpdated"), ({ length }) => length)
          yield* until("it settles", Effect.map(updates, (count) => count >= 2))
          const codes: Array<string> = []
          yield* Effect.forkChild(Stream.runForEach(node.alarms.changes, (all) => Effect.sync(() => {
            const present = all.map(({ cause }) => cause._tag).join()
            if (codes[codes.length - 1] !== present) codes.push(present)
          })))

          yield* begins(node)
          yield* Effect.sleep(Duration.seconds(hour))
          const before = yield* updates
          yield* ends(node)
          const back = yield* Clock.currentTimeMillis
          yield* until("it settles again", Effect.map(updates, (count) => count > before))
          assert.isAtMost((yield* Clock.currentTimeMillis) - back, 60_000, "within a block's time")
          yield* Effect.sleep(Duration.seconds(minute))
          assert.deepStrictEqual(codes, ["", code, ""], "one alarm, and its end")
          assert.isAtMost(lines.length, 5, lines.join("\n"))
          yield* assertSound(node)
        }).pipe(
          Effect.provide([worldOf(what, { ledger: { blockTime: Duration.minutes(1), length: 1_000, price } }), noting])
        )
      }))
  }
})
