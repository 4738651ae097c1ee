/** The providers are STAND-INS that give pages of a few blocks. `Liars.slow.test.ts` has the whole pool. */
import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Result, Stream } from "effect"
import { TestClock } from "effect/testing"
import { L1Unavailable } from "../../../../src/chains/l1/L1.ts"
import { verifiedPages, makePageSources } from "../../../../src/chains/l1/logs/VerifiedPages.ts"
import { account, between, claim, credit, tipAt, update } from "./events.ts"

const opening = { tip: tipAt(4), credit: 3n }
const down = new L1Unavailable({ operation: "eth_getLogs", reason: "it is down" })

/** What the contracts store after a block of a history. */
const stateAt = (history, block) =>
  between(history, 0, block).reduce((state, { _tag, amount, to }) => {
    if (_tag === "StateUpdated") return { ...state, tip: to }
    return { ...state, credit: _tag === "Claimed" ? 0n : state.credit + amount }
  }, opening)

/**
 * Reads the blocks from 10 on. A provider is its events, or a function of the number of its request. The first one
 * stands for all together. Returns the pages or the error, and a log of all steps.
 */
const read = Effect.fnUntraced(function*(history, { providers = [history], width = 2, to = 15, ...changes } = {}) {
  const log = []
  const witnesses = providers.map((provider, source) => {
    let requests = 0
    const readPage = (range) =>
      Effect.suspend(() => {
        const page = { from: range.from, to: Math.min(range.to, range.from + width - 1) }
        log.push(`${source} reads ${page.from}`)
        const events = Array.isArray(provider) ? Effect.succeed(provider) : provider(requests++)
        return Effect.map(events, (all) => ({ ...page, events: between(all, page.from, page.to) }))
      })
    return { source, read: readPage }
  })
  const stream = verifiedPages({
    witnesses,
    provesSettlements: true,
    account,
    opening: () => Effect.succeed({ from: 10, tally: opening }),
    to,
    storedAt: (block) => Effect.succeed(stateAt(history, block)),
    retries: 0,
    ...changes
  }).pipe(Stream.tap(({ from }) => Effect.sync(() => log.push(`gives ${from}`))))
  const reading = yield* Effect.forkChild(Effect.result(Stream.runCollect(stream)))
  yield* TestClock.adjust("1 hour")
  const result = yield* Fiber.join(reading)
  const pages = Result.getOrUndefined(result)
  return { log, pages, events: pages?.flatMap(({ events }) => events), error: result.failure }
})

const withoutState = () => Effect.succeed({})
const openingWith = (tally) => () => Effect.succeed({ from: 10, tally })
const unprovenOf = ({ pages }) => pages.map(({ unproven }) => unproven.map(({ from, to }) => `${from}-${to}`).join())

/** Each history of three events in the blocks 10 to 12: an update, a credit or a claim, several in a block or not. */
function* tinyHistories(history = []) {
  if (history.length === 3) return yield history
  for (let block = history.at(-1)?.at.block ?? 10; block <= 12; block++) {
    const { credit: owed, tip } = stateAt(history, block)
    const next = [update(block, tip.number, tip.number + 2), credit(block, 5n << BigInt(history.length))]
    for (const event of [...next, ...owed > 0n ? [claim(block, owed)] : []]) yield* tinyHistories([...history, event])
  }
}

it.effect("one honest provider suffices, whichever event of a tiny history the others hide", () =>
  Effect.gen(function*() {
    for (const history of tinyHistories()) {
      for (const hidden of history) {
        const partial = history.filter((event) => event !== hidden)
        const { events } = yield* read(history, { providers: [partial, partial, history], width: 1, to: 12 })
        expect(events).toEqual(history)
      }
    }
  }))

const history = [update(10, 4, 6), credit(10, 4n), update(12, 6, 8), claim(13, 7n), credit(14, 2n), update(15, 8, 9)]
const sparse = [update(10, 4, 6), update(12, 6, 8), claim(14, 3n)]

