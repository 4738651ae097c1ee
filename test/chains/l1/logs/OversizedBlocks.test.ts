/** The product's pool and reader, behind a STAND-IN that generates the logs of blocks with 200 million gas. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Option } from "effect"
import { TestClock } from "effect/testing"
import { pad, toHex } from "viem"
import { makeEarningsSources } from "../../../../src/chains/l1/providers/EarningsSources.ts"
import { readEvents } from "../../../../src/chains/l1/logs/Pages.ts"
import { L1 } from "../../../../src/chains/l1/L1.ts"
import { openDaemonClient } from "../../../../src/chains/l1/L1Client.ts"
import { ProviderOf } from "../../../../src/chains/l1/providers/HttpProvider.ts"
import { ProviderError } from "../../../../src/chains/l1/providers/Provider.ts"
import { foldedKinds } from "../../../../src/chains/l1/RollupState.ts"
import { makeReading, paymentsBy } from "../../../../src/chains/l1/viem/Reading.ts"
import { followL1, L1PollInterval } from "../../../../src/chains/l1/view/Follower.ts"
import { zeroAddress } from "../../../../src/domain/Hash.ts"
import { OldCheckpoints } from "../../../../src/rollup/validator/OldCheckpoints.ts"
import { withDeposits } from "../../../../src/rollup/watch/Deposits.ts"
import { advanceWindow, emptyWindow } from "../../../../src/rollup/watch/EventWindow.ts"
import { generatedLogs, logOf } from "../crowds.ts"

const [contract, foreign, payer] = ["11", "22", "33"].map((byte) => `0x${byte.repeat(20)}`)
const head = 140

const copies = (times, name, block = 100) => [logOf(name, contract, block), times]
const decisive = ["CheckpointsReverted", "MultiplierRaised", "SuccessorNamed", "StateUpdated"]
const once = decisive.map((name) => copies(1, name))
const debts = [copies(33_000, "DebtPaid"), copies(33_000, "Credited")]

const header = (tag) => {
  const number = tag === "latest" ? head : Number(tag)
  return { number: toHex(number), hash: toHex(number, { size: 32 }), timestamp: toHex(12 * number) }
}

const providerOf = (sources) => (url) => {
  const { host } = new URL(url)
  const answers = { eth_chainId: () => "0x1", eth_getCode: () => "0x01", eth_getBlockByNumber: header }
  const request = (asked) =>
    asked.method === "eth_getLogs"
      ? sources[host.slice(1)].answer(asked)
      : Effect.succeed(answers[asked.method](asked.params?.[0]))
  return { name: host, request }
}

const office = {
  known: [],
  last: () => zeroAddress,
  checkForReading: () => Effect.void,
  learn: () => Effect.succeed(false),
  forget() {}
}

const portBehind = Effect.fnUntraced(function*(...sources) {
  const connecting = openDaemonClient(sources.map((_, i) => `http://p${i}`), { chainId: 1, registry: contract })
  const { follower } = yield* Effect.provideService(connecting, ProviderOf, providerOf(sources))
  return { ...makeReading(follower, office, [contract]), client: follower }
})

const tagsOf = (events) => events.map(({ _tag }) => _tag)

/** Moves the clock until an effect has ended. The providers answer through promises. */
const finished = Effect.fnUntraced(function*(effect) {
  const fiber = yield* Effect.forkChild(effect)
  for (let i = 0; i < 600 && fiber.pollUnsafe() === undefined; i++) {
    yield* Effect.andThen(Effect.promise(() => new Promise(setImmediate)), TestClock.adjust("1 second"))
  }
  assert.isDefined(fiber.pollUnsafe(), "it ends within ten minutes")
  return yield* Fiber.join(fiber)
})

describe("a view never asks for the logs that cost only gas", () => {
  const crowds = {
    "deposits": [copies(40_000, "Funded"), copies(40_000, "Reserved")],
    "changes of a payee": [copies(80_000, "PayoutChanged")],
    "names of a sender": [copies(80_000, "SenderNamed")],
    "updates that prove nothing new": [copies(30_000, "AlreadyProven")],
    "another contract's credits": [[logOf("Credited", foreign, 100), 520_000]],
    "deposits in 128 blocks in a row": Array.from({ length: 128 }, (_, i) => copies(80_000, "Funded", 5 + i))
  }
  for (const [name, crowd] of Object.entries(crowds)) {
    it.effect(name, () =>
      Effect.gen(function*() {
        const logs = generatedLogs([...crowd, ...once, copies(3, "Credited")])
        const events = yield* (yield* portBehind(logs)).events(1, head, foldedKinds)
        assert.deepStrictEqual(tagsOf(events), [...decisive, "Credited", "Credited", "Credited"])
        assert.deepStrictEqual(logs.seen, { served: 7, requests: 1 })
      }))
  }
})

