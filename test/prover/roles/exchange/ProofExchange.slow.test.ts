/** Whole nodes that exchange proofs over a network in memory, in virtual time. */
import { assert, describe } from "@effect/vitest"
import { Clock, Context, Duration, Effect, Layer, Option, Redacted, Ref, Result, Stream } from "effect"
import { pad } from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { defaultParameters } from "../../../../src/domain/contracts/ProtocolParameters.ts"
import { BlockNumber } from "../../../../src/domain/Amount.ts"
import { type Address, toAddress } from "../../../../src/domain/Hash.ts"
import { HintSigner, makeHintSigner } from "../../../../src/prover/gossip/HintSignature.ts"
import { layerNetwork, MemoryNetwork, type MemoryNetworkOptions } from "../../../../src/laboratory/MemoryGossip.ts"
import { messageCodec, proofMessage } from "../../../../src/prover/gossip/Messages.ts"
import { ProofGossip } from "../../../../src/prover/gossip/ProofGossip.ts"
import type { StrategyName } from "../../../../src/domain/planning/Strategy.ts"
import { TreePlanner } from "../../../../src/prover/roles/planner/TreePlanner.ts"
import { ProofExchange } from "../../../../src/prover/roles/exchange/ProofExchange.ts"
import { makeOperator } from "../../../laboratory/simulation/EagerOperator.ts"
import { layer, type Operator } from "../../../../src/laboratory/Simulation.ts"
import { ModelChain } from "../../../../src/laboratory/ModelChain.ts"
import { execute } from "../../../../src/laboratory/ModelExecution.ts"
import { ModelLedger } from "../../../../src/laboratory/ModelLedger.ts"
import { flipBit, withBytes } from "../../../proofs/fixture.ts"
import { strangersProof } from "../model.ts"
import { pass, virtual } from "../../../laboratory/simulation/virtual.ts"

const domain = { chainId: 1n, stateUpdate: toAddress(pad("0x77", { size: 20 })) }
const keys = (["0x01", "0x02", "0x03", "0x04"] as const).map((key) => pad(key, { size: 32 }))
const accounts: ReadonlyArray<Address> = keys.map((key) => toAddress(privateKeyToAddress(key)))
const fast = Duration.seconds(4)
const slow = Duration.hours(1)

/** A block every ten seconds, and some operators registered, the first two unless told. */
const world = (network: Partial<MemoryNetworkOptions> = {}, registered = 2, ledger = {}) =>
  Layer.merge(
    layer({
      seed: "exchange",
      parameters: defaultParameters,
      provers: accounts.slice(0, registered),
      ledger: { blockTime: Duration.seconds(10), checkpointInterval: 2, length: 60, ...ledger },
      chain: { slot: Duration.seconds(1), emptyBlocks: Duration.seconds(30) }
    }),
    layerNetwork(network)
  )

/** This clock, wrong by so much; what sleeps still sleeps as long as it should. */
const wrongBy = (clock: Clock.Clock, error: Duration.Duration): Clock.Clock => ({
  ...clock,
  currentTimeMillisUnsafe: () => clock.currentTimeMillisUnsafe() + Duration.toMillis(error),
  currentTimeMillis: Effect.map(clock.currentTimeMillis, (now) => now + Duration.toMillis(error))
})

/** An operator with its place in the network, and the effect that starts it. */
const prepare = Effect.fnUntraced(function*(
  number: number,
  provingTime: Duration.Duration,
  strategy: StrategyName = "greedy",
  clockError: Duration.Duration = Duration.zero
) {
  const { join } = yield* MemoryNetwork
  const name = `operator-${number}`
  const clock = wrongBy(yield* Clock.Clock, clockError)
  const operator = yield* makeOperator({
    name,
    account: accounts[number - 1]!,
    proofs: { blockTime: () => provingTime },
    settling: { blocksPerUpdate: 100, patience: "1 day", when: "turns" },
    planning: { strategy },
    l1Poll: "1 second"
  }).pipe(Effect.provideService(Clock.Clock, clock))
  const gossip = yield* Effect.provideService(join(name), Clock.Clock, clock)
  const start = operator.start.pipe(
    Effect.provideService(ProofGossip, gossip),
    Effect.provideService(HintSigner, makeHintSigner(domain, Redacted.make(keys[number - 1]!)))
  )
  return { ...operator, gossip, start }
})

