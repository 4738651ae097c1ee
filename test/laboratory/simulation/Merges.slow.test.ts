/**
 * Provers whose proof system merges proofs: they share out the merges, settle one proof for many blocks, and are paid
 * for both kinds of work.
 */
import { assert, describe } from "@effect/vitest"
import { Clock, Context, Duration, Effect, Layer, Redacted, Ref, Stream } from "effect"
import { pad } from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { BlockNumber, ProverGas, Wei } from "../../../src/domain/Amount.ts"
import { BlockRef } from "../../../src/domain/Block.ts"
import { BlockHash, type HexBytes, toAddress, toHex32 } from "../../../src/domain/Hash.ts"
import { Leaf, Proof, Statement } from "../../../src/domain/Proof.ts"
import { HintSigner, makeHintSigner } from "../../../src/prover/gossip/HintSignature.ts"
import { layerNetwork, MemoryNetwork } from "../../../src/laboratory/MemoryGossip.ts"
import { messageCodec, proofMessage } from "../../../src/prover/gossip/Messages.ts"
import { ProofGossip } from "../../../src/prover/gossip/ProofGossip.ts"
import { ProofExchange } from "../../../src/prover/roles/exchange/ProofExchange.ts"
import { TreePlanner } from "../../../src/prover/roles/planner/TreePlanner.ts"
import { makeOperator } from "./EagerOperator.ts"
import {
  makeOperator as makeUsualOperator,
  type Operator,
  type OperatorOptions
} from "../../../src/laboratory/Simulation.ts"
import { Settler } from "../../../src/prover/roles/settler/Settler.ts"
import { pass, virtual } from "./virtual.ts"
import { activityOf, assertSound, creditsOf, said, until, worldOf } from "./world.ts"

const keys = (["0x01", "0x02"] as const).map((key) => pad(key, { size: 32 }))
const accounts = keys.map((key) => toAddress(privateKeyToAddress(key)))
const domain = { chainId: 1n, stateUpdate: toAddress(pad("0x77", { size: 20 })) }

/** Starts an operator that exchanges proofs with the others. */
const start = Effect.fnUntraced(function*(i: number, options: Partial<OperatorOptions>, make = makeOperator) {
  const { join } = yield* MemoryNetwork
  const operator = yield* make({ name: `prover-${i + 1}`, account: accounts[i]!, ...options })
  yield* operator.start.pipe(
    Effect.provideService(ProofGossip, yield* join(operator.name)),
    Effect.provideService(HintSigner, makeHintSigner(domain, Redacted.make(keys[i]!)))
  )
  return operator
})

const rangesOf = ({ store }: Operator) =>
  Effect.map(
    store.proofsBeyond(BlockNumber.make(0)),
    (all) => all.map(({ statement: { from, to } }) => `${from.number}-${to.number}`)
  )