describe("a block with too many of the logs that a view needs", () => {
  const skipped = ["LogsSkipped", ...decisive]

  it.effect("keeps its reverts, votes, upgrades and updates, and its neighbours stay whole", () =>
    Effect.gen(function*() {
      const l1 = yield* portBehind(
        generatedLogs([copies(1, "Claimed", 99), ...debts, ...once, copies(1, "Claimed", 101)])
      )
      const source = { ...l1, events: (from, to) => l1.events(from, to, foldedKinds) }
      assert.deepStrictEqual(tagsOf(yield* finished(readEvents(source, 1, head))), ["Claimed", ...skipped, "Claimed"])
    }))

  it.effect.each(["ProverRegistered", "ProverLeft", "RunBooked", "Claimed"])(
    "is not kept in memory, although the provider returns its %s",
    (name) =>
      Effect.gen(function*() {
        const l1 = yield* portBehind(generatedLogs([copies(512, name, 99), copies(2_350, name), ...once]))
        assert.deepStrictEqual(tagsOf(yield* l1.events(99, 100, foldedKinds)).slice(511), [name, ...skipped])
      })
  )

  it.effect("is no large update: its 3,000 credits are kept", () =>
    Effect.gen(function*() {
      const l1 = yield* portBehind(generatedLogs([copies(1, "StateUpdated"), copies(3_000, "Credited")]))
      assert.lengthOf(yield* l1.events(100, 100, foldedKinds), 3_001)
    }))

  it.effect("is read whole if another provider returns it", () =>
    Effect.gen(function*() {
      const logs = [...once, copies(20, "Credited")]
      const l1 = yield* portBehind(generatedLogs(logs, { mostLogs: 10 }), generatedLogs(logs))
      assert.lengthOf(yield* l1.events(100, 100, foldedKinds), 24)
    }))

  it.effect("is skipped at the fourth refusal that names no size, so that a passing fault costs no logs", () =>
    Effect.gen(function*() {
      const refusal = new ProviderError({ reason: "internal error", code: -32_603 })
      const { events } = yield* portBehind(generatedLogs([...debts, ...once], { refusal }))
      const read = Effect.orElseSucceed(Effect.map(events(100, 100, foldedKinds), tagsOf), () => "refused")
      assert.deepStrictEqual(yield* Effect.all([read, read, read, read]), ["refused", "refused", "refused", skipped])
    }))

  it.effect.each(["invalid block range params", "header not found", "daily request count exceeded"])(
    "is never assumed because a provider says: %s",
    (reason) =>
      Effect.gen(function*() {
        const refusal = new ProviderError({ reason, code: -32_000 })
        const { events } = yield* portBehind(generatedLogs([copies(2, "Credited", head)], { refusal, mostLogs: 1 }))
        const read = Effect.isFailure(events(head, head, foldedKinds))
        assert.notInclude(yield* finished(Effect.all(Array(8).fill(read))), false)
      })
  )

  it.effect("is not assumed if its neighbours fail, too", () =>
    Effect.gen(function*() {
      const refusal = new ProviderError({ reason: "internal error", code: -32_603 })
      const everywhere = Array.from({ length: head + 1 }, (_, block) => copies(2, "Credited", block))
      const { events } = yield* portBehind(generatedLogs(everywhere, { refusal, mostLogs: 1 }))
      assert.notInclude(yield* Effect.all(Array(8).fill(Effect.isFailure(events(100, 100, foldedKinds)))), false)
    }))

  it.effect("is not passed if the provider refuses its scarce logs, too", () =>
    Effect.gen(function*() {
      const { events } = yield* portBehind(generatedLogs([...debts, ...once], { mostLogs: 3 }))
      assert.include((yield* Effect.flip(events(100, 100, foldedKinds))).message, "more than 10000 results")
    }))
})

