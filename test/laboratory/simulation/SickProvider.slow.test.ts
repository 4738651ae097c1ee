/**
 * An L1 provider that answers, and is wrong or refuses one kind of question: the operator hears of it, and the node
 * goes on when it is over.
 */
import { assert, describe } from "@effect/vitest"
import { Duration, Effect, Option, Stream } from "effect"
import type { ConditionCode } from "../../../src/domain/Condition.ts"
import { L1, type L1Block, L1Unavailable } from "../../../src/chains/l1/L1.ts"
import { makeOperator } from "./EagerOperator.ts"
import { type Operator, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { virtual } from "./virtual.ts"
import { assertSound, minute, said, until, worldOf } from "./world.ts"

type Port = typeof L1.Service

const refused = (operation: string) => new L1Unavailable({ operation, reason: "the method is not available" })

/** What is wrong, by the members of the port that it changes, and the alarm that says so after half an hour. */
const sicknesses: Readonly<
  Record<string, { readonly code?: ConditionCode; readonly members: (l1: Port) => Partial<Port> }>
> = {
  "stands still at one block": {
    code: "L1Unavailable",
    members: (l1) => {
      let stuck: L1Block | undefined
      return { latest: Effect.map(l1.latest, (block) => stuck ??= block) }
    }
  },
  "syncs from its first block on": {
    code: "L1Unavailable",
    members: (l1) => ({
      latest: Effect.map(l1.block(0), Option.getOrThrow),
      block: (number) => number === 0 ? l1.block(0) : Effect.succeedNone
    })
  },
  "refuses what only the settler asks": { code: "L1Unavailable", members: () => ({ turn: refused("turn") }) },
  "refuses what only the view's check asks": {
    code: "L1Unavailable",
    members: () => ({ factsAt: () => refused("factsAt") })
  },
  "refuses receipts": { code: "L1Unavailable", members: () => ({ receipt: () => refused("receipt") }) },
  "says that gas is too dear": {
    code: "GasTooDear",
    members: () => ({ gasMarket: Effect.succeed({ baseFee: 10n ** 15n, priorityFee: 1n }) })
  },
  "gives events that cannot be read": {
    code: "L1Unreadable",
    members: () => ({ events: () => Effect.die(new Error("unknown event")) })
  },
  "leaves out all events": { code: "L1Unreadable", members: () => ({ events: () => Effect.succeed([]) }) },
  "leaves out the events of one answer": {
    members: (l1) => {
      let left = false
      return {
        events: (from, to) => Effect.map(l1.events(from, to), (events) => {
          const leaves = !left && events.some(({ _tag }) => _tag === "StateUpdated")
          left ||= leaves
          return leaves ? [] : events
        })
      }
    }
  }
}

const alarmsOf = ({ alarms }: Operator) =>
  Effect.map(Stream.runHead(alarms.changes), (all) => Option.getOrThrow(all).map(({ cause }) => cause._tag))

describe("a provider that", () => {
  for (const [what, { code, members }] of Object.entries(sicknesses)) {
    virtual(what, () =>
      Effect.gen(function*() {
        let sick = false
        const provider = (l1: Port): Port => {
          const wrong = members(l1)
          const either = (name: string, member: unknown): unknown => {
            const other = wrong[name as keyof Port]
            if (other === undefined) return member
            return typeof member === "function"
              ? (...args: ReadonlyArray<unknown>) => (sick ? other as Function : member)(...args)
              : Effect.suspend(() => (sick ? other : member) as Effect.Effect<unknown>)
          }
          return Object.fromEntries(
            Object.entries(l1).map(([name, member]) => [name, either(name, member)])
          ) as unknown as Port
        }
        const node = yield* makeOperator({ name: "alice", account: simulatedAccount(1), provider })
        yield* node.start
        const codes = new Set<ConditionCode>()
        yield* Effect.forkChild(
          Stream.runForEach(
            node.alarms.changes,
            (all) => Effect.sync(() => all.forEach(({ cause }) => codes.add(cause._tag)))
          )
        )
        const updates = Effect.map(said("StateUpdated"), ({ length }) => length)
        yield* until("it settles", Effect.map(updates, (count) => count >= 2))
        sick = true
        yield* Effect.sleep(Duration.seconds(30 * minute))
        const during = yield* alarmsOf(node)
        const before = yield* updates
        sick = false
        assert.strictEqual(during[0], code)
        yield* until("it settles again", Effect.map(updates, (count) => count > before + 2))
        yield* until("the alarm ends", Effect.map(alarmsOf(node), (all) => all.length === 0))
        yield* assertSound(node)
        if (code === undefined) assert.deepStrictEqual(codes, new Set())
      }).pipe(Effect.provide(worldOf(what, { ledger: { blockTime: Duration.minutes(3), length: 1_000 } }))))
  }

  virtual("serves another chain", () =>
    Effect.gen(function*() {
      const node = yield* makeOperator({
        name: "alice",
        account: simulatedAccount(1),
        provider: (l1) => ({ ...l1, events: () => Effect.succeed([]) })
      })
      yield* node.start
      yield* Effect.sleep(Duration.seconds(5 * minute))
      assert.deepStrictEqual(yield* alarmsOf(node), ["L1Unreadable"])
    }).pipe(Effect.provide(worldOf("another"))))
})
