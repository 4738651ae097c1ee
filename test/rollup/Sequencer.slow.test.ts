// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Context, Deferred, Effect, Fiber, Layer, Logger, Schedule, Schema, Stream } from "effect"
import { copyFileSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { DatabaseSync } from "node:sqlite"
import { BlockNumber } from "../../src/domain/Amount.ts"
import { addBlocks, checkpointDigest, encodeCheckpoint, nextCheckpoint } from "../../src/domain/Checkpoint.ts"
import { toHex32 } from "../../src/domain/Hash.ts"
import { certifyDigest, validatorKeyPairFrom } from "../../src/domain/QuorumCertificate.ts"
import { certificateDomainOf } from "../../src/chains/l1/contracts/Deployment.ts"
import { checkpointRegistryAbi, rewardVaultAbi } from "../../src/chains/l1/contracts/abi.ts"
import { L1PollInterval } from "../../src/chains/l1/view/Follower.ts"
import { LedgerSource } from "../../src/chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../src/chains/ledger/RemoteLedger.ts"
import { readDeployedRollup } from "../../src/rollup/config/DeployedRollup.ts"
import { connectToL1 } from "../../src/rollup/sequencer/L1Connection.ts"
import { makePriceSignals } from "../../src/rollup/sequencer/PriceSignals.ts"
import { type SequencerOptions, startSequencer } from "../../src/rollup/sequencer/Sequencer.ts"
import { sumOf } from "../../src/domain/index.ts"
import { copyMark, listCopies } from "../../src/platform/sql/backup/Copies.ts"
import { backUpDatabase } from "../../src/platform/sql/backup/Requests.ts"
import { Alarms } from "../../src/platform/telemetry/Alarms.ts"
import { RpcRefusal, startHostileProvider } from "../e2e/attacks/hostileProvider.ts"
import { until } from "../support/until.ts"
import { querySqlite } from "../e2e/promises/stored.ts"
import { deployCounter, genesis, price, stateRoot, validators } from "./counter.ts"

/** Each block takes one input, and adds it to the counter. */
const counter: SequencerOptions<bigint, bigint, never, never> = {
  state: Schema.BigInt,
  input: Schema.BigInt,
  genesisState: 0n,
  stateRoot,
  execute: (before, [increments = 0n]) =>
    Effect.succeed({
      state: before + increments,
      proverGas: increments,
      data: { counter: String(before), increments: String(increments) },
      used: 1
    }),
  validators,
  listen: { host: "127.0.0.1", port: 0 }
}

/** Makes a block only for an input. */
const onDemand: typeof counter = {
  ...counter,
  execute: (state, inputs, header) => inputs.length === 0 ? Effect.undefined : counter.execute(state, inputs, header)
}

const live = (name: string, test: () => Effect.Effect<void, unknown, NodeServices.NodeServices>) =>
  it.live(
    name,
    () =>
      test().pipe(
        Effect.provide([NodeServices.layer, Logger.layer([])]),
        Effect.provideService(L1PollInterval, "100 millis")
      )
  )

describe("a rollup with a single sequencer", () => {
  live("keeps `blockGas` and the ceiling, sets a larger input aside, and goes on", () =>
    Effect.gen(function*() {
      const { config, paid, registers } = yield* deployCounter("http://ledger.example")
      const execute = (before, inputs) =>
        Effect.succeed({ state: before + sumOf(inputs), proverGas: sumOf(inputs), data: {} })
      const alarms = yield* Layer.build(Alarms.layer)
      yield* Effect.scoped(Effect.gen(function*() {
        const { submit } = yield* Effect.provideContext(startSequencer(config, { ...counter, execute }), alarms)
        yield* Effect.forEach([60n, 60n, 10n ** 9n, 101n, ...Array(16).fill(100n)], submit)
        yield* registers(1_720n)
        const [{ cause }] = yield* Context.get(alarms, Alarms).active
        assert.deepInclude(cause, { _tag: "InputsSetAside", count: 2 })
      }))
      const rows = (query) => querySqlite(join(dirname(config), "ledger.db"), query)
      assert.deepStrictEqual(rows("SELECT gas FROM set_aside").map(({ gas }) => gas), ["1000000000", "101"])
      const headers = rows("SELECT header FROM block").map(({ header }) => JSON.parse(header))
      assert.strictEqual(Math.max(...headers.map(({ proverGasUsed }) => Number(proverGasUsed))), 100)
      assert.strictEqual(Math.max(...headers.map(({ proverPrice }) => Number(proverPrice))), Number(4n * price))
      assert.isBelow(Number(yield* paid), Number(1_720n * 4n * price))
    }).pipe(Effect.scoped))

  live(
    "its checkpoints reach L1 once, also after a restart, and a revert loses no input",
    () =>
      Effect.gen(function*() {
        const { config, deployment, paid, registered, registers, revert } = yield* deployCounter(
          "http://ledger.example"
        )

        yield* Effect.scoped(Effect.gen(function*() {
          const { ledger, submit } = yield* startSequencer(config, counter)
          yield* Effect.forEach([3n, 4n, 5n], submit)
          yield* registers(12n)
          const { header, parent } = yield* Effect.flatMap(LedgerSource, ({ witness }) => witness(BlockNumber.make(1)))
            .pipe(
              Effect.provide(RemoteLedger.layer(ledger))
            )
          assert.deepStrictEqual(parent, genesis)
          assert.strictEqual(header.proverFees, header.proverGasUsed * price)
        }))

        const before = yield* registered
        const { present, submit } = yield* startSequencer(config, counter)
        yield* submit(8n)
        const all = yield* registers(20n)
        assert.deepStrictEqual(all.slice(0, before.length), before)
        assert.deepStrictEqual(all.map(({ number }) => Number(number)), all.map((_, index) => 2 * index))

        yield* revert
        const after = (yield* registered).length
        const replacement = (yield* registers(20n, { after }))[after]!
        assert.strictEqual(replacement.parentId, deployment.genesis)
        assert.notStrictEqual(replacement.blockHash, all[1]!.blockHash)
        assert.strictEqual((yield* present).state, 20n)
        assert.strictEqual(yield* paid, 20n * price)
      }).pipe(Effect.scoped)
  )

  live(
    "goes on after a defect in any loop, and a revert keeps the blocks that the rollup calls provable",
    () =>
      Effect.gen(function*() {
        const { config, registers, revert } = yield* deployCounter("http://ledger.example")
        const calls = { poster: 0, prices: 0, producer: 0, pruner: 0, reverts: 0 }
        const failOnce = (loop, value) => ++calls[loop] === 1 ? assert.fail(`a defect in the ${loop}`) : value
        const recover = (...loops) =>
          Effect.repeat(Effect.void, {
            until: () => loops.every((loop) => calls[loop] > 1),
            schedule: Schedule.spaced(50)
          })

        const rollup = yield* readDeployedRollup(config)
        yield* connectToL1({ ...rollup, signals: makePriceSignals(rollup.parameters), rebuild: () => Effect.never })
          .pipe(
            Effect.provideService(LedgerSource, {
              genesis: Effect.succeed(genesis),
              blocks: () => failOnce("prices", Stream.never),
              checkpoints: () => failOnce("poster", Stream.never)
            }),
            Effect.andThen(recover("poster", "prices")),
            Effect.scoped
          )

        const { submit } = yield* startSequencer(config, {
          ...counter,
          execute: (state, inputs) =>
            failOnce("producer", inputs.length === 0 ? Effect.undefined : counter.execute(state, inputs)),
          isProvable: () => failOnce("reverts", Effect.succeed(true)),
          get keptFiles() {
            return failOnce("pruner", 1)
          }
        })
        yield* Effect.forEach([3n, 4n], submit)
        const before = yield* registers(7n)
        yield* revert
        const after = yield* registers(7n, { after: before.length })
        assert.strictEqual(after.at(-1).blockHash, before.at(-1).blockHash)
        yield* recover("producer", "pruner", "reverts")
      }).pipe(Effect.scoped)
  )

  live("RW-11: tells the rollup what a block costs it, and pays that into the fund", () =>
    Effect.gen(function*() {
      const market = { highestBaseFee: "10 gwei", advance: "0 ETH", minPot: "0.001 ETH" }
      const { chain, config, deployment, registers } = yield* deployCounter("http://ledger.example", { market })
      const told = yield* Deferred.make()
      const execute = (state, inputs, header, cost) =>
        cost.pipe(
          Effect.tap((known) => known === undefined ? Effect.void : Deferred.succeed(told, known)),
          Effect.andThen(counter.execute(state, inputs, header))
        )
      const { submit } = yield* startSequencer(config, { ...counter, execute })
      const { checkpoint, refund, topUp, total } = yield* Deferred.await(told)
      assert.deepStrictEqual([refund > 0n, topUp, total], [true, 10n ** 15n, refund + topUp + checkpoint])
      yield* submit(1n)
      const { number } = (yield* registers(1n)).at(-1)
      const fund = { address: deployment.vault, abi: rewardVaultAbi, functionName: "settlementFund" }
      assert.isTrue((yield* Effect.promise(() => chain.readContract(fund))) >= number * topUp)
    }).pipe(Effect.scoped))

  live(
    "goes on from a backup that is not behind L1, and from an older one only after a revert",
    () =>
      Effect.gen(function*() {
        const { config, registers, revert } = yield* deployCounter("http://ledger.example")
        const at = (name) => join(dirname(config), name)
        const execute = (state, inputs, header) =>
          inputs.length === 0 ? Effect.undefined : counter.execute(state, inputs, header)
        const start = startSequencer(config, { ...counter, execute, isProvable: () => Effect.succeed(true) })
        /** Runs the sequencer until L1 has the counter, and keeps a backup of that moment. */
        const run = Effect.fnUntraced(function*(inputs, counted, name, after = 0) {
          yield* Effect.forEach(inputs, (yield* start).submit)
          const { length } = yield* registers(counted, { after })
          copyFileSync(yield* backUpDatabase(at("ledger.db")), at(name))
          return length
        }, Effect.scoped)

        yield* Effect.scoped(Effect.gen(function*() {
          yield* start
          const made = Effect.promise(() => listCopies(at("ledger.db")))
          yield* Effect.repeat(made, { until: ({ length }) => length > 0, schedule: Schedule.spaced(50) })
        }))
        yield* run([1n, 2n], 3n, "older.db")
        yield* run([3n, 4n], 10n, "newer.db")
        assert.lengthOf(readdirSync(at("backups")), 2)

        copyFileSync(at("newer.db"), at("ledger.db"))
        const checkpoints = yield* run([5n, 6n], 21n, "newest.db")

        copyFileSync(at("older.db"), at("ledger.db"))
        const { message } = yield* Effect.flip(Effect.scoped(start))
        assert.match(message, /ends at block 2, but L1 has block 6.*docs\/rollup\/sequencer.md#restore-a-backup/)
        assert.deepEqual(querySqlite(at("ledger.db"), "SELECT max(number) AS n FROM block").map(({ n }) => n), [2])

        yield* revert
        yield* run([7n, 8n], 18n, "last.db", checkpoints)
      }).pipe(Effect.scoped)
  )

  live(
    "settles after a restore, and does not start anew beside its backups while L1 is silent",
    () =>
      Effect.gen(function*() {
        const { config, l1, registers, settle } = yield* deployCounter("http://ledger.example")
        const file = join(dirname(config), "ledger.db")
        const execute = (state, inputs, header) =>
          inputs.length === 0 ? Effect.undefined : counter.execute(state, inputs, header)
        const start = startSequencer(config, { ...counter, execute })
        const backup = yield* Effect.scoped(Effect.gen(function*() {
          yield* Effect.forEach([1n, 2n], (yield* start).submit)
          yield* registers(3n)
          return yield* backUpDatabase(file)
        }))

        rmSync(file)
        const provider = yield* startHostileProvider(l1)
        writeFileSync(config, readFileSync(config, "utf8").replace(l1, provider.url))
        provider.lie("eth_blockNumber", () => Promise.reject(new RpcRefusal("internal error")))
        const starting = yield* Effect.forkChild(Effect.flip(Effect.scoped(start)))
        yield* until(
          "it has asked L1 again and again",
          () => provider.asked.get("eth_blockNumber") > 8 || starting.pollUnsafe()
        )
        provider.lie("eth_blockNumber", undefined)
        assert.match((yield* Fiber.join(starting)).message, /ends at block 0, but L1 has block 2/)
        assert.isFalse(existsSync(file), "the refused start leaves no empty ledger")

        copyFileSync(backup, file)
        const { ledger, submit } = yield* start
        yield* Effect.forEach([3n, 4n], submit)
        yield* registers(10n)
        const { blocks } = yield* Effect.provide(RemoteLedger.make(ledger), RemoteLedger.layerHttp)
        const headers = yield* Stream.runCollect(Stream.take(blocks(BlockNumber.make(1)), 4))
        assert.deepEqual(
          headers.slice(1).map(({ parentHash }) => parentHash),
          headers.slice(0, -1).map(({ hash }) => hash)
        )
        assert.deepEqual((yield* settle(headers)).map(String), [headers[3].hash, "4"])
      }).pipe(Effect.scoped)
  )

  live("refuses a copy that has L1's block numbers, but the blocks of another fork", () =>
    Effect.gen(function*() {
      const { config, registers, revert } = yield* deployCounter("http://ledger.example")
      const at = (name) => join(dirname(config), name)
      const start = startSequencer(config, { ...onDemand, isProvable: () => Effect.succeed(false) })
      yield* Effect.scoped(Effect.gen(function*() {
        yield* Effect.forEach([1n, 2n], (yield* start).submit)
        const { length: after } = yield* registers(3n)
        copyFileSync(yield* backUpDatabase(at("ledger.db")), at("backup.db"))
        copyFileSync(at("backup.db"), at("snapshot.db"))
        yield* revert
        yield* registers(3n, { after })
      }))
      using snapshot = new DatabaseSync(at("snapshot.db"))
      snapshot.exec(`DROP TABLE ${copyMark}`)

      for (const copy of ["backup.db", "snapshot.db"]) {
        copyFileSync(at(copy), at("ledger.db"))
        const outcome = yield* Effect.match(Effect.scoped(start), { onSuccess: () => "started", onFailure: String })
        assert.match(outcome, /block 2 of .*ledger.db is 0x\w+, but L1 has 0x.*sequencer.md#restore-a-backup/)
      }
    }).pipe(Effect.scoped))

  live("goes on from a copy from before a revert that kept its blocks", () =>
    Effect.gen(function*() {
      const { config, registers, revert } = yield* deployCounter("http://ledger.example")
      const [file, kept] = ["ledger.db", "kept.db"].map((name) => join(dirname(config), name))
      const start = startSequencer(config, { ...onDemand, isProvable: () => Effect.succeed(true) })
      yield* Effect.scoped(Effect.gen(function*() {
        yield* Effect.forEach([1n, 2n, 3n, 4n], (yield* start).submit)
        const { length: after } = yield* registers(10n)
        copyFileSync(yield* backUpDatabase(file), kept)
        yield* revert
        yield* registers(10n, { after })
      }))
      copyFileSync(kept, file)
      yield* Effect.forEach([5n, 6n], (yield* start).submit)
      yield* registers(21n)
    }).pipe(Effect.scoped))

  live(
    "continues a checkpoint that L1 got after the backup, of a block that the backup has",
    () =>
      Effect.gen(function*() {
        const { config, deployment, registers, wallet } = yield* deployCounter("http://ledger.example")
        const file = join(dirname(config), "ledger.db")
        const start = startSequencer(config, onDemand)
        const { backup, header, parent } = yield* Effect.scoped(Effect.gen(function*() {
          const { present, submit } = yield* start
          yield* Effect.forEach([1n, 2n, 3n], submit)
          const parent = (yield* registers(3n)).at(-1)
          const { header } = yield* Effect.repeat(present, {
            until: ({ state }) => state === 6n,
            schedule: Schedule.spaced(50)
          })
          return { backup: yield* backUpDatabase(file), header, parent }
        }))

        // Block 3 gets the checkpoint that an idle sequencer makes when the block is overdue (CP-6).
        const totals = addBlocks({ fees: parent.totalProverFees, gas: parent.totalProverGas }, [header])
        const overdue = nextCheckpoint(parent.id, header, totals)
        const { signature, signers } = certifyDigest(
          checkpointDigest({ ...certificateDomainOf(deployment), epoch: 0n }, overdue.id),
          new Map(validators.map(({ secretKey }, index) => [index, secretKey]))
        )
        const call = { address: deployment.registry, abi: checkpointRegistryAbi, functionName: "register" }
        yield* Effect.promise(() => {
          return wallet.writeContract({ ...call, args: [encodeCheckpoint(overdue), signers, signature] })
        })
        yield* registers(6n)

        copyFileSync(backup, file)
        yield* (yield* start).submit(4n)
        const rows = yield* Effect.timeout(registers(10n), "30 seconds")
        assert.strictEqual(rows.at(-1).parentId, overdue.id)
      }).pipe(Effect.scoped)
  )

  live("makes no block in a slot in which the rollup has nothing to execute", () =>
    Effect.gen(function*() {
      const { config, registers } = yield* deployCounter("http://ledger.example")
      const execute = (state, inputs, header) =>
        inputs.length === 0 ? Effect.undefined : counter.execute(state, inputs, header)
      const warnings = []
      const logger = Logger.make(({ logLevel, message }) => logLevel === "Warn" && warnings.push(String(message)))
      const { present, submit } = yield* Effect.provide(
        startSequencer(config, { ...counter, execute }),
        Logger.layer([logger])
      )
      yield* Effect.forEach([3n, 4n], submit)
      yield* registers(7n)
      assert.strictEqual((yield* present).header.number, 2)
      assert.notInclude(warnings.join(), "no block in this slot")
    }).pipe(Effect.scoped))

  live(
    "CP-3: goes on after a hand-over of the validators, also with checkpoints that the former ones have certified, and after a revert",
    () =>
      Effect.gen(function*() {
        const { chain, config, handOver, paid, registers, revert, waiting } = yield* deployCounter(
          "http://ledger.example"
        )
        const next = ["a", "b"].map((name) => validatorKeyPairFrom(`next/${name}`))
        const { submit } = yield* startSequencer(config, { ...counter, validators: [...validators, ...next] })
        yield* submit(1n)
        yield* registers(1n)
        // L1 gets the payment for a certified checkpoint, and the hand-over in the same block.
        yield* Effect.promise(() => chain.setAutomine(false))
        yield* submit(2n)
        yield* waiting
        yield* handOver(next)
        yield* Effect.promise(() => chain.mine({ blocks: 1 }))
        yield* Effect.promise(() => chain.setAutomine(true))
        const { length: after } = yield* registers(3n)
        yield* revert
        yield* registers(3n, { after })
        assert.strictEqual(yield* paid, 3n * price)
        assert.match(
          (yield* Effect.flip(startSequencer(config, counter))).message,
          /keys of 2 validators of L1's current set, but only 0 were given/
        )
      }).pipe(Effect.scoped)
  )

  live("signs with key pairs whose secrets are bare bytes", () =>
    Effect.gen(function*() {
      const { config, registers } = yield* deployCounter("http://ledger.example")
      const bare = validators.map(({ publicKey, secretKey }) => ({ publicKey, secretKey: secretKey.bytes }))
      const { submit } = yield* startSequencer(config, { ...counter, validators: bare })
      yield* submit(1n)
      assert.isAbove((yield* registers(1n)).length, 1)
    }).pipe(Effect.scoped))

  live(
    "does not start with too few validators' keys, or with a state that is not that of the genesis block",
    () =>
      Effect.gen(function*() {
        const { config } = yield* deployCounter("http://ledger.example")
        const refusal = (changes: Partial<typeof counter>) =>
          Effect.map(Effect.flip(startSequencer(config, { ...counter, ...changes })), ({ message }) => message)
        assert.match(
          yield* refusal({ validators: validators.slice(2) }),
          /keys of 3 validators of L1's current set, but only 2/
        )
        // A rollup's team can learn the root before it deploys.
        rmSync(join(dirname(config), "join.json"))
        assert.match(
          yield* refusal({ genesisState: 1n }),
          new RegExp(
            `the root of its first state is ${
              toHex32(stateRoot(1n))
            }, but .*genesis\\.stateRoot.* is ${genesis.stateRoot}`
          )
        )
      }).pipe(Effect.scoped)
  )
})
