/** The state of a node, folded from its roles' views in virtual time. */
import { assert, describe } from "@effect/vitest"
import { Clock, Context, Effect, Equal, Stream } from "effect"
import { afterChange } from "../../../src/prover/api/afterChange.ts"
import { nodeChanges } from "../../../src/prover/api/nodeChanges.ts"
import type { NodeState, StateChange } from "../../../src/prover/api/NodeState.ts"
import { LedgerSource, LedgerUnavailable } from "../../../src/chains/ledger/LedgerSource.ts"
import { NodeService } from "../../../src/prover/node/NodeService.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { RewardAuditor } from "../../../src/prover/roles/auditor/RewardAuditor.ts"
import { makeOperator } from "../../laboratory/simulation/EagerOperator.ts"
import { type Operator, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { creditsOf, hour, defaultWorldOf } from "../../laboratory/simulation/world.ts"

const alice = simulatedAccount(1)

/** Collects a running node's changes. */
const watch = Effect.fnUntraced(
  function*({ account, alarms, ports, roles, supervisor }: Operator, ledger = Context.get(ports, LedgerSource)) {
    const running = yield* Effect.orDie(Effect.flatMap(supervisor, Effect.fromOption))
    const service = yield* Effect.provideContext(
      NodeService.make({ account, chainId: 1n }, running, () => Effect.void),
      Context.add(ports, Alarms, alarms)
    )
    const seen: Array<{ readonly at: number; readonly change: StateChange }> = []
    yield* nodeChanges.pipe(
      Stream.runForEach((change) => Effect.map(Clock.currentTimeMillis, (at) => seen.push({ at, change }))),
      Effect.provideContext(Context.add(roles, NodeService, service)),
      Effect.provideService(LedgerSource, ledger),
      Effect.forkScoped
    )
    return seen
  }
)

const stateAfter = (changes: ReadonlyArray<{ readonly change: StateChange }>): NodeState => {
  const state = changes.reduce<NodeState | undefined>((before, { change }) => afterChange(before, change), undefined)
  if (state === undefined) throw new Error("the stream starts with the state")
  return state
}

describe("the state of a node", () => {
  virtual("its forest begins with the first block, whatever its number", () =>
    Effect.gen(function*() {
      const node = yield* makeOperator({ name: "alice", account: alice })
      yield* node.start
      const seen = yield* watch(node)
      yield* pass(60)
      assert.deepStrictEqual(stateAfter(seen).forest.blocks.map(({ number }) => Number(number)), [1_000])
    }).pipe(Effect.provide(defaultWorldOf("first block", { ledger: { first: 1_000 } }))))

  virtual("its forest begins at the tip if the ledger lacks the settled blocks", () =>
    Effect.gen(function*() {
      const node = yield* makeOperator({ name: "alice", account: alice, settling: { blocksPerUpdate: 2 } })
      yield* node.start
      yield* pass(hour)
      const whole = Context.get(node.ports, LedgerSource)
      const reason = "this ledger begins at batch 3"
      const blocks: typeof whole.blocks = (number) =>
        number < 3 ? Stream.fail(new LedgerUnavailable({ number, reason })) : whole.blocks(number)
      const seen = yield* watch(node, { ...whole, blocks })
      yield* pass(60)
      assert.deepStrictEqual(stateAfter(seen).forest.blocks.map(({ number }) => Number(number)), [4])
    }).pipe(Effect.provide(defaultWorldOf("fold", { provers: [alice] }))))

  virtual("it tells what the node did, and no section twice", () =>
    Effect.gen(function*() {
      const node = yield* makeOperator({ name: "alice", account: alice, settling: { blocksPerUpdate: 2 } })
      yield* node.start
      const seen = yield* watch(node)
      yield* pass(hour)
      const { chain, earnings, forest, node: itself, price, settling, work } = stateAfter(seen)
      assert.deepStrictEqual(
        [chain?.head.number, chain?.tip.number, chain?.provenTo.number, chain?.waiting].map(Number),
        [4, 4, 4, 0]
      )
      assert.deepStrictEqual(forest.blocks.map(({ number }) => Number(number)), [0, 1, 2, 3, 4])
      assert.deepStrictEqual(forest.proofs.map(({ from, provers, to }) => [Number(from), Number(to), ...provers]), [
        [0, 1, alice],
        [1, 2, alice],
        [2, 3, alice],
        [3, 4, alice]
      ])
      assert.deepStrictEqual(
        forest.updates.map(({ from, provers, submitter, to }) => [Number(from), Number(to), submitter, ...provers]),
        [
          [0, 2, alice, alice],
          [2, 4, alice, alice]
        ]
      )
      const credits = Object.values(yield* creditsOf(alice)).reduce((sum, amount) => sum + amount, 0n)
      assert.isAbove(Number(credits), 0)
      assert.strictEqual(earnings?.credited, credits)
      assert.isTrue(earnings?.audit.agrees)
      assert.isNotNull(earnings?.balance)
      assert.strictEqual(price?.block, chain?.head.number)
      assert.strictEqual(settling?.phase, "idle")
      assert.deepStrictEqual([work?.running.length, work?.idle], [0, "no block waits for a proof"])
      assert.deepStrictEqual(itself.roles.filter(({ state }) => state !== "running"), [])

      for (const event of ["chain", "work", "settling", "price", "earnings", "peers"] as const) {
        const own = seen.filter(({ change }) => change.event === event)
        own.slice(1).forEach(({ at, change }, i) => {
          assert.isFalse(
            Equal.equals(change.data, own[i]!.change.data),
            `${event} is sent again although nothing changed`
          )
          assert.isAtLeast(at - own[i]!.at, 250)
        })
      }
    }).pipe(Effect.provide(defaultWorldOf("fold", { provers: [alice] }))))

  virtual(
    "it tells what becomes of a claim that the operator asks for, however small the credit is",
    () =>
      Effect.gen(function*() {
        const node = yield* makeOperator({
          name: "alice",
          account: alice,
          settling: { blocksPerUpdate: 2 },
          auditing: { claimAtLeast: 10n ** 20n }
        })
        yield* node.start
        const seen = yield* watch(node)
        yield* pass(hour)
        const before = stateAfter(seen).earnings
        assert.strictEqual(before?.claimed, 0n)
        assert.match(before?.claiming ?? "", /^[\d.]+ \w+ to claim; the node claims from 100 ETH on$/)
        yield* Effect.provideContext(Effect.flatMap(RewardAuditor, (auditor) => auditor.claim()), node.roles)
        yield* pass(300)
        const { claimable, claimed } = stateAfter(seen).earnings!
        assert.deepStrictEqual([claimed, claimable], [before?.credited, 0n])
      }).pipe(Effect.provide(defaultWorldOf("claiming", { provers: [alice] })))
  )

  virtual("it tells which roles failed", () =>
    Effect.gen(function*() {
      const node = yield* makeOperator({ name: "alice", account: alice, settling: { blocksPerUpdate: 2 } })
      yield* node.start
      const seen = yield* watch(node)
      yield* pass(60)
      yield* node.crash("settler")
      yield* pass(60)
      const settler = stateAfter(seen).node.roles.find(({ name }) => name === "settler")
      assert.deepStrictEqual([settler?.state, settler?.restarts], ["running", 1])
      assert.include(settler?.lastFailure, "it was made to fail")
    }).pipe(Effect.provide(defaultWorldOf("failing", { provers: [alice] }))))
})
