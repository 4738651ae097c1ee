/** A reader of settlements that is a month behind. L1 is a STAND-IN without an archive, and the prover never claims. */
import { assert, it } from "@effect/vitest"
import { Effect, Logger, Option, Stream } from "effect"
import { L1Unavailable } from "../../../../src/chains/l1/L1.ts"
import { eventsAfter } from "../../../../src/prover/public/History.ts"
import { makeHistory } from "../../../../src/prover/roles/auditor/HistoryPages.ts"
import { account, word } from "../../../chains/l1/logs/standInL1.ts"

const updates = 21_000
const blocksPerUpdate = 10
const creditsPerUpdate = 12
const newest = updates * blocksPerUpdate

const blockOf = (number) => ({ number, hash: word(number), timestamp: BigInt(number) })
const tipAfter = (update) => ({ number: update, hash: word(update) })

const eventsOfUpdate = (update) => {
  const block = update * blocksPerUpdate
  const at = { block, blockHash: word(block), transaction: word(update), timestamp: BigInt(block) }
  const credit = { _tag: "Credited", at, account, kind: "leaf", amount: 1n }
  const settlement = { _tag: "StateUpdated", at, from: tipAfter(update - 1), to: tipAfter(update), submitter: account }
  return [settlement, ...Array(creditsPerUpdate).fill(credit)]
}

const factsAt = ({ number }) => {
  const update = Math.floor(number / blocksPerUpdate)
  return number > newest - 64
    ? Effect.succeed({ tip: tipAfter(update), vault: { credit: BigInt(update * creditsPerUpdate) } })
    : Effect.fail(new L1Unavailable({ operation: "eth_call", reason: "pruned", historyMissing: true }))
}

it.live("gets every settlement, and L1's logs are read less than three times", () =>
  Effect.gen(function*() {
    let updatesRead = 0
    const events = (from, to) =>
      Effect.sync(() => {
        const first = Math.ceil(from / blocksPerUpdate)
        const last = Math.floor(to / blocksPerUpdate)
        updatesRead += last - first + 1
        return Array.from({ length: last - first + 1 }, (_, index) => eventsOfUpdate(first + index)).flat()
      })
    const head = { block: blockOf(newest) }
    const read = yield* makeHistory(
      {
        chainId: 1n,
        registry: account,
        account,
        deployedAt: 0,
        events,
        factsAt,
        latest: Effect.succeed(head.block),
        finalized: Effect.succeed(newest - 80),
        block: (number) => Effect.succeed(Option.some(blockOf(number)))
      },
      { present: Effect.succeed(head), changes: Stream.concat(Stream.make(head), Stream.never) }
    )
    const before = { tip: tipAfter(0), credit: "0" }
    const cursor = JSON.stringify({ subject: `1 ${account} ${account}`, from: 1, done: 0, open: [], before })

    const settled = yield* eventsAfter(read, cursor).pipe(
      Stream.filter(({ _tag, status }) => _tag === "Settlement" && status === "new"),
      Stream.takeUntil(({ lastBlock }) => lastBlock === updates),
      Stream.runCount
    )

    assert.strictEqual(settled, updates)
    assert.isBelow(updatesRead / updates, 3)
  }).pipe(Effect.scoped, Effect.provide(Logger.layer([]))))