it.effect("a validator reads its old checkpoints past a crowd, without its logs", () =>
  Effect.gen(function*() {
    const logs = generatedLogs([copies(80_000, "Funded"), ...debts])
    const added = []
    const store = {
      syncStatus: { confirmed: { header: { number: 0 } } },
      liveAfter: () => Effect.succeed({ number: 8, parent: "unknown" }),
      isLive: () => Effect.succeed(false),
      addAncestors: (_, seen) => Effect.sync(() => added.push(seen))
    }
    const old = new OldCheckpoints({ l1: { ...yield* portBehind(logs), deployedAt: 1 }, store, genesis: "genesis" })
    yield* finished(old.fetch({ block: { number: head } }))
    assert.deepStrictEqual([added, logs.seen], [[[]], { served: 0, requests: 1 }])
  }))

it.effect("`watch` keeps the credits and its payer's deposits through a lasting crowd of deposits", () =>
  Effect.gen(function*() {
    const blocks = Array.from({ length: 41 }, (_, i) => 100 + i)
    const payment = logOf("Funded", contract, 120)
    const own = [{ ...payment, topics: [payment.topics[0], pad(payer)] }, 1]
    const work = [copies(1, "StateUpdated", 130), copies(2, "Credited", 130)]
    const logs = generatedLogs([...blocks.map((block) => copies(40_000, "Funded", block)), own, ...work])
    const { client, events } = yield* portBehind(logs)
    const payments = (range) => paymentsBy(client, contract, [payer], range)
    const source = { deployedAt: 1, events: withDeposits({ events, payments }) }
    let window = emptyWindow
    for (const block of [99, ...blocks]) window = yield* advanceWindow(source, window, block)
    assert.deepStrictEqual(tagsOf(window.events), ["Funded", "LogsSkipped", "StateUpdated", "Credited", "Credited"])
    assert.deepStrictEqual([window.events[0].by, window.events[1].onlyDeposits], [payer, true])
    assert.isBelow(logs.seen.requests, 2 * blocks.length + 4)
  }))

it.effect("providers with different limits confirm the same earnings around a block full of the account's credits", () =>
  Effect.gen(function*() {
    const credit = (block) => ({ ...logOf("Credited", contract, block), data: `0x${"0".repeat(127)}7` })
    const logs = [[credit(99), 2], [credit(100), 5_001], [credit(101), 1]]
    const options = { chainId: 1, vault: contract, account: zeroAddress }
    const sources = yield* Effect.provideService(
      makeEarningsSources(["http://p0", "http://p1"], options),
      ProviderOf,
      providerOf([generatedLogs(logs, { mostLogs: 5_000 }), generatedLogs(logs)])
    )
    const earned = yield* Effect.forEach(sources, (source) => source.earned({ from: 96, to: 127 }))
    assert.deepStrictEqual(earned.map(({ amount }) => amount), [21n, 21n])
  }))

it.effect("a view reads a skipped block again when it is final, and drops the state that has stood in for it", () =>
  Effect.gen(function*() {
    const blockAt = (number) => ({ number, hash: `${number}`, parentHash: `${number - 1}`, timestamp: 0n })
    const eventAt = (_tag, block) => ({ _tag, at: { block, blockHash: `${block}` } })
    let newest = 10
    let state
    const l1 = {
      deployedAt: 1,
      latest: Effect.sync(() => blockAt(newest)),
      block: (number) => Effect.succeed(Option.some(blockAt(number))),
      events: (from, to) =>
        Effect.succeed(from <= 10 && to >= 10 ? [eventAt(newest > 10 ? "Credited" : "LogsSkipped", 10)] : [])
    }
    const following = followL1({
      initial: [],
      step: (tags, { _tag }) => [...tags, _tag],
      complete: (tags, { number }) =>
        Effect.succeed(tags.at(-1) === "LogsSkipped" ? [eventAt("StateRead", number)] : []),
      publish: (tags) => Effect.sync(() => state = tags)
    })
    yield* following.pipe(
      Effect.provideService(L1, l1),
      Effect.provideService(L1PollInterval, "1 second"),
      Effect.forkChild
    )
    yield* TestClock.adjust("2 seconds")
    assert.deepStrictEqual(state, ["LogsSkipped", "StateRead"])
    newest = 140
    yield* TestClock.adjust("2 seconds")
    assert.deepStrictEqual(state, ["Credited"])
  }))
