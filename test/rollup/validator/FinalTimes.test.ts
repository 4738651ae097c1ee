import { assert, it } from "@effect/vitest"
import { Clock, Effect, Stream } from "effect"
import { SqlClient } from "effect/sql"
import { TestClock } from "effect/testing"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { FinalTimes } from "../../../src/rollup/validator/FinalTimes.ts"
import { Reporter } from "../../../src/rollup/validator/Reporter.ts"

const minute = 60_000

/** A node whose blocks have the minutes in `made`. All but the last `unfinal` ones are final. */
class Node {
  made = [0]
  unfinal = 0
  fork = ""
  forksAt = 0
  /** The first block that L1 has not settled. */
  unsettled = 1
  finalHeight = Effect.sync(() => this.made.length - 1 - this.unfinal)
  head = Effect.suspend(() => this.block(this.made.length - 1))
  block = (height) =>
    Effect.succeed({
      height,
      hash: (height < this.forksAt ? "" : this.fork) + height,
      timestamp: BigInt(60 * this.made[height])
    })
}

const test = (name, body) =>
  it.effect(name, () =>
    Effect.gen(function*() {
      const sql = yield* SqlClient.SqlClient
      const node = new Node()
      /** Each look is that of a new process. */
      const open = FinalTimes.open(sql, node)
      const look = Effect.flatMap(open, (times) => times.look(node.unsettled))
      const pass = Effect.fnUntraced(function*(minutes, { looks = true, grows = true } = {}) {
        for (let i = 0; i < minutes; i++) {
          yield* TestClock.adjust(minute)
          if (grows) node.made.push((yield* Clock.currentTimeMillis) / minute)
          if (looks) yield* look
        }
      })
      const finalAt = (height) =>
        Effect.map(Effect.flatMap(open, (times) => times.finalAt(height)), (at) => at && at / minute)
      yield* Effect.gen(() => body({ node, open, look, pass, finalAt }))
    }).pipe(Effect.provide(layerSqlite(":memory:"))))

test("a block counts from the end of a stall of finality", function*({ finalAt, node, pass }) {
  yield* pass(2)
  for (let i = 0; i < 180; i++) {
    node.unfinal++
    yield* pass(1)
  }
  assert.isUndefined(yield* finalAt(3))
  node.unfinal = 0
  yield* pass(1)
  assert.strictEqual(yield* finalAt(2), 2)
  assert.closeTo(yield* finalAt(3), 182.5, 0.5)
})

test("a backdated block after a pause counts from its arrival, also if the validator was just down", function*(its) {
  const { finalAt, look, node, pass } = its
  yield* pass(2)
  yield* pass(300, { grows: false })
  yield* pass(3, { grows: false, looks: false })
  node.made.push(2)
  yield* look
  assert.strictEqual(yield* finalAt(3), 302)
})

test("the time without a validator counts, less the chain's delay of finality", function*({ finalAt, node, pass }) {
  yield* pass(20, { looks: false })
  node.unfinal = 15
  yield* pass(600, { looks: false })
  yield* pass(1)
  assert.deepStrictEqual([yield* finalAt(1), yield* finalAt(300), yield* finalAt(606)], [16, 315, 621])
})

test("a node that syncs again does not make old blocks new", function*({ finalAt, node, pass }) {
  yield* pass(60)
  const { made } = node
  for (const length of [5, 30, 61]) {
    node.made = made.slice(0, length)
    yield* pass(1, { grows: false })
    assert.strictEqual(yield* finalAt(10), 10)
  }
})

test("the blocks after a rollback do not inherit the times of the dropped ones", function*({ finalAt, node, pass }) {
  yield* pass(60)
  Object.assign(node, { made: node.made.slice(0, 10), fork: "new " })
  yield* pass(3)
  assert.deepStrictEqual([yield* finalAt(1), yield* finalAt(12), yield* finalAt(13)], [1, 63, undefined])
})

test("the blocks before a rollback keep their times", function*({ finalAt, look, node, pass }) {
  yield* pass(20)
  Object.assign(node, { made: [...node.made.slice(0, 10), 20.5], fork: "new ", forksAt: 10 })
  yield* look
  assert.deepStrictEqual([yield* finalAt(5), yield* finalAt(9), yield* finalAt(10)], [5, 9, 20])
})

test("a batched block waits, also if the node goes down before the next look", function*({ node, open, pass }) {
  yield* pass(2)
  const times = yield* open
  yield* times.look(1)
  yield* pass(1, { looks: false })
  const batches = [2, 3].map((height, number) => ({
    height,
    header: { number, timestamp: BigInt(60 * node.made[height]) }
  }))
  const at = (...numbers) => Effect.succeed(batches.filter((_, number) => numbers.includes(number)))
  const store = { at, syncStatus: { newest: batches[1] } }
  const { report } = new Reporter({ store, times, alarms: { changes: Stream.empty }, providers: "" })
  yield* pass(90, { looks: false, grows: false })
  const oldestAfter = (settled) => Effect.map(report({ settled, checkpointed: settled }), ({ oldest }) => oldest)
  assert.deepStrictEqual([yield* oldestAfter(0), yield* oldestAfter(1)], [{ height: 3, waited: 90 * minute }, null])
})

test("a settled block keeps its time for a day, in case L1 takes its update back", function*({ finalAt, node, pass }) {
  yield* pass(60)
  node.unsettled = 50
  yield* pass(1)
  assert.strictEqual(yield* finalAt(10), 10)
  yield* pass(1_500, { looks: false })
  yield* pass(1)
  assert.strictEqual(yield* finalAt(10), 49)
})

test(
  "a stall of finality outlasts a restart, and a head that only stays ahead is none",
  function*({ node, open, pass }) {
    const growsSince = Effect.flatMap(open, (times) => Effect.map(times.look(1), () => times.heights.growsSince))
    yield* pass(5, { looks: false })
    node.unfinal = 3
    yield* pass(60, { grows: false })
    assert.isNull(yield* growsSince)
    node.unfinal++
    yield* pass(1)
    yield* pass(60, { grows: false })
    assert.strictEqual(yield* growsSince, 66 * minute)
    node.unfinal--
    assert.isNull(yield* growsSince)
  }
)

for (const [kind, minutes] of [["a node", 551], ["a command", 61]]) {
  test(
    `a stall that began while the validator was down counts from its start, as far as ${kind} tells`,
    function*({ node, open, pass }) {
      if (kind === "a command") node.head = Effect.sync(() => ({ height: node.made.length - 1 }))
      yield* pass(1)
      yield* pass(549, { looks: false, grows: false })
      yield* pass(10, { looks: false })
      yield* pass(41, { looks: false, grows: false })
      node.unfinal = 10
      const times = yield* open
      yield* times.look(1)
      assert.strictEqual(times.heights.growsSince, minutes * minute)
    }
  )
}
