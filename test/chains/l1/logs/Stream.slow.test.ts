/**
 * The stream of settlements behind one provider with a fault. L1 is a STAND-IN, and all above JSON-RPC is the product.
 */
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { toAddress } from "../../../../src/domain/Hash.ts"
import { behind, creditLog, finalIn, PlayedChain } from "./playedHistory.ts"
import { contracts, hashOf, logOf, updateLog } from "./standInL1.ts"

/** The provider meets the manual. The reader has stopped with a cursor after the rollup's third update. */
const away = (name, story, pause = 106) =>
  it(name, () => {
    const chain = new PlayedChain()
    const faults = { states: 64 }
    return behind(chain, [faults], function*({ listen }) {
      const first = yield* listen(undefined, "20 seconds")
      chain.run(3, pause)
      chain.grow(80)
      const { cursor } = yield* listen(first.cursor, "20 seconds")
      const since = chain.head - 79
      const assertAll = ({ error, events }) =>
        assert.deepStrictEqual([error, finalIn(events)], [undefined, chain.truthFrom(since)])
      yield* story({ assertAll, chain, cursor, faults, listen })
    })
  })

const asOldCursor = (cursor) => JSON.stringify({ ...JSON.parse(cursor), before: undefined })

for (
  const [whose, cursorOf] of Object.entries({ "": (cursor) => cursor, ", from a cursor without a tally": asOldCursor })
) {
  away(`one empty answer loses nothing${whose}`, function*({ assertAll, chain, cursor, faults, listen }) {
    chain.run(70)
    let emptied
    faults.shows = (logs, number, answer) => {
      if (number > 2_000) emptied ??= answer
      return answer === emptied ? [] : logs
    }
    assertAll(yield* listen(cursorOf(cursor)))
    assert.isDefined(emptied)
  })

  away(
    `a lasting gap raises an alarm, and the stream resumes by itself${whose}`,
    function*({ assertAll, chain, cursor, faults, listen }) {
      const [hidden] = chain.run(70)
      faults.shows = (logs, number) => number === hidden ? [] : logs
      const heard = yield* listen(
        cursorOf(cursor),
        "1 minute",
        Effect.fnUntraced(function*(heard) {
          yield* Effect.sleep("3 minutes")
          assert.deepStrictEqual(heard.events, [])
          assert.match(heard.alarms.join(), /cannot read the settlements.*end at block 12, but L1 had settled block 16/)
          faults.shows = undefined
        })
      )
      assertAll(heard)
      assert.deepStrictEqual(heard.alarms, [])
    }
  )

  for (const width of [10, 2_000]) {
    away(
      `a quiet rollup's logs are not gone while they exist, in ranges of ${width}${whose}`,
      function*({ assertAll, chain, cursor, faults, listen }) {
        chain.run(1, 300)
        chain.grow(100)
        Object.assign(faults, { width, logs: chain.head - JSON.parse(cursor).from })
        assertAll(yield* listen(cursorOf(cursor)))
      },
      2_500
    )
  }
}

away("a credit without a settlement is not lost either", function*({ assertAll, chain, cursor, faults, listen }) {
  const hidden = chain.credit(5)
  chain.claim()
  chain.run(12)
  faults.shows = (logs, number) => number === hidden ? [] : logs
  assertAll(
    yield* listen(
      cursor,
      "1 minute",
      () => Effect.andThen(Effect.sleep("30 seconds"), Effect.sync(() => faults.shows = undefined))
    )
  )
})

for (
  const [name, log] of Object.entries({ credit: creditLog(1), settlement: updateLog(contracts.stateUpdate, 12, 16) })
) {
  away(`an invented ${name} is never told`, function*({ assertAll, chain, cursor, faults, listen }) {
    const invented = chain.head - 3
    faults.shows = (logs, number) => number === invented ? [log] : logs
    const misled = yield* listen(cursor, "30 seconds")
    assert.deepStrictEqual(misled.events, [])
    faults.shows = undefined
    chain.run(3)
    assertAll(yield* listen(misled.cursor))
  })
}

away("an invented credit in an older cursor is withdrawn", function*({ assertAll, chain, cursor, listen }) {
  const l1Block = chain.head - 3
  const invented = {
    _tag: "Credit",
    l1Block,
    l1BlockHash: chain.hashAt(l1Block),
    earned: "1",
    refunded: "0",
    isComplete: true
  }
  chain.run(3)
  const heard = yield* listen(JSON.stringify({ ...JSON.parse(asOldCursor(cursor)), open: [invented] }))
  assertAll(heard)
  assert.deepInclude(heard.events[0], { status: "withdrawn", l1Block })
})

away("credits that nothing proves are labelled, until a claim", function*({ chain, cursor, listen }) {
  chain.run(1)
  chain.grow(10)
  chain.claim()
  chain.run(2)
  const { events } = yield* listen(asOldCursor(cursor))
  assert.deepStrictEqual(
    events.filter(({ _tag, status }) => _tag === "Credit" && status === "new").map(({ isProven }) => isProven),
    [false, true, true]
  )
})

away(
  "ST-11: a settlement need not continue the last one after a resumption",
  function*({ assertAll, chain, cursor, listen }) {
    chain.add([logOf("Resumed", contracts.stateUpdate, { toNumber: 40, toHash: hashOf(40) })], { tip: 40 })
    chain.run(3)
    assertAll(yield* listen(cursor))
  }
)

away(
  "a provider that shows no logs at all has not pruned them",
  function*({ assertAll, chain, cursor, faults, listen }) {
    chain.run(3)
    Object.assign(faults, { isSilent: true, logs: -1 })
    assertAll(
      yield* listen(
        cursor,
        "2 minutes",
        () => Effect.andThen(Effect.sleep("5 minutes"), Effect.sync(() => faults.logs = Infinity))
      )
    )
  }
)

for (const isSilent of [false, true]) {
  away(
    `logs that are pruned ${isSilent ? "silently" : "with an error"} end the stream`,
    function*({ chain, cursor, faults, listen }) {
      chain.run(10)
      Object.assign(faults, { isSilent, logs: 500 })
      assert.deepInclude(yield* listen(cursor), { error: "HistoryGone", events: [] })
    }
  )
}

for (const [when, updates] of Object.entries({ "before the first update": 0, "between two updates": 2 })) {
  it(`a reader that starts ${when} gets a cursor at once`, () => {
    const chain = new PlayedChain()
    chain.run(updates)
    chain.grow(100)
    return behind(chain, [{ states: 64 }], function*({ listen }) {
      const first = yield* listen(undefined, "10 seconds")
      assert.deepStrictEqual(first.events.map(({ _tag, status }) => [_tag, status]), [["Start", "started"]])
      chain.run(70)
      assert.deepStrictEqual(finalIn((yield* listen(first.cursor)).events), chain.truthFrom(first.events[0].l1Block))
    })
  })
}

away("a reader follows an upgrade at once", function*({ chain, cursor, listen }) {
  const { alarms, error, events } = yield* listen(
    cursor,
    "30 seconds",
    Effect.fnUntraced(function*() {
      yield* Effect.sleep("30 seconds")
      chain.upgrade(toAddress(`0x${"b5".repeat(20)}`))
      chain.settle()
    })
  )
  assert.deepStrictEqual([alarms, error], [[], undefined])
  assert.deepInclude(events.findLast(({ _tag }) => _tag === "Settlement"), { status: "new", lastBlock: 16 })
})