it.effect.each([
  [
    "settlements",
    { account: undefined },
    "0 reads 10,0 reads 12,gives 10,0 reads 14,0 reads 16,gives 12,gives 14,gives 16"
  ],
  [
    "credits",
    { provesSettlements: false },
    "0 reads 10,0 reads 12,0 reads 14,gives 10,gives 12,0 reads 16,gives 14,gives 16"
  ],
  ["both", {}, "0 reads 10,0 reads 12,0 reads 14,gives 10,0 reads 16,gives 12,gives 14,gives 16"]
])(
  "gives a page as soon as later events prove %s",
  ([proven, changes, steps]) =>
    Effect.map(
      read(sparse, { to: 17, ...changes, ...proven === "settlements" && { storedAt: withoutState } }),
      ({ log }) => {
        expect(log.join()).toBe(steps)
      }
    )
)

it.effect("says what L1 held after each page, and which page ends a proof", () =>
  Effect.gen(function*() {
    const told = []
    const { pages } = yield* read(history, { onProven: (block, tally) => told.push([block, tally]) })
    expect(told).toEqual([11, 13, 15].map((block) => [block, stateAt(history, block)]))
    expect(pages.map(({ after, before, endsProof }) => [before.credit, after.credit, endsProof]))
      .toEqual([[3n, 7n, true], [7n, 0n, false], [0n, 2n, true]])
  }))

it.effect.each([
  ["no state at the end", history, { storedAt: withoutState }, ["", "13-15", "13-15"]],
  ["no state, and a claim in the last block", [claim(15, 3n)], { storedAt: withoutState }, ["", "", "15-15"]],
  ["no state at the start", [claim(12, 3n)], { opening: openingWith({}), provesSettlements: false }, [
    "10-12",
    "10-12",
    ""
  ]]
])("labels the credits that nothing proves, with %s", ([, events, changes, unproven]) =>
  Effect.gen(function*() {
    const told = []
    const result = yield* read(events, { ...changes, onProven: (_, tally) => told.push(tally) })
    expect(unprovenOf(result)).toEqual(unproven)
    expect(told.map(({ credit }) => credit === undefined)).toEqual(unproven.map(Boolean))
    expect(told.at(-1).tip).toEqual(stateAt(events, 15).tip)
  }))

it.effect("gives nothing for an empty range", () =>
  Effect.map(read(history, { to: 9 }), ({ log, pages }) => expect([log, pages]).toEqual([[], []])))

it.effect("after a gap, reads only the pages that are not proven yet", () =>
  Effect.map(read(history, { providers: [history.slice(0, -1), history] }), ({ events, log }) => {
    expect(events).toEqual(history)
    expect(log.join()).toBe("0 reads 10,0 reads 12,gives 10,0 reads 14,1 reads 12,1 reads 14,gives 12,gives 14")
  }))

it.effect("a lasting gap fails with the first reason, after its retries", () =>
  Effect.gen(function*() {
    const { error, log } = yield* read(history, { providers: [[], () => Effect.fail(down)], width: 6, retries: 1 })
    expect(log).toEqual(["0 reads 10", "1 reads 10", "0 reads 10", "1 reads 10"])
    expect(error).toMatchObject({
      operation: "eth_getLogs",
      logsUnusable: true,
      reason: expect.stringContaining("end at block 4")
    })
  }))

it.effect("an outage is no gap, so it is neither repeated nor passed to single providers", () =>
  Effect.map(read(history, { providers: [() => Effect.fail(down), history], retries: 1 }), ({ error, log }) => {
    expect([error, log]).toEqual([down, ["0 reads 10"]])
  }))

it.effect.each([
  ["the tip", { opening: openingWith({ credit: 3n }) }, true],
  ["the credit", { opening: openingWith({ tip: tipAt(4) }) }, true],
  ["the tip, which it does not need", { opening: openingWith({ credit: 3n }), provesSettlements: false }, false],
  ["the credit, which it does not need", { opening: openingWith({ tip: tipAt(4) }), account: undefined }, false]
])(
  "compares providers while it lacks %s",
  ([, changes, compares]) =>
    Effect.map(read([], { providers: [[], []], width: 6, storedAt: withoutState, ...changes }), ({ log }) => {
      expect(log).toEqual(["0 reads 10", ...compares ? ["1 reads 10"] : [], "gives 10"])
    })
)

