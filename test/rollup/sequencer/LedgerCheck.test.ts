import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Logger, Queue } from "effect"
import { SqlClient } from "effect/sql"
import { TestClock } from "effect/testing"
import { BlockNotFoundError } from "viem"
import { encodeAbiParameters, encodeEventTopics, getAbiItem, numberToHex } from "viem/utils"
import { checkpointRegistryAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { L1Client } from "../../../src/chains/l1/L1Client.ts"
import { Header } from "../../../src/domain/Block.ts"
import {
  CertifiedCheckpoint,
  encodeCheckpoint,
  genesisCheckpoint,
  nextCheckpoint,
  noTotals,
  QuorumCertificate
} from "../../../src/domain/Checkpoint.ts"
import { genesisBatch } from "../../../src/domain/source/Batch.ts"
import { copyMark } from "../../../src/platform/sql/backup/Copies.ts"
import { isRestoredCopy } from "../../../src/platform/sql/backup/CopyMark.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { OnLastingFailure } from "../../../src/platform/telemetry/Retry.ts"
import { openLedgerTables } from "../../../src/rollup/ledger/LedgerTables.ts"
import { expectLedgerCurrent } from "../../../src/rollup/sequencer/LedgerCheck.ts"
import { useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

const word = (number) => numberToHex(number, { size: 32 })
const { header: genesis } = genesisBatch({ height: 0, hash: word(1), stateRoot: word(2), timestamp: 0n }, 1n)

/** The blocks 0 to 6 of the ledger's chain, and of another fork. */
const [own, other] = [3, 4].map((root) =>
  [0, 1, 2, 3, 4, 5, 6].map((number) => number ? new Header({ ...genesis, number, stateRoot: word(root) }) : genesis)
)

const certificate = new QuorumCertificate({ signature: "0x01", signers: 1n })
const first = genesisCheckpoint(genesis.ref, genesis.stateRoot)
const after = (parent, header) => nextCheckpoint(parent.id, header, noTotals)
const at2 = after(first, own[2])
const at4 = after(at2, own[4])
const at6 = after(at4, own[6])
const at3 = after(at2, own[3])
const forkedAt4 = after(at2, other[4])

const deployment = { chainId: 77, registry: `0x${"1".repeat(40)}`, genesis: first.id, block: 10 }
const domain = { chainId: 77n, registry: deployment.registry, epoch: 5n }

const event = getAbiItem({ abi: checkpointRegistryAbi, name: "CheckpointRegistered" })
const dataFields = event.inputs.filter(({ indexed }) => !indexed)

const logOf = (checkpoint, block) => {
  const args = { id: checkpoint.id, ...encodeCheckpoint(checkpoint), ...certificate }
  return {
    address: deployment.registry,
    topics: encodeEventTopics({ abi: [event], args }),
    data: encodeAbiParameters(dataFields, dataFields.map(({ name }) => args[name])),
    blockNumber: numberToHex(block),
    blockHash: word(block),
    blockTimestamp: numberToHex(block),
    transactionHash: word(block),
    transactionIndex: "0x0",
    logIndex: "0x0"
  }
}

/**
 * A STAND-IN for the provider of an L1 whose timestamps equal its block numbers. All checkpoints after the genesis were
 * registered in block 12. `ended` lists the reverted ones, each with the number of reverts before its registration.
 * `times` overrides the timestamps of blocks, `logBlock` moves the registrations, and `oldestHeader` prunes headers.
 */
const clientOf = (l1) => {
  const { ended = [], floor = 0, generation = 0, live = [], tip = genesis } = l1
  const { logBlock = 12, logRanges = [], oldestHeader = 0, times = {} } = l1
  const records = [[first, 0], ...live.map((checkpoint) => [checkpoint, 0]), ...ended]
  const getters = {
    validatorSet: () => [domain.epoch],
    floor: () => floor,
    generation: () => generation,
    headId: () => (live.at(-1) ?? first).id,
    stateUpdate: () => deployment.registry,
    tip: () => [tip.hash, tip.number],
    record: (id) => {
      const [found, generation = 0] = records.find(([checkpoint]) => checkpoint.id === id) ?? []
      return { number: found?.number ?? 0, registeredAt: found ? 12 : 0, generation }
    }
  }
  const readContract = ({ args, functionName }) => getters[functionName](...args)
  const reader = {
    getBlockNumber: async () => l1.isDown ? Promise.reject(new Error("no connection")) : 13n,
    getBlock: async ({ blockNumber: number = 13n }) => {
      if (number < oldestHeader) throw new BlockNotFoundError({ blockNumber: number })
      return { number, timestamp: times[number] ?? number, hash: word(number), parentHash: word(number - 1n) }
    },
    readContract,
    multicall: ({ contracts }) => contracts.map((call) => ({ result: readContract(call) })),
    request: async ({ params: [{ fromBlock, toBlock }] }) => {
      logRanges.push([Number(fromBlock), Number(toBlock)])
      const hasLogs = fromBlock <= logBlock && toBlock >= logBlock && !l1.lacksLogs
      return hasLogs ? live.map((checkpoint) => logOf(checkpoint, logBlock)) : []
    }
  }
  return { reader, each: [], urls: [] }
}

/** Fills the ledger with the blocks up to `newest`, and with checkpoints. `followed` counts the followed reverts. */
const fillLedger = Effect.fnUntraced(function*({ checkpoints = [], followed = 0, isRestored = false, newest = 6 }) {
  const sql = yield* SqlClient.SqlClient
  const tables = yield* openLedgerTables(genesis)
  for (const header of own.slice(1, newest + 1)) yield* tables.append({ header, data: null }, undefined, Effect.void)
  if (followed > 0) yield* tables.rebuild(domain, { generation: followed, head: first.id, tip: genesis.ref })
  for (const checkpoint of checkpoints)
    yield* tables.putCheckpoint(domain, new CertifiedCheckpoint({ checkpoint, certificate }))
  if (isRestored) yield* sql`CREATE TABLE ${sql(copyMark)} (time)`
  return tables
})

const check = (l1) =>
  Effect.provideService(expectLedgerCurrent({ deployment }, at("ledger.db"), genesis), L1Client, clientOf(l1))

const inMemory = Effect.provide([layerSqlite(":memory:"), Logger.layer([])], { local: true })
const isMarked = SqlClient.SqlClient.use(isRestoredCopy)

/** One revert has ended the checkpoint of block 4, and has left block 3 settled. */
const reverted = { live: [at2], generation: 1, floor: 3, tip: own[3], ended: [[at4, 0]] }
const falseTip = { ...reverted, tip: other[3] }

it.effect.each([
  ["is as new as the rollup", { newest: 0 }, {}, []],
  ["ends at L1's newest checkpoint", { newest: 4, checkpoints: [at2, at4] }, { live: [at2, at4] }, [at2, at4]],
  ["is ahead of L1", { checkpoints: [at2, at4] }, { live: [at2] }, [at2, at4]],
  ["has L1's checkpoint, whose log the provider lacks", { checkpoints: [at2] }, { live: [at2], lacksLogs: true }, [
    at2
  ]],
  ["lacks the newest checkpoint", { checkpoints: [at2] }, { live: [at2, at4] }, [at2, at4]],
  ["lacks all checkpoints", {}, { live: [at2, at4, at6] }, [at2, at4, at6]],
  ["has certified other blocks", { checkpoints: [at2, at3] }, { live: [at2, at4] }, [at2, at3]],
  ["has certified L1's block after another parent", { checkpoints: [at2, at4] }, { live: [after(first, own[4])] }, [
    at2,
    at4
  ]],
  ["has yet to follow a revert", {}, reverted, []],
  ["has followed only the first of two reverts", { followed: 1 }, { ...reverted, generation: 2 }, []],
  ["has followed the revert", { followed: 1 }, reverted, [at2]],
  ["ends at the block that a revert has left settled", { newest: 3, checkpoints: [at2] }, reverted, [at2]],
  ["has its own checkpoint reverted after a false block", { checkpoints: [at2, at4] }, falseTip, [at2, at4]],
  ["has followed the revert after a false block", { checkpoints: [at2], followed: 1 }, falseTip, [at2]],
  ["has L1's checkpoint of a falsely settled block", { checkpoints: [at2] }, { ...reverted, floor: 2, tip: other[2] }, [
    at2
  ]]
])("a sequencer starts with a ledger that %s", ([, ledger, l1, expected]) =>
  inMemory(Effect.gen(function*() {
    const tables = yield* fillLedger({ ...ledger, isRestored: true })
    // A failed request would be retried for ever.
    yield* Effect.provideService(check(l1), OnLastingFailure, ({ failure }) => Effect.die(failure))
    const stored = yield* tables.checkpointsFrom(domain, 0, 9)
    expect(stored.map(({ certified, isValid }) => isValid && certified.checkpoint)).toEqual(expected)
    expect(yield* isMarked).toBe(false)
  })))

const behind = (newest, onL1) => ({ _tag: "LedgerBehindL1", newest, onL1 })
const forked = (number) => ({ _tag: "LedgerForkedFromL1", number, own: own[number].hash, onL1: other[number].hash })

it.effect.each([
  ["ends one block before L1's checkpoint", { newest: 3 }, { live: [at2, at4] }, behind(3, 4)],
  ["ends one block before the settled block of a revert", { newest: 2 }, reverted, behind(2, 3)],
  ["has another block than L1's checkpoint", {}, { live: [at2, forkedAt4] }, forked(4)],
  ["has certified that other block", { checkpoints: [at2, at4] }, { live: [at2, forkedAt4] }, forked(4)],
  ["has another settled block, and no later checkpoint", { checkpoints: [at2] }, falseTip, forked(3)],
  [
    "has another settled block, and a checkpoint that L1 never had",
    { checkpoints: [at2, at4] },
    { ...falseTip, ended: [] },
    forked(3)
  ],
  [
    "has another settled block, and a checkpoint that an earlier revert ended",
    { checkpoints: [at2, at4] },
    { ...falseTip, generation: 2 },
    forked(3)
  ],
  [
    "has another settled block, and a reverted checkpoint only of that block",
    { checkpoints: [at2, at3] },
    { ...falseTip, ended: [[at3, 0]] },
    forked(3)
  ],
  ["was restored from too old a copy", { newest: 1, isRestored: true }, { live: [at2] }, behind(1, 2)]
])("a sequencer refuses a ledger that %s", ([, ledger, l1, expected]) =>
  inMemory(Effect.gen(function*() {
    yield* fillLedger(ledger)
    const error = yield* Effect.flip(check(l1))
    expect(error).toMatchObject({ ...expected, file: at("ledger.db") })
    expect(error.message).toMatch(new RegExp(`^the sequencer cannot start: .* but L1 has (block )?${expected.onL1}\\.`))
    expect(yield* isMarked).toBe(ledger.isRestored ?? false)
  })))

const backup = "backups/ledger-2027-01-08T11-20-00.000Z.db"

it.effect.each([
  ["an ordinary ledger starts", { newest: 1 }, true, false],
  ["a new ledger starts", { newest: 0 }, false, false],
  ["an empty ledger beside backups waits", { newest: 0 }, true, true],
  ["a restored ledger waits", { newest: 1, isRestored: true }, false, true]
])("while L1 is out of reach, %s", ([, ledger, hasBackup, waits]) =>
  inMemory(Effect.gen(function*() {
    if (hasBackup) write(backup, "")
    yield* fillLedger(ledger)
    const l1 = { isDown: true, live: [at2] }
    const failures = yield* Queue.unbounded()
    const checking = Effect.provideService(check(l1), OnLastingFailure, () => Queue.offer(failures, "waits"))
    const fiber = yield* Effect.forkChild(checking)
    expect(yield* Effect.raceFirst(Queue.take(failures), Fiber.join(fiber))).toBe(waits ? "waits" : undefined)
    if (!waits) return
    l1.isDown = false
    yield* TestClock.adjust("5 seconds")
    expect(yield* Effect.flip(Fiber.join(fiber))).toMatchObject(behind(ledger.newest, 2))
  })))

it.effect.each([
  ["in the only block of its time", {}, [12, 12]],
  ["in the first of three blocks with one timestamp", { times: { 11: 12n, 13: 12n }, logBlock: 11 }, [11, 13]],
  ["in the last of two blocks with one timestamp", { times: { 11: 12n } }, [11, 12]],
  ["in L1's newest block", { times: { 12: 11n, 13: 12n }, logBlock: 13 }, [13, 13]],
  ["in the deployment's block", { times: { 10: 12n, 11: 13n, 12: 13n }, logBlock: 10, oldestHeader: 10 }, [10, 10]],
  ["right after the provider's oldest header", { oldestHeader: 11 }, [12, 12]]
])(
  "a ledger adopts a checkpoint that was registered %s, and reads only the logs of that time",
  ([, l1, range]) =>
    inMemory(Effect.gen(function*() {
      const tables = yield* fillLedger({})
      const logRanges = []
      yield* check({ ...l1, live: [at2], logRanges })
      expect(logRanges).toEqual([range])
      expect((yield* tables.checkpointsFrom(domain, 0, 9)).map(({ certified }) => certified.checkpoint)).toEqual([at2])
    }))
)

it.effect.each([
  ["lacks the log of L1's checkpoint", { lacksLogs: true }, [[12, 12]]],
  ["has pruned the header of the checkpoint's block", { oldestHeader: 13 }, []],
  ["has pruned the header before the checkpoint's block", { oldestHeader: 12 }, []],
  ["has no block of the checkpoint's time", { times: { 12: 11n } }, []]
])(
  "a restored ledger waits, and keeps its mark, while the provider %s",
  ([, l1, expectedRanges]) =>
    inMemory(Effect.gen(function*() {
      yield* fillLedger({ isRestored: true })
      const logRanges = []
      const checking = check({ ...l1, live: [at2], logRanges })
      const { failure } = yield* Effect.flip(Effect.provideService(checking, OnLastingFailure, Effect.fail))
      expect(failure).toContain("Add a provider with older logs")
      expect(logRanges).toEqual(expectedRanges)
      expect(yield* isMarked).toBe(true)
    }))
)

it.effect("an ordinary ledger starts without L1's checkpoint if the provider has pruned the headers of its time", () =>
  inMemory(Effect.gen(function*() {
    const tables = yield* fillLedger({})
    yield* check({ live: [at2], oldestHeader: 13 })
    expect(yield* tables.checkpointsFrom(domain, 0, 9)).toEqual([])
  })))

it.effect("a sequencer refuses a ledger whose checkpoints cannot be read", () =>
  inMemory(Effect.gen(function*() {
    yield* fillLedger({})
    yield* SqlClient.SqlClient.use((sql) => sql`DROP TABLE checkpoint`)
    expect((yield* Effect.flip(check({})))._tag).toBe("LedgerDamaged")
  })))
