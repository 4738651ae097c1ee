/**
 * Property: if one provider is honest, every reader of history gives the true list. The others omit, invent, cap, prune
 * and lag, while L1 reorganises and the reader restarts. L1 is a STAND-IN. `LIGNUM_TEST_SEEDS` plays more seeds.
 */
import { assert, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { findUpdate } from "../../../../src/chains/l1/account/HistoryQueries.ts"
import { accountPages } from "../../../../src/chains/l1/accounting/AccountPages.ts"
import { openCommandClient, withL1Client } from "../../../../src/chains/l1/L1Client.ts"
import { openHistory } from "../../../../src/chains/l1/logs/Commands.ts"
import { formerTip } from "../../../../src/chains/l1/logs/FinalTip.ts"
import { behind, creditLog, deployment, finalIn, PlayedChain } from "./playedHistory.ts"
import { account, contracts, logOf, updateLog } from "./standInL1.ts"

const randomOf = (seed) => {
  let state = Math.imul(seed + 1, 0x9e3779b1)
  const below = (limit) => {
    state = state + 0x6d2b79f5 | 0
    const mixed = Math.imul(state ^ state >>> 15, state | 1)
    const twice = mixed + Math.imul(mixed ^ mixed >>> 7, mixed | 61) ^ mixed
    return ((twice ^ twice >>> 14) >>> 0) % limit
  }
  return { below, pick: (choices) => choices[below(choices.length)] }
}

const play = (chain, { below }, blocks) => {
  for (let i = 0; i < blocks; i++) {
    const draw = below(100)
    if (draw < 3) chain.settle(below(9))
    else if (draw < 4) chain.credit(1 + below(9))
    else if (draw < 5) chain.claim()
    else chain.add()
  }
}

/** Each fault of a provider. A lie about a block is the same in every answer, unless it is about whole answers. */
const faultsOf = (chain, { below, pick }) => {
  const hits = (every, offset = below(every)) => (number) => number % every === offset
  const changing = (every, change) => {
    const isHit = hits(every)
    return { shows: (logs, number) => isHit(number) ? change(logs, chain.blocks[number]) : logs }
  }
  const emptied = new WeakMap()
  const isEmptied = (request) => emptied.get(request) ?? emptied.set(request, below(3) === 0).get(request)
  return {
    "omits blocks": () => changing(3, () => []),
    "omits a block's last log": () => changing(2, (logs) => logs.slice(0, -1)),
    "omits answers": () => ({ shows: (logs, _, request) => isEmptied(request) ? [] : logs }),
    "invents credits": () => changing(41, (logs) => [...logs, creditLog(2)]),
    "invents claims": () =>
      changing(97, (logs, { credit }) => [...logs, logOf("Claimed", contracts.vault, { account, amount: credit })]),
    "invents settlements": () =>
      changing(53, (logs, { tip }) => [...logs, updateLog(contracts.stateUpdate, tip, tip + 4)]),
    "changes amounts": () => changing(2, (logs, { earned }) => earned ? logs.with(-1, creditLog(earned + 1)) : logs),
    "caps ranges": () => ({ width: pick([50, 500]) }),
    "caps results": () => ({
      refusal: (from, to) =>
        chain.blocks.slice(from, to + 1).some(({ earned }) => earned > 6) ? "more than 10000 results" : undefined
    }),
    "limits its rate": () => ({ refusal: () => below(4) === 0 ? "rate limit exceeded" : undefined }),
    "prunes": () => ({ logs: 200 + below(400), isSilent: below(2) === 0 }),
    "lags": () => ({ lag: () => below(3), isSilent: below(2) === 0 })
  }
}

const assertOrderly = (events) => {
  const entries = events.filter(({ _tag }) => _tag !== "Start")
  for (const history of Map.groupBy(entries, (each) => `${each._tag} ${each.l1BlockHash}`).values()) {
    assert.match(history.map(({ status }) => status).join(), /^(new,withdrawn,)*new,(final|withdrawn)$/)
  }
}

const seeds = Array.from({ length: Number(process.env.LIGNUM_TEST_SEEDS ?? 24) }, (_, seed) => seed)

for (const seed of seeds) {
  const random = randomOf(seed)
  const { below, pick } = random
  const chain = new PlayedChain()
  const kinds = faultsOf(chain, random)
  const names = Object.keys(kinds)
  const liars = [[names[seed % names.length], pick(names)], ...below(2) === 0 ? [[pick(names)]] : []]
  const honest = below(2) === 0 ? liars.length : below(liars.length + 1)
  const states = pick([64, 64, Infinity])
  const faults = liars.map((own) => Object.assign({ states }, ...own.toReversed().map((name) => kinds[name]())))
    .toSpliced(honest, 0, { states, width: pick([300, Infinity]) })
  const title = liars.map((own) => own.join(" and ")).toSpliced(honest, 0, "is honest").join("; ")

  it(`seed ${seed}: a provider ${title}`, () =>
    behind(chain, faults, function*({ listen, rollup }) {
      play(chain, random, 100 + below(600))
      const start = chain.head - 59
      const heard = []
      let cursor
      const live = Effect.forEach([1, 2, 3], () =>
        Effect.andThen(
          Effect.sleep("40 seconds"),
          Effect.sync(() => {
            const depth = below(2) * below(6)
            chain.blocks.length -= depth
            play(chain, random, depth + 1 + below(30))
          })
        ))
      for (let restarts = 0; restarts < 3; restarts++) {
        const { error, events } = yield* listen(cursor, "40 seconds", () => live)
        assert.isUndefined(error)
        // A reader can stop after any event.
        heard.push(...events.slice(0, 1 + below(events.length + 1)))
        cursor = heard.at(-1).cursor
        play(chain, random, below(900))
      }
      chain.grow(90)
      heard.push(...(yield* listen(cursor)).events)
      assert.deepStrictEqual(finalIn(heard), chain.truthFrom(start))
      assertOrderly(heard)

      play(chain, random, 100)
      const from = below(chain.head)
      const period = { from, to: from + below(chain.head - from) }
      const history = yield* withL1Client(openHistory(deployment), rollup)
      const pages = yield* Stream.runCollect(accountPages(history, account, period))
      const credits = pages.flatMap(({ events }) => events).filter(({ _tag }) => _tag !== "Claimed")
      assert.deepStrictEqual(
        credits.map(({ amount, at }) => [at.block, Number(amount)]),
        chain.blocks.slice(period.from, period.to + 1).filter(({ earned }) => earned).map((
          { earned, number }
        ) => [number, earned])
      )

      const { number, settled } = pick(chain.blocks.filter((block) => block.settled))
      const found = yield* findUpdate(rollup, settled - 1, BigInt(chain.timeOf(number - below(5))))
      assert.deepStrictEqual([found.update.at.block, found.update.to.number], [number, settled])

      const block = chain.head - 80
      const former = yield* formerTip(yield* openCommandClient(rollup), {
        registry: contracts.registry,
        stateUpdate: undefined,
        block
      })
      assert.strictEqual(former.tip.number, chain.blocks[block].tip)
    }, `${seed}`))
}