const start = (...settings: Parameters<typeof prepare>) => Effect.tap(prepare(...settings), (node) => node.start)

const viewOf = ({ roles }: Pick<Operator, "roles">) =>
  Effect.orDie(Effect.flatMap(Stream.runHead(Context.get(roles, ProofExchange).changes()), Effect.fromOption))

const blocksOf = ({ store }: Pick<Operator, "store">) =>
  Effect.map(
    store.proofsBeyond(BlockNumber.make(0)),
    (proofs) => [...new Set(proofs.map(({ statement }) => statement.to.number as number))]
  )

/** The honest rule: nobody keeps what it has not verified, unless it made it. */
const assertVerified = Effect.fnUntraced(function*({ account, prover, store }: Operator) {
  const verified = new Set(yield* Ref.get(prover.verified))
  for (const { id, statement } of yield* store.proofsBeyond(BlockNumber.make(0))) {
    assert.isTrue(
      verified.has(id) || statement.leaves.every((leaf) => leaf.prover === account),
      `block ${statement.to.number}`
    )
  }
})

describe("OC-1: nodes that exchange proofs", () => {
  virtual("OC-1: what one proves, the other has, verified once", () =>
    Effect.gen(function*() {
      const prover = yield* start(1, fast)
      const reader = yield* start(2, slow)
      yield* pass(120)
      const blocks = yield* blocksOf(prover)
      assert.isAtLeast(blocks.length, 10)
      assert.deepStrictEqual((yield* blocksOf(reader)).slice(0, 10), blocks.slice(0, 10))
      yield* assertVerified(reader)
      const verified = yield* Ref.get(reader.prover.verified)
      assert.strictEqual(new Set(verified).size, verified.length, "none is verified twice")
      const own = (yield* prover.store.proofsBeyond(BlockNumber.make(0))).flatMap(({ id }) => [id, id])
      assert.deepStrictEqual(
        (yield* Ref.get(prover.prover.verified)).toSorted(),
        own.toSorted(),
        "its own are verified where they were made and where they are taken in, and nothing comes back"
      )
    }).pipe(Effect.provide(world())))

  virtual("OC-5: who joins late, or was cut off from the others, catches up", () =>
    Effect.gen(function*() {
      const { connect } = yield* MemoryNetwork
      const prover = yield* start(1, fast)
      yield* pass(60)
      const late = yield* start(2, slow)
      yield* pass(10)
      assert.deepStrictEqual(yield* blocksOf(late), yield* blocksOf(prover))
      assert.isAtLeast((yield* viewOf(late)).fetched, 4)
      yield* connect(() => false)
      yield* pass(60)
      assert.isBelow((yield* blocksOf(late)).length, (yield* blocksOf(prover)).length - 3)
      yield* connect(() => true)
      yield* pass(10)
      assert.deepStrictEqual(yield* blocksOf(late), yield* blocksOf(prover))
    }).pipe(Effect.provide(world())))

  virtual(
    "OC-1: a node whose disk is full blames none of its peers, and catches up when there is room again",
    () =>
      Effect.gen(function*() {
        const prover = yield* start(1, fast)
        const reader = yield* start(2, slow)
        yield* pass(30)
        const { putProof } = reader.store
        Object.assign(reader.store, { putProof: () => Effect.die(new Error("database or disk is full")) })
        yield* pass(120)
        assert.isBelow((yield* blocksOf(reader)).length, (yield* blocksOf(prover)).length - 5)
        Object.assign(reader.store, { putProof })
        yield* pass(70)
        const { gossip } = yield* viewOf(reader)
        assert.deepStrictEqual([gossip.counters.rejected, gossip.cutOff], [0, []])
        assert.deepStrictEqual((yield* blocksOf(reader)).slice(0, 15), (yield* blocksOf(prover)).slice(0, 15))
      }).pipe(Effect.provide(world()))
  )

  virtual("OC-5: what gossip loses is found by asking", () =>
    Effect.gen(function*() {
      const prover = yield* start(1, fast)
      const reader = yield* start(2, slow)
      yield* pass(300)
      const there = yield* blocksOf(prover)
      const here = yield* blocksOf(reader)
      assert.isAtLeast(there.length, 25)
      assert.isAtLeast(here.length, there.length - 7, "at most what came since the last round of questions")
      assert.isAbove((yield* viewOf(reader)).fetched, 0)
    }).pipe(Effect.provide(world({ loss: 500 }))))

  virtual("OC-3: hints of registered provers count, those of others do not", () =>
    Effect.gen(function*() {
      const prover = yield* start(1, fast)
      const reader = yield* start(2, slow)
      const stranger = yield* start(3, slow)
      yield* pass(60)
      const { gossip, registered } = yield* viewOf(reader)
      assert.deepStrictEqual(registered, accounts.slice(0, 2))
      const { accepted } = gossip.counters
      const proofs = (yield* blocksOf(reader)).length
      assert.isAtLeast(accepted, proofs + 5, "hints of what is begun, and that it is still so")
      assert.strictEqual(gossip.counters.useless, 0, "a node that is not registered gives no hints")
      assert.strictEqual(
        (yield* viewOf(prover)).gossip.cutOff.length + (yield* viewOf(stranger)).gossip.cutOff.length,
        0
      )
    }).pipe(Effect.provide(world())))

  virtual("a node without gossip lists the registered provers", () =>
    Effect.gen(function*() {
      const operator = yield* makeOperator({ name: "alone", account: accounts[0]!, l1Poll: "1 second" })
      yield* operator.start
      yield* pass(5)
      assert.deepStrictEqual((yield* viewOf(operator)).registered, accounts.slice(0, 2))
    }).pipe(Effect.provide(world())))

  virtual(
    "OC-3: two that hear each other's hints share the work, and prove hardly anything twice",
    () =>
      Effect.gen(function*() {
        const both = [
          yield* start(1, Duration.seconds(15), "rendezvous"),
          yield* start(2, Duration.seconds(15), "rendezvous")
        ]
        yield* pass(400)
        const blocks = new Set(yield* blocksOf(both[0]!))
        assert.isAtLeast(blocks.size, 35)
        // Whoever has nothing to do may begin what is another's, and stops as soon as it hears that it is being done.
        const finished = yield* Effect.forEach(
          both,
          ({ prover }) =>
            Effect.zipWith(
              Ref.get(prover.begun),
              Ref.get(prover.interrupted),
              (begun, interrupted) => begun.length - interrupted.length
            )
        )
        assert.isAtMost(finished[0]! + finished[1]!, 1.1 * blocks.size + 2)
        for (const each of finished) assert.isAtLeast(each / blocks.size, 0.25)
      }).pipe(Effect.provide(world()))
  )

  virtual(
    "OC-3: provers whose clocks differ hear each other, and blame nobody for it; who is an hour off is told so",
    () =>
      Effect.gen(function*() {
        const errors = [0, 25, 50].map(Duration.seconds)
        const nodes = yield* Effect.forEach(errors, (error, i) => start(i + 1, slow, "rendezvous", error))
        const late = yield* start(4, slow, "rendezvous", Duration.hours(1))
        yield* pass(100)
        const alarmsOf = ({ alarms }: Operator) =>
          Effect.map(
            Stream.runHead(alarms.changes),
            (all) => Option.getOrThrow(all).map(({ cause }) => cause).filter(({ _tag }) => _tag === "ClockOff")
          )
        for (const node of [...nodes, late]) {
          const { gossip } = yield* viewOf(node)
          assert.deepStrictEqual(
            [gossip.counters.useless, gossip.counters.rejected, gossip.cutOff],
            [0, 0, []],
            node.name
          )
        }
        for (const node of nodes) {
          const heard = yield* Stream.runHead(Context.get(node.roles, TreePlanner).changes())
          assert.sameMembers(
            Option.getOrThrow(heard).provers.map(({ prover }) => prover),
            accounts.slice(0, 3),
            node.name
          )
          assert.deepStrictEqual(yield* alarmsOf(node), [], node.name)
        }
        assert.deepStrictEqual(yield* alarmsOf(late), [{ _tag: "ClockOff", behind: -3_600 }])
      }).pipe(Effect.provide(world({}, 4)))
  )

  /** A node that proves, one that hardly does, a proof that both have, and a stranger's voice among them. */
  const proverAndReader = Effect.gen(function*() {
    const { shout } = yield* MemoryNetwork
    const prover = yield* start(1, fast)
    const reader = yield* start(2, slow)
    yield* pass(65)
    const [proof] = yield* prover.store.proofsBeyond(BlockNumber.make(0))
    return { proof: proof!, prover, reader, shout }
  })

  virtual("OC-1: false proofs are verified once, and three of them are the end", () =>
    Effect.gen(function*() {
      const { proof, prover, reader, shout } = yield* proverAndReader
      const { blocks } = yield* (yield* ModelLedger).rollup
      assert.isAtLeast(blocks.length, 6)
      const before = (yield* Ref.get(reader.prover.verified)).length
      // Of a prover that has no proof of it yet: else it would be known, whatever its bytes are.
      const stolen = { ...proof.statement, leaves: [{ ...proof.statement.leaves[0], prover: accounts[3]! }] }
      for (let bit = 0; bit < 20; bit++) {
        const bad = withBytes({ ...proof, statement: stolen } as never, flipBit(proof.bytes, bit))
        yield* shout("liar", messageCodec.encode(proofMessage(bad)))
      }
      yield* pass(5)
      const verified = (yield* Ref.get(reader.prover.verified)).length - before
      assert.isAtMost(verified, 4)
      assert.isAtLeast(verified, 3)
      assert.deepStrictEqual((yield* viewOf(reader)).gossip.cutOff.map(({ id }) => id as string), ["liar"])
      yield* assertVerified(reader)
      yield* pass(60)
      assert.deepStrictEqual((yield* blocksOf(reader)).slice(0, 10), (yield* blocksOf(prover)).slice(0, 10))
    }).pipe(Effect.provide(world())))

  virtual("OC-1: other bytes for what is known are not verified, and go no further", () =>
    Effect.gen(function*() {
      const { proof, reader, shout } = yield* proverAndReader
      const before = (yield* Ref.get(reader.prover.verified)).length
      for (let bit = 0; bit < 200; bit++)
        yield* shout("liar", messageCodec.encode(proofMessage(withBytes(proof, flipBit(proof.bytes, bit)))))
      yield* pass(5)
      assert.strictEqual((yield* Ref.get(reader.prover.verified)).length, before)
      const { gossip } = yield* viewOf(reader)
      assert.isAtMost(gossip.counters.useless, 55)
      assert.deepStrictEqual(gossip.cutOff.map(({ id }) => id as string), ["liar"])
    }).pipe(Effect.provide(world())))

  virtual(
    "OC-1: who passes on one version of each proof is not blamed, though an attacker's version of it came first",
    () =>
      Effect.gen(function*() {
        const { reader, shout } = yield* proverAndReader
        const known = yield* reader.store.proofsBeyond(BlockNumber.make(0))
        assert.isAtLeast(known.length, 4)
        for (const proof of known)
          yield* shout("honest", messageCodec.encode(proofMessage(withBytes(proof, flipBit(proof.bytes, 1)))))
        yield* pass(5)
        assert.strictEqual((yield* viewOf(reader)).gossip.counters.useless, 0)
      }).pipe(Effect.provide(world()))
  )
})