describe("merged proofs", () => {
  virtual(
    "OC-2, OC-3, RW-3: two provers share out merges, and L1 pays both of them for blocks and merges",
    () =>
      Effect.gen(function*() {
        const operators = yield* Effect.forEach(accounts, (_, i) =>
          start(i, {
            proofs: { blockTime: () => Duration.seconds(20), mergeTime: Duration.minutes(1), capacity: 1 },
            settling: { blocksPerUpdate: 4, headStart: "5 minutes", redundancy: false }
          }))
        yield* until(
          "all blocks are settled",
          Effect.map(said("StateUpdated"), (all) => all.at(-1)?.to.number === 16),
          { every: "10 seconds" }
        )
        const updates = yield* said("StateUpdated")
        assert.deepStrictEqual(updates.map(({ to }) => Number(to.number)), [4, 8, 12, 16])
        const merges = (yield* said("Credited")).filter(({ kind }) => kind === "merge")
        assert.strictEqual(merges.length, 4 * 3, "an update of four blocks takes three merges")
        for (const account of accounts) {
          const { leaf = 0n, merge = 0n } = yield* creditsOf(account)
          assert.isTrue(
            leaf > 0n && merge > 0n,
            `${account} was paid ${leaf} wei for blocks and ${merge} wei for merges`
          )
        }
        for (const operator of operators) {
          yield* assertSound(operator)
          const [{ provers }] = yield* Stream.runCollect(
            Stream.take(Context.get(operator.roles, TreePlanner).changes(), 1)
          )
          assert.deepStrictEqual(provers.map(({ capacity }) => capacity), [1, 1], "no hint counts the slot for updates")
        }
      }).pipe(Effect.provide(Layer.merge(
        worldOf("merges", {
          provers: accounts,
          ledger: { blockTime: Duration.minutes(1), checkpointInterval: 4, length: 16 }
        }),
        layerNetwork()
      )))
  )

  virtual(
    "OC-3: where one merge adds many blocks to a proof, provers take turns at making the same proof longer",
    () =>
      Effect.gen(function*() {
        const operators = yield* Effect.forEach(accounts, (_, i) =>
          start(i, {
            proofs: {
              blockTime: () => Duration.seconds(20),
              mergeTime: Duration.minutes(1),
              maxAppended: 3,
              capacity: 1
            },
            settling: { blocksPerUpdate: 16, headStart: "5 minutes", redundancy: false }
          }))
        yield* until(
          "all blocks are settled",
          Effect.map(said("StateUpdated"), (all) => all.at(-1)?.to.number === 16),
          { every: "10 seconds" }
        )
        assert.lengthOf(
          (yield* said("Credited")).filter(({ kind }) => kind === "merge"),
          15,
          "each block after the first is paid as a merge"
        )
        const merged = new Set((yield* Effect.forEach(operators, rangesOf)).flat())
        for (const range of ["0-4", "0-7", "0-10", "0-13", "0-16"])
          assert.isTrue(merged.has(range), `${range} is not among ${[...merged].join(", ")}`)
        for (const account of accounts) assert.isAbove(Number((yield* creditsOf(account)).merge ?? 0n), 0)
        for (const operator of operators) yield* assertSound(operator)
      }).pipe(Effect.provide(Layer.merge(
        worldOf("appended", {
          provers: accounts,
          ledger: { blockTime: Duration.minutes(1), checkpointInterval: 4, length: 16 }
        }),
        layerNetwork()
      )))
  )

  virtual(
    "ST-1: a rival's small update does not make merged updates wait until they are overdue",
    () =>
      Effect.gen(function*() {
        const proofs = { blockTime: () => Duration.seconds(5), mergeTime: Duration.seconds(20), maxAppended: 3 }
        const settledTo = (number: number) =>
          until(
            `blocks up to ${number} are settled`,
            Effect.map(said("StateUpdated"), (all) => Number(all.at(-1)?.to.number ?? 0) >= number)
          )
        const rival = yield* start(0, { proofs, settling: { blocksPerUpdate: 2 } })
        yield* settledTo(2)
        yield* rival.stop
        yield* start(1, { proofs, settling: { blocksPerUpdate: 4, patience: "1 day" } })
        yield* settledTo(16)
        assert.deepStrictEqual((yield* said("StateUpdated")).map(({ to }) => Number(to.number)), [2, 8, 12, 16])
      }).pipe(Effect.provide(Layer.merge(
        worldOf("odd tip", {
          provers: accounts,
          ledger: { blockTime: Duration.minutes(1), checkpointInterval: 2, length: 16 }
        }),
        layerNetwork()
      )))
  )

  virtual(
    "OC-4: a merge that a restart left behind is cancelled once its blocks are settled",
    () =>
      Effect.gen(function*() {
        const settling = { blocksPerUpdate: 4, redundancy: false }
        const slow = yield* start(0, { settling, proofs: { mergeTime: Duration.days(1), maxAppended: 3 } })
        const merges = Effect.map(
          slow.jobs.list({ states: ["ready", "running"], most: 100 }),
          (all) => all.filter(({ id }) => id.startsWith("merge:")).length
        )
        yield* until("it merges", Effect.map(merges, (count) => count > 0))
        yield* slow.stop
        yield* start(1, { settling, proofs: { mergeTime: Duration.seconds(20), maxAppended: 3 } })
        const settled = (number: number) =>
          until(
            `blocks up to ${number} are settled`,
            Effect.map(said("StateUpdated"), (all) => all.at(-1)?.to.number === number)
          )
        yield* settled(4)
        yield* slow.start
        yield* settled(8)
        yield* pass("2 minutes")
        assert.strictEqual(yield* merges, 0)
      }).pipe(Effect.provide(Layer.merge(
        worldOf("left merge", { provers: accounts, ledger: { blockTime: Duration.minutes(1), length: 8 } }),
        layerNetwork()
      )))
  )

  virtual("OC-4: a settler does not go on merging what a rival has settled", () =>
    Effect.gen(function*() {
      // Ranges of two blocks are merged before an update, and the settler merges three of them.
      const settling = { blocksPerUpdate: 3, redundancy: false }
      const slow = yield* start(0, { settling, proofs: { mergeTime: Duration.hours(1) } })
      yield* start(1, { settling, proofs: { mergeTime: Duration.seconds(20) } })
      yield* until("it assembles an update", Effect.map(activityOf(slow), ({ _tag }) => _tag === "Assembling"))
      yield* until("a rival settles the blocks", Effect.map(said("StateUpdated"), (all) => all.at(-1)?.to.number === 6))
      yield* pass("1 minute")
      assert.strictEqual((yield* activityOf(slow))._tag, "NoCheckpoint")
    }).pipe(Effect.provide(Layer.merge(
      worldOf("lost race", { provers: accounts, ledger: { blockTime: Duration.seconds(10), length: 6 } }),
      layerNetwork()
    ))))

  virtual(
    "ST-1: a proof of more blocks than an update may have does not keep a node from settling them",
    () =>
      Effect.gen(function*() {
        const proofs = {
          blockTime: () => Duration.seconds(1),
          mergeTime: Duration.seconds(1),
          maxAppended: 3,
          maxLeaves: 64
        }
        const other = yield* start(0, { proofs, settling: { blocksPerUpdate: 32, maxBlocks: 64, when: "turns" } })
        yield* until("32 blocks are merged", Effect.map(rangesOf(other), (ranges) => ranges.includes("0-32")))
        yield* start(1, { proofs, settling: { blocksPerUpdate: 4, maxBlocks: 16 } })
        yield* until(
          "all 40 blocks are settled",
          Effect.map(said("StateUpdated"), (all) => all.at(-1)?.to.number === 40),
          { every: "10 seconds" }
        )
        assert.isBelow(yield* Clock.currentTimeMillis, Duration.toMillis("2 hours"))
      }).pipe(Effect.provide(Layer.merge(
        worldOf("too large", {
          provers: accounts,
          ledger: { blockTime: Duration.seconds(10), checkpointInterval: 20, length: 40 }
        }),
        layerNetwork()
      )))
  )

  virtual(
    "ST-1, CP-4: a merge that goes beyond the newest checkpoint does not keep the blocks before it from being settled",
    () =>
      Effect.gen(function*() {
        yield* start(0, {
          proofs: { mergeTime: Duration.seconds(20), maxAppended: 3 },
          settling: { blocksPerUpdate: 16 }
        })
        yield* pass("2 hours")
        assert.strictEqual((yield* said("StateUpdated")).at(-1)?.to.number, 8)
      }).pipe(Effect.provide(Layer.merge(
        worldOf("beyond", {
          provers: accounts,
          ledger: { blockTime: Duration.seconds(10), checkpointInterval: 4, length: 10 },
          consensus: { lag: Duration.minutes(10) }
        }),
        layerNetwork()
      )))
  )

  virtual(
    "OC-5: a merge that was lost on the way is fetched, although its blocks are proven",
    () =>
      Effect.gen(function*() {
        const { connect } = yield* MemoryNetwork
        const settling = { blocksPerUpdate: 4 }
        const merger = yield* start(0, { settling, proofs: { mergeTime: Duration.minutes(2) } })
        const other = yield* start(1, { settling, proofs: { mergeTime: Duration.days(1) } })
        yield* until("all blocks are proven", Effect.map(rangesOf(other), (ranges) => ranges.length === 4))
        yield* connect(() => false)
        yield* until("they are merged", Effect.map(rangesOf(merger), (ranges) => ranges.includes("0-4")))
        assert.notInclude(yield* rangesOf(other), "0-4")
        yield* connect(() => true)
        yield* pass("2 minutes")
        assert.include(yield* rangesOf(other), "0-4")
      }).pipe(Effect.provide(Layer.merge(
        worldOf("lost merge", {
          provers: accounts,
          ledger: { blockTime: Duration.seconds(10), length: 4 },
          consensus: { upTo: 0 }
        }),
        layerNetwork()
      )))
  )

  virtual(
    "OC-1: a stranger that signals gaps does not make nodes fetch known proofs again and again",
    () =>
      Effect.gen(function*() {
        const merging = {
          settling: { blocksPerUpdate: 64, maxBlocks: 64 },
          proofs: { mergeTime: Duration.seconds(1), blockTime: () => Duration.seconds(1), maxLeaves: 64 }
        }
        const operators = [yield* start(0, merging), yield* start(1, merging)]
        yield* pass("5 minutes")
        const given = Effect.map(
          Effect.forEach(
            operators,
            ({ roles }) =>
              Effect.flatMap(Stream.runHead(Context.get(roles, ProofExchange).changes()), Effect.fromOption)
          ),
          (views) => views.reduce((sum, view) => sum + view.given, 0)
        )
        const before = yield* given
        const { shout } = yield* MemoryNetwork
        const from = new BlockRef({ number: BlockNumber.make(1_000_000), hash: BlockHash.make(toHex32(7n)) })
        for (let i = 1n; i <= 60n; i++) {
          const leaf = new Leaf({
            blockHash: BlockHash.make(toHex32(i)),
            prover: accounts[0]!,
            proverFees: Wei.make(1n),
            proverGas: ProverGas.make(1n)
          })
          yield* shout(
            "mallory",
            messageCodec.encode(
              proofMessage(
                new Proof({
                  statement: new Statement({ from, leaves: [leaf] }),
                  system: "groth16",
                  bytes: "0x00" as HexBytes
                })
              )
            )
          )
          yield* pass("2 seconds")
        }
        // Both fetch the 126 proofs of one window once a minute.
        assert.isAtMost((yield* given) - before, 1_000)
      }).pipe(Effect.provide(Layer.merge(
        worldOf("junk", {
          provers: accounts,
          ledger: { blockTime: Duration.seconds(1), length: 63 },
          consensus: { upTo: 0 }
        }),
        layerNetwork()
      )))
  )
})

