/**
 * A node whose L1 provider keeps only recent logs and state.
 */
import { assert, describe } from "@effect/vitest"
import { Duration, Effect, Option, Result, Stream } from "effect"
import { type L1, L1Unavailable, mapRequests } from "../../../src/chains/l1/L1.ts"
import type { ConditionCode } from "../../../src/domain/Condition.ts"
import { defaultParameters, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { step } from "../../../src/domain/contracts/Settlement.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { makeOperator, type Operator, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { signed } from "../../domain/contracts/scenario.ts"
import { pass, virtual } from "./virtual.ts"
import { assertSound, auditOf, creditsOf, hour, said, until, worldOf } from "./world.ts"

type Port = Required<L1["Service"]>

/** The provider's history in blocks. */
const kept = { logs: 200, state: 128 }

/** A provider that answers for older logs with an error, or with an empty list. */
const pruned = (answer: "an error" | "an empty list") => (port: L1["Service"]): Port => {
  const l1 = port as Port
  const unlessOlder = <A>(blocks: number, number: number, ask: Effect.Effect<A, L1Unavailable>) =>
    Effect.flatMap(
      l1.latest,
      (latest) =>
        number < latest.number - blocks
          ? new L1Unavailable({ operation: "a request", reason: "it is pruned", historyMissing: true })
          : ask
    )
  return {
    ...l1,
    events: (from, to) =>
      answer === "an error"
        ? unlessOlder(kept.logs, from, l1.events(from, to))
        : Effect.flatMap(l1.latest, ({ number }) => l1.events(Math.max(from, number - kept.logs), to)),
    factsAt: (block, question) => unlessOlder(kept.state, block.number, l1.factsAt(block, question)),
    stateAt: (block) => unlessOlder(kept.state, block.number, l1.stateAt(block)),
    recordsAt: (block, ids) => unlessOlder(kept.state, block.number, l1.recordsAt(block, ids))
  }
}

const shortSuccession = new ProtocolParameters({ ...defaultParameters, successionDelay: hour })

const world = (seed: string) => worldOf(seed, { ledger: { length: 1_000 } })

/** Makes all that has happened older than the provider's logs. */
const age = Effect.gen(function*() {
  const { mine } = yield* ModelChain
  for (let i = 0; i < kept.logs + 64; i++) yield* Effect.andThen(mine, Effect.sleep("1 second"))
})

const updates = Effect.map(said("StateUpdated"), ({ length }) => length)

/** Waits for two more updates. */
const settlesAgain = Effect.flatMap(
  updates,
  (before) =>
    until("it settles", Effect.map(updates, (count) => count >= before + 2), { every: "10 seconds" }).pipe(
      Effect.timeout("2 hours")
    )
)

/** Collects the codes of a node's alarms. */
const watch = Effect.fnUntraced(function*({ alarms }: Operator) {
  const codes = new Set<ConditionCode>()
  yield* Effect.forkScoped(
    Stream.runForEach(alarms.changes, (all) => Effect.sync(() => all.forEach(({ cause }) => codes.add(cause._tag))))
  )
  return codes
})

const alarmsOf = ({ alarms }: Operator) =>
  Effect.map(Stream.runHead(alarms.changes), (all) => Option.getOrThrow(all).map(({ cause }) => cause._tag))

const decide = Effect.fnUntraced(function*(call: object) {
  const { amend, head } = yield* ModelChain
  yield* Effect.sleep("2 seconds")
  const at = BigInt(Math.floor((yield* Effect.clockWith((clock) => clock.currentTimeMillis)) / 1_000))
  assert.isAbove(Number(at), Number((yield* head).timestamp))
  yield* amend((state) => Result.getOrThrow(step(state, { sender: simulatedAccount(8), ...call, at } as never)))
})

for (const answer of ["an error", "an empty list"] as const) {
  describe(`behind a provider that answers for old logs with ${answer}`, () => {
    const operator = (number: number) =>
      makeOperator({ name: `prover ${number}`, account: simulatedAccount(number), provider: pruned(answer) })

    virtual(
      "a new prover settles checkpoints that are older than the logs, and their bonuses pass its audit",
      () =>
        Effect.gen(function*() {
          const first = yield* operator(1)
          const second = yield* operator(2)
          yield* Effect.all([first.start, settlesAgain, first.stop, pass(3 * hour), age])
          const codes = yield* watch(second)
          yield* Effect.all([second.start, settlesAgain, pass(30)])
          yield* assertSound(second)
          assert.isAbove(Number((yield* creditsOf(second.account)).bonus), 0)
          assert.isAbove((yield* auditOf(second)).checkedBlocks, 0)
          assert.deepStrictEqual(codes, new Set(["SettlingLate"]), "checkpoints have waited for three hours")
        }).pipe(Effect.provide(world(answer)))
    )

    virtual("a prover that was stopped for longer goes on, and keeps its totals", () =>
      Effect.gen(function*() {
        const node = yield* operator(1)
        const rival = yield* operator(2)
        const codes = yield* watch(node)
        yield* Effect.all([node.start, settlesAgain, age, node.stop])
        yield* Effect.all([rival.start, settlesAgain, rival.stop, age])
        yield* Effect.all([node.start, settlesAgain, pass(30)])
        yield* assertSound(node)
        const earned = Object.values(yield* creditsOf(node.account)).reduce((sum, amount) => sum + amount, 0n)
        assert.strictEqual((yield* auditOf(node)).own.credited, earned)
        assert.deepStrictEqual(codes, new Set())
      }).pipe(Effect.provide(world(answer))))

    for (const refused of ["events", "everything"])
      virtual(
        `a running prover goes on after its provider refused ${refused} for longer`,
        () =>
          Effect.gen(function*() {
            let isAway = false
            const provider = (port: L1["Service"]) =>
              mapRequests(
                pruned(answer)(port),
                (operation, request) =>
                  Effect.suspend(() =>
                    isAway && [operation, "everything"].includes(refused)
                      ? new L1Unavailable({ operation, reason: "the quota is used up" })
                      : request
                  )
              )
            const node = yield* makeOperator({ name: "alice", account: simulatedAccount(1), provider })
            const rival = yield* operator(2)
            const codes = yield* watch(node)
            yield* Effect.all([node.start, settlesAgain, pass(30)])
            isAway = true
            yield* Effect.all([rival.start, settlesAgain, rival.stop, age])
            isAway = false
            yield* Effect.all([settlesAgain, pass(30)])
            yield* assertSound(node)
            assert.deepStrictEqual([codes.has("MoneyDiffers"), yield* alarmsOf(node)], [false, []])
          }).pipe(Effect.provide(world(answer)))
      )
  })
}

describe("a prover that starts from the contracts' state", () => {
  const operator = makeOperator({ name: "alice", account: simulatedAccount(1), provider: pruned("an empty list") })

  virtual(
    "ST-10, RW-6: settles with a successor, whose bonuses count no time before its office",
    () =>
      Effect.gen(function*() {
        const successor = { stateUpdate: simulatedAccount(0x51), systems: new Map([[1, { bindsMergers: false }]]) }
        const { successionDelay } = (yield* (yield* ModelChain).head).state.parameters
        yield* decide({ _tag: "NameSuccessor", successor, validUntil: 2n ** 63n, ...signed(1n) })
        yield* pass(successionDelay + 7)
        yield* Effect.all([decide({ _tag: "InstallSuccessor" }), pass(2 * hour), age])
        const node = yield* operator
        const codes = yield* watch(node)
        yield* Effect.all([node.start, settlesAgain, pass(30)])
        yield* assertSound(node)
        assert.isAbove(Number((yield* creditsOf(node.account)).bonus), 0)
        assert.deepStrictEqual(codes, new Set(["SettlingLate"]), "checkpoints have waited for two hours")
      }).pipe(Effect.provide(worldOf("successor", { ledger: { length: 40 }, parameters: shortSuccession })))
  )

  virtual(
    "RW-5: finds money that vanishes later, and does not take the loss for a new start",
    () =>
      Effect.gen(function*() {
        const node = yield* operator
        yield* Effect.all([pass(hour), age, node.start, settlesAgain])
        yield* (yield* ModelChain).amend((state) => ({
          state: { ...state, vault: { ...state.vault, unallocated: state.vault.unallocated - 1n } },
          effects: []
        }))
        for (let hours = 0; hours < 3; hours++) {
          yield* pass(Duration.minutes(55))
          assert.deepStrictEqual(yield* alarmsOf(node), ["MoneyDiffers"], `after ${hours} hours`)
        }
      }).pipe(Effect.provide(world("loss")))
  )
})