it.effect.each([
  ["hides a block", [credit(12, 2n)]],
  ["changes an amount", [credit(10, 9n), credit(12, 2n)]],
  ["invents a block", [credit(10, 1n), credit(11, 9n), credit(12, 2n)]]
])("reads a block again from all providers if the first answer %s", ([what, first]) =>
  Effect.gen(function*() {
    const truth = [credit(10, 1n), credit(12, 2n)]
    const together = (request) => Effect.succeed(request === 0 ? first : truth)
    const providers = [together, () => Effect.never, () => Effect.fail(down), truth]
    const { events, log } = yield* read(truth, {
      providers,
      width: 6,
      opening: openingWith({}),
      storedAt: withoutState
    })
    expect(events).toEqual(truth)
    expect(log.filter((step) => step.startsWith("0"))).toEqual([
      "0 reads 10",
      `0 reads ${what === "invents a block" ? 11 : 10}`
    ])
  }))

it.effect.each([
  ["an archive", (state) => Effect.succeed(state), [1_009, 2_009, 2_509], "gives 510,0 reads 1010"],
  ["an archive of tips", ({ tip }) => Effect.succeed({ tip }), [1_009, 2_009, 2_509], "0 reads 2010,gives 10"],
  ["an archive of credits", ({ credit }) => Effect.succeed({ credit }), [1_009, 2_009, 2_509], "0 reads 2010,gives 10"],
  ["a pruned provider", withoutState, [1_009, 2_509], "0 reads 2010,gives 10"],
  ["a provider that refuses old state", () => Effect.fail(down), [1_009, 2_509], "0 reads 2010,gives 10"]
])(
  "asks %s for its state once in 1,000 blocks, while that helps",
  ([, answer, blocks, steps]) =>
    Effect.gen(function*() {
      const asked = []
      const storedAt = (block) => asked.push(block) && (block === 2_509 ? Effect.succeed(opening) : answer(opening))
      const { log } = yield* read([], { width: 500, to: 2_509, storedAt })
      expect([asked, log.join()]).toEqual([blocks, expect.stringContaining(steps)])
    })
)

/** The first two pages fill the memory of 50,000 events. */
const crowd = [10, 12].flatMap((block) => Array(25_000).fill(credit(block, 1n))).concat(credit(14, 1n), credit(14, 2n))
const crowded = { provesSettlements: false, to: 17, storedAt: () => Effect.succeed({ credit: 50_006n }) }

it.effect("reads the pages again that did not fit into its memory", () =>
  Effect.map(read([], { providers: [crowd], ...crowded }), ({ events, log }) => {
    expect(events.length).toBe(crowd.length)
    expect(log.slice(4)).toEqual(["gives 10", "gives 12", "0 reads 14", "gives 14", "0 reads 16", "gives 16"])
  }))

it.effect.each([
  ["amount", [credit(14, 1n), credit(14, 3n)]],
  ["number of events", [credit(14, 3n)]]
])(
  "refuses a page whose %s differs at the second reading",
  ([, changed]) =>
    Effect.map(
      read([], { providers: [(request) => Effect.succeed(request < 4 ? crowd : changed)], ...crowded }),
      ({ error }) => {
        expect(error.reason).toBe("its logs of L1 blocks 14 to 15 have changed")
      }
    )
)

it.effect("gives a crowd as unproven, and reads nothing twice, if no proof can come", () =>
  Effect.map(read([], { providers: [crowd], ...crowded, storedAt: withoutState }), (result) => {
    expect(result.log.slice(3)).toEqual(["gives 10", "gives 12", "gives 14", "0 reads 16", "gives 16"])
    expect(unprovenOf(result)).toEqual(["10-15", "10-15", "10-15", "10-17"])
  }))

it.effect("a provider's reader keeps to its width, and gives up after 20 seconds", () =>
  Effect.gen(function*() {
    const eventsIn = (source) => () => source === "up" ? Effect.succeed([]) : Effect.fail(down)
    const [first, second] = makePageSources(Effect.void, ["up", "down"], eventsIn, 3)
    expect([first.source, yield* first.read({ from: 1, to: 9 })]).toEqual(["up", { from: 1, to: 3, events: [] }])
    const failing = yield* Effect.forkChild(Effect.flip(second.read({ from: 1, to: 1 })))
    yield* TestClock.adjust("19 seconds")
    expect(failing.pollUnsafe()).toBeUndefined()
    yield* TestClock.adjust("20 seconds")
    expect(yield* Fiber.join(failing)).toBe(down)
  }))