describe("proofs that take as long as a zkVM's", () => {
  const blockTime = Duration.minutes(62)
  const mergeTime = Duration.minutes(5)
  const usualTimes = {
    block: Duration.toMillis(blockTime),
    merge: Duration.toMillis(mergeTime),
    submission: Duration.toMillis(mergeTime)
  }

  /**
   * Two nodes with default settings settle two blocks. The second block comes when one node has been idle for ten
   * minutes.
   */
  const settle = (proofs) =>
    Effect.gen(function*() {
      const alarms = new Set()
      const proofsForL1 = new Set()
      const options = {
        proofs: { blockTime: () => blockTime, mergeTime, capacity: 1, ...proofs },
        settling: { blocksPerUpdate: 2 },
        tick: "20 seconds"
      }
      const operators = yield* Effect.forEach(accounts, (_, i) => start(i, options, makeUsualOperator))
      for (const { account, alarms: { changes }, roles } of operators) {
        yield* Effect.forkScoped(
          Stream.runForEach(
            changes,
            (active) => Effect.sync(() => active.forEach(({ cause }) => alarms.add(cause._tag)))
          )
        )
        yield* Effect.forkScoped(Stream.runForEach(
          Context.get(roles, Settler).changes(),
          ({ activity }) =>
            Effect.sync(() => activity._tag === "Assembling" && proofsForL1.add(`${account} ${activity.last}`))
        ))
      }
      yield* until("an update", Effect.map(said("StateUpdated"), (all) => all.length > 0), { every: "60 seconds" })
      const begun = (yield* Effect.forEach(operators, ({ prover }) => Ref.get(prover.begun))).flat().toSorted()
      return {
        begun,
        alarms: [...alarms],
        proofsForL1: proofsForL1.size,
        settled: Number((yield* said("StateUpdated"))[0].to.number)
      }
    }).pipe(
      Effect.provide(
        Layer.merge(
          worldOf("slow", { provers: accounts, ledger: { checkpointInterval: 1, length: 2 } }),
          layerNetwork()
        )
      )
    )

  virtual(
    "with stated times, each proof is made once, and no alarm is raised",
    () =>
      Effect.map(
        settle({ usualTimes }),
        (run) => assert.deepStrictEqual(run, { begun: [1, 2], alarms: [], proofsForL1: 1, settled: 2 })
      )
  )

  virtual(
    "without them, the idle node takes the claim over, both raise an alarm, and the first block is settled alone",
    () =>
      Effect.map(
        settle({}),
        ({ alarms, begun, settled }) =>
          assert.deepStrictEqual([begun, alarms, settled], [[1, 1, 2], ["SettlingLate", "SettlingStalled"], 1])
      )
  )
})