describe("OC-1: a node that lags blames no peer", () => {
  const standingOf = (node) => Effect.map(viewOf(node), ({ gossip }) => [gossip.pointsLost, gossip.cutOff])
  const heardBy = ({ roles }) =>
    Effect.map(
      Stream.runHead(Context.get(roles, TreePlanner).changes()),
      (view) => Option.getOrThrow(view).provers.map(({ prover }) => prover)
    )

  virtual("while it reads L1 for the first time", () =>
    Effect.gen(function*() {
      for (const number of [1, 2, 3]) yield* start(number, slow)
      const reader = yield* prepare(4, slow, "rendezvous")
      yield* Ref.set(reader.line.cut, true)
      yield* reader.start
      yield* pass(1_200)
      yield* Ref.set(reader.line.cut, false)
      yield* pass(90)
      assert.deepStrictEqual(yield* standingOf(reader), [0, []])
      assert.sameMembers(yield* heardBy(reader), [...accounts])
    }).pipe(Effect.provide(world({}, 4))))

  virtual("while its provider lacks a new prover's registration", () =>
    Effect.gen(function*() {
      const reader = yield* start(1, slow, "rendezvous")
      yield* pass(10)
      yield* Ref.set(reader.line.cut, true)
      const block = { timestamp: 0n, baseFee: 0n }
      yield* (yield* ModelChain).amend((state) =>
        Result.getOrThrow(execute(state, { kind: "join" }, accounts[1], block, () => false))
      )
      yield* start(2, slow)
      yield* pass(1_200)
      assert.deepStrictEqual(yield* heardBy(reader), accounts.slice(0, 1), "the hints do not count yet")
      yield* Ref.set(reader.line.cut, false)
      yield* pass(90)
      assert.deepStrictEqual(yield* standingOf(reader), [0, []])
      assert.sameMembers(yield* heardBy(reader), accounts.slice(0, 2))
    }).pipe(Effect.provide(world({}, 1))))

  virtual("while it reads the ledger again", () =>
    Effect.gen(function*() {
      const ledger = yield* ModelLedger
      const { shout } = yield* MemoryNetwork
      const reader = yield* start(1, slow)
      yield* pass(65)
      yield* Ref.set(ledger.sick, true)
      // The planner starts over when a stored proof is deleted, and when L1 drops an update.
      yield* reader.store.dropProofs([])
      yield* pass(1)
      const proof = strangersProof(3, yield* ledger.rollup)
      yield* shout("honest", messageCodec.encode(proofMessage(proof)))
      yield* pass(1)
      assert.strictEqual((yield* viewOf(reader)).gossip.counters.received, 1)
      assert.deepStrictEqual(yield* standingOf(reader), [0, []])
    }).pipe(Effect.provide(world())))

  virtual("while it still has blocks that the rollup has replaced (CP-4)", () =>
    Effect.gen(function*() {
      const ledger = yield* ModelLedger
      const { shout } = yield* MemoryNetwork
      const reader = yield* start(1, slow)
      yield* pass(605)
      yield* Ref.set(ledger.sick, true)
      yield* Ref.set(reader.line.cut, true)
      yield* ledger.rebuild(0, 1)
      for (let number = 1; number <= 60; number++) {
        yield* ledger.addBlock({})
        yield* shout("honest", messageCodec.encode(proofMessage(strangersProof(number, yield* ledger.rollup))))
        yield* pass(1)
      }
      assert.strictEqual((yield* viewOf(reader)).gossip.counters.ignored, 60)
      assert.deepStrictEqual(yield* standingOf(reader), [0, []])
      assert.deepStrictEqual(yield* Ref.get(reader.prover.verified), [])
    }).pipe(Effect.provide(world({}, 2, { isProvable: () => false }))))
})
