/** An update finds a vault that lacks a part of its fees. L1 is a STAND-IN with one block. */
import { assert, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { L1Unavailable } from "../../../../src/chains/l1/L1.ts"
import { defaultParameters as parameters } from "../../../../src/domain/contracts/ProtocolParameters.ts"
import { raceTerms, updateCredits } from "../../../../src/domain/contracts/UpdateRewards.ts"
import { makeDeedCheck } from "../../../../src/prover/roles/auditor/TransactionAuditFacts.ts"
import { prover } from "../../../domain/builders.ts"

const account = prover(1)
const eth = 10n ** 18n
const blocks = [1, 2, 3, 4].map((number) => ({ number, prover: account, proverFees: eth }))
const expected = blocks.map(({ number, proverFees }) => ({
  block: number,
  account,
  kind: "leaf",
  amount: 0n,
  proverFees
}))
const at = (transaction) => ({ block: 9, blockHash: "0x09", timestamp: 1n, transaction })

/** The block before has left 1 ETH. A payment of 2 ETH comes before the update, and one of 5 ETH after it. */
const events = [
  { _tag: "Funded", at: at("payment"), amount: 2n * eth },
  { _tag: "Funded", at: at("endowment"), amount: 7n },
  { _tag: "Reserved", at: at("endowment"), reserve: "protocol", amount: 7n },
  { _tag: "StateUpdated", at: at("update") },
  { _tag: "Funded", at: at("later"), amount: 5n * eth }
]
const facts = Effect.succeed({ debts: 0n, vault: { unallocated: eth, protocolReserve: 0n, redundancyReserve: 0n } })

const audit = Effect.fnUntraced(function*(paidFrom, changes = {}) {
  const asked = []
  const logged = []
  const l1 = {
    account,
    events: () => Effect.as(Effect.sync(() => asked.push("events")), events),
    block: (number) => Effect.succeedSome({ number }),
    factsAt: ({ number }) => Effect.andThen(Effect.sync(() => asked.push(number)), facts),
    ...changes
  }
  const update = { checkpoints: [], baseFee: 0n, first: 1, holder: null, bounty: 0n }
  const paid = { ...update, unallocated: paidFrom, protocolReserve: 7n, submitter: account, terms: raceTerms, blocks }
  const deed = { at: at("update"), update, credits: updateCredits(parameters, { ...paid, mergers: [], settledAt: 1n }) }
  const check = makeDeedCheck(l1, parameters)({ predecessors: 0, successor: null }, deed, expected)
  const logger = Logger.layer([Logger.make(({ message }) => void logged.push(String(message)))])
  const [differences] = yield* Effect.provide(Effect.all([check, check]), logger)
  return { differences: differences.length, asked, logged }
})

it.effect("an update that was paid in full costs no request", () =>
  Effect.map(audit(4n * eth), (found) => assert.deepStrictEqual(found, { differences: 0, asked: [], logged: [] })))

it.effect("a payment earlier in the update's block counts, and a later one does not", () =>
  Effect.gen(function*() {
    assert.deepStrictEqual(yield* audit(3n * eth), { differences: 0, asked: ["events", 8], logged: [] })
    for (const wrong of [eth, 3n * eth - 1_000n, 3n * eth + 1_000n])
      assert.isAbove((yield* audit(wrong)).differences, 0)
  }))

it.effect("a crowded block or a pruned state raises no false alarm, and the log says so once", () =>
  Effect.gen(function*() {
    const pruned = new L1Unavailable({ operation: "eth_call", reason: "pruned", historyMissing: true })
    const crowded = [{ _tag: "LogsSkipped", at: at("update") }]
    for (const changes of [{ events: () => Effect.succeed(crowded) }, { factsAt: () => Effect.fail(pruned) }]) {
      const { differences, logged } = yield* audit(3n * eth, changes)
      assert.deepStrictEqual([differences, logged.length], [0, 1])
      assert.include(logged[0], "are not audited")
    }
  }))

it.effect("a failed reading is no verdict", () =>
  Effect.gen(function*() {
    const failure = new L1Unavailable({ operation: "eth_call", reason: "timed out" })
    assert.strictEqual(yield* Effect.flip(audit(eth, { factsAt: () => Effect.fail(failure) })), failure)
  }))
