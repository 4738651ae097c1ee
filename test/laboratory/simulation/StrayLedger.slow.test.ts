/** Ledger servers that answer, but not so that blocks can be settled. A node says so, or moves to another one. */
import { assert, describe } from "@effect/vitest"
import { Duration, Effect, Option, Ref, Stream } from "effect"
import { Header } from "../../../src/domain/Block.ts"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { failover } from "../../../src/chains/ledger/Failover.ts"
import { LedgerSource, LedgerUnavailable } from "../../../src/chains/ledger/LedgerSource.ts"
import { makeOperator } from "./EagerOperator.ts"
import { simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { FeeController } from "../../../src/prover/roles/fees/FeeController.ts"
import { pass, virtual } from "./virtual.ts"
import { assertSound, minute, said, until, worldOf } from "./world.ts"

/** Another chain from block 1 on. */
const forked = (ledger) => {
  const blocks = (from) =>
    Stream.suspend(() => {
      let parent
      const other = (header) =>
        parent = parent ? new Header({ ...header, parentHash: parent.hash, timestamp: header.timestamp + 1n }) : header
      return Stream.filter(Stream.map(ledger.blocks(0), other), ({ number }) => number >= from)
    })
  const witness = (number) =>
    Effect.map(
      Stream.runCollect(Stream.take(blocks(number - 1), 2)),
      ([parent, header]) => new BlockWitness({ parent, header, data: null })
    )
  return { blocks, witness }
}

const refuse = (number) => new LedgerUnavailable({ number, reason: "it does not have that" })

const strays = {
  "stands still": () => ({ blocks: () => Stream.never }),
  "is on another chain": forked,
  "lacks the blocks": () => ({ blocks: (from) => Stream.fail(refuse(from)) }),
  "gives no witnesses": () => ({ witness: (number) => Effect.fail(refuse(number)) }),
  "hangs at witnesses": () => ({ witness: () => Effect.never }),
  "has the witnesses of other blocks": (ledger) => ({ witness: forked(ledger).witness })
}
const sound = () => ({})

const startNode = Effect.fnUntraced(function*(changes, options = {}) {
  const ledger = yield* LedgerSource
  const servers = changes.map((change, i) => ({ ...ledger, name: `server-${i}`, ...change(ledger) }))
  const node = yield* makeOperator({ name: "alice", account: simulatedAccount(1), ...options }).pipe(
    Effect.provideService(LedgerSource, failover(servers))
  )
  yield* node.start
  return node
})

const present = (changes) => Effect.map(Stream.runHead(changes), Option.getOrThrow)
const codesOf = (node) => Effect.map(present(node.alarms.changes), (all) => all.map(({ cause }) => cause._tag))
const sorted = (numbers) => Effect.map(Ref.get(numbers), (all) => all.toSorted())
const checkpoint = until("a checkpoint", Effect.map(said("CheckpointRegistered"), (all) => all.length > 1))
const settled = (block) => until("an update", Effect.map(said("StateUpdated"), (all) => all.at(-1)?.to.number >= block))
const slowly = { proofs: { blockTime: () => Duration.minutes(30) } }

const test = (name, body) =>
  virtual(name, () => Effect.provide(Effect.gen(body), worldOf(name, { ledger: { blockTime: Duration.minutes(2) } })))

describe("the only ledger", () => {
  for (const what of ["stands still", "gives no witnesses", "has the witnesses of other blocks"]) {
    test(what, function*() {
      const node = yield* startNode([strays[what]])
      yield* checkpoint
      yield* pass(minute)
      assert.deepStrictEqual(yield* codesOf(node), ["LedgerUnavailable"])
    })
  }

  test("is contradicted at the start: nothing is proven until it is right", function*() {
    let isRight = false
    yield* checkpoint
    const node = yield* startNode([
      (ledger) => ({ blocks: (from) => (isRight ? ledger : forked(ledger)).blocks(from) })
    ])
    yield* pass(12)
    assert.isEmpty(yield* codesOf(node), "a validator may still follow a cut")
    yield* pass(6)
    const [alarm] = yield* present(node.alarms.changes)
    assert.deepStrictEqual(alarm.cause, { _tag: "LedgerContradicted", ledger: "server-0", block: 2 })
    yield* pass(minute)
    assert.deepStrictEqual(yield* present(node.alarms.changes), [alarm])
    isRight = true
    yield* pass(15)
    assert.isEmpty(yield* codesOf(node))
    yield* settled(4)
    assert.deepStrictEqual(yield* sorted(node.prover.begun), [1, 2, 3, 4])
    yield* assertSound(node)
  })

  for (const restarts of [false, true]) {
    test(`is contradicted while ${restarts ? "the node is stopped" : "a proof runs"}: the proof is cancelled`, function*() {
      const node = yield* startNode([forked], slowly)
      yield* pass(3 * minute)
      assert.deepStrictEqual(yield* sorted(node.prover.begun), [1])
      if (restarts) yield* node.stop
      yield* checkpoint
      yield* node.start
      yield* pass(20)
      assert.deepStrictEqual(yield* sorted(node.prover.interrupted), yield* sorted(node.prover.begun))
      yield* pass(15)
      assert.deepStrictEqual(yield* codesOf(node), ["LedgerContradicted"])
    })
  }

  test("does not continue the checkpoint that others have settled", function*() {
    yield* startNode([sound], { name: "bob", account: simulatedAccount(2) })
    yield* settled(2)
    const node = yield* startNode([forked])
    yield* pass(3 * minute)
    assert.deepStrictEqual([yield* codesOf(node), yield* sorted(node.prover.begun)], [["LedgerContradicted"], []])
  })
})

describe("a node moves on within 30 seconds from a server that", () => {
  const cases = [...Object.entries(strays).map(([what, stray]) => [what, [stray]]), [
    "is one of six strays",
    Object.values(strays)
  ]]
  for (const [what, servers] of cases) {
    test(what, function*() {
      yield* checkpoint
      const node = yield* startNode([...servers, sound])
      yield* pass(30)
      assert.deepStrictEqual([yield* codesOf(node), yield* sorted(node.prover.begun)], [[], [1, 2]])
      const price = yield* Effect.provideContext(
        Effect.flatMap(FeeController, ({ changes }) => present(changes())),
        node.roles
      )
      assert.strictEqual(price.block, 2)
      yield* settled(2)
    })
  }
})
