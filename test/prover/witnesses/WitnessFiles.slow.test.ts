// @module-tag realtime
/** Witness files on their way from a ledger to the disk of the host that proves. */
import { assert, describe, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Option, Stream } from "effect"
import { TestClock } from "effect/testing"
import { spawnSync } from "node:child_process"
import { createHash } from "node:crypto"
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { failover } from "../../../src/chains/ledger/Failover.ts"
import { headersUpTo, LedgerSource, LedgerUnavailable } from "../../../src/chains/ledger/LedgerSource.ts"
import * as RemoteLedger from "../../../src/chains/ledger/RemoteLedger.ts"
import { faultOfFile } from "../../../src/cli/check/WitnessFileCheck.ts"
import { BlockWitness } from "../../../src/domain/BlockWitness.ts"
import { removeAbandoned, scratchFolder } from "../../../src/platform/files/ScratchFolder.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { witnessFile, WitnessFiles } from "../../../src/proofs/WitnessFile.ts"
import { fetchOnce, fetchWithRetries, witnessFilesFrom } from "../../../src/prover/witnesses/LedgerFiles.ts"
import { makeWitnessReader } from "../../../src/prover/witnesses/WitnessReader.ts"
import { layerLedgerFile, openLedger, serveLedger } from "../../../src/rollup/index.ts"
import { counterBlocks } from "../../proofs/counter.ts"

const [first, second] = counterBlocks(1n, 2n)
const bytes = Buffer.alloc(300_000, "witness")
const changed = Buffer.from(bytes).fill(0, 7, 8)
const refOf = (content) => ({ size: content.length, sha256: `0x${createHash("sha256").update(content).digest("hex")}` })
const witness = new BlockWitness({ ...first, file: refOf(bytes) })
const down = new LedgerUnavailable({ number: 1, reason: "it is down" })

const newFolder = Effect.acquireRelease(
  Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-witnesses-"))),
  (folder) => Effect.sync(() => rmSync(folder, { recursive: true, maxRetries: 5 }))
)

const ledgerWith = (fields) => ({
  genesis: Effect.succeed(first.parent),
  blocks: (from) =>
    Stream.concat(Stream.fromIterable([first.parent, first.header, second.header].slice(from)), Stream.never),
  witness: () => Effect.succeed(witness),
  witnessFile: () => Stream.make(bytes),
  checkpoints: () => Stream.never,
  ...fields
})

const serve = (ledger) =>
  Effect.provideService(serveLedger({ at: { host: "127.0.0.1", port: 0 } }), LedgerSource, ledger)

const read = (given = witness) => Effect.scoped(Effect.map(witnessFile(given), (path) => readFileSync(path)))

/** A node's part that fetches files, over a ledger with other answers. */
const host = Effect.fnUntraced(function*(fields, limit = 1) {
  const folder = yield* newFolder
  const fetch = yield* Effect.provideService(fetchWithRetries({ folder, limit }), LedgerSource, ledgerWith(fields))
  return { folder, read: (given?) => Effect.provideService(read(given), WitnessFiles, fetch) }
})

const alarms = Effect.flatMap(Alarms, ({ changes }) => Effect.map(Stream.runHead(changes), Option.getOrThrow))
const codes = Effect.map(alarms, (all) => all.map(({ cause }) => cause._tag))

/** Lets virtual time and the disk go on until something holds. */
const passUntil = (holds) =>
  Effect.repeat(
    Effect.andThen(TestClock.adjust("5 seconds"), Effect.andThen(TestClock.withLive(Effect.sleep(2)), holds)),
    { until: (isSo) => isSo }
  )

const test = (name, body) => it.effect(name, () => Effect.gen(body).pipe(Effect.scoped, Effect.provide(Alarms.layer)))

describe("a rollup's own ledger", () => {
  it.live("stores a block's file, serves it after a restart, and forgets it when told", () =>
    Effect.gen(function*() {
      const folder = yield* newFolder
      const data = yield* newFolder
      const open = Effect.flatMap(
        Layer.build(layerLedgerFile(join(folder, "ledger.db"))),
        (database) =>
          Effect.provideContext(
            openLedger({
              genesis: first.parent,
              tables: { load: () => Effect.void, drop: () => Effect.void },
              checkpointInterval: 8,
              domain: Effect.never,
              certify: () => Effect.never,
              files: join(folder, "files")
            }),
            database
          )
      )
      const block = (file) => () =>
        Effect.succeed({ header: first.header, data: null, file, state: undefined, store: Effect.void })
      yield* Effect.scoped(Effect.gen(function*() {
        const { append } = yield* open
        const failure = yield* Effect.flip(
          append(block(Stream.concat(Stream.make(bytes), Stream.fail(new Error("no more")))))
        )
        assert.include(failure.message, "its witness file cannot be stored: no more")
        assert.isEmpty(readdirSync(join(folder, "files")))
        yield* append(block(Stream.make(bytes.subarray(0, 5), bytes.subarray(5))))
      }))

      const { forgetFilesBefore, source } = yield* open
      const url = yield* serve(source)
      const served = yield* Effect.provide(
        Effect.flatMap(LedgerSource, (ledger) => ledger.witness(1)),
        RemoteLedger.layer(url)
      )
      assert.deepStrictEqual(served.file, refOf(bytes))
      const download = Effect.provideContext(
        read(served),
        yield* witnessFilesFrom({ ledger: { url }, data }, fetchOnce)
      )
      yield* forgetFilesBefore(1)
      assert.isTrue(bytes.equals(yield* download))
      yield* forgetFilesBefore(2)
      assert.include(
        (yield* Effect.flip(download)).message,
        "the witness file of block 1 cannot be read: the file or folder does not exist"
      )
      assert.isEmpty(readdirSync(data))
    }).pipe(Effect.scoped))

  it.live("breaks the connection if a file fails halfway, so that it does not pass for a shorter file", () =>
    Effect.gen(function*() {
      const url = yield* serve(
        ledgerWith({ witnessFile: () => Stream.concat(Stream.make(bytes.subarray(0, 9)), Stream.fail(down)) })
      )
      const reading = Effect.flatMap(LedgerSource, (ledger) => Stream.runDrain(ledger.witnessFile(1)))
      assert.strictEqual(
        (yield* Effect.flip(Effect.provide(reading, RemoteLedger.layer(url))))._tag,
        "LedgerUnavailable"
      )
    }).pipe(Effect.scoped))
})

describe("a host that proves", () => {
  test("refuses a file with one changed byte, names the block and both hashes, and takes the right one", function*() {
    let sent = changed
    const { folder, read } = yield* host({ witnessFile: () => Stream.sync(() => sent) })
    const failure = yield* Effect.flip(read())
    assert.deepStrictEqual([failure.retry, failure.byLedger], [true, true])
    for (const { message } of [failure, (yield* alarms)[0]]) {
      for (const part of ["block 1", refOf(bytes).sha256, refOf(changed).sha256]) assert.include(message, part)
    }
    assert.isEmpty(readdirSync(folder))
    sent = bytes
    assert.isTrue(bytes.equals(yield* read()))
    assert.isEmpty(yield* codes)
    assert.isEmpty(readdirSync(folder))
  })

  test("refuses a shorter file, and stops reading one without an end", function*() {
    const short = yield* host({ witnessFile: () => Stream.make(bytes.subarray(1)) })
    assert.include((yield* Effect.flip(short.read())).message, "sent 299999 bytes")
    const endless = yield* host({ witnessFile: () => Stream.forever(Stream.make(bytes)) })
    assert.include((yield* Effect.flip(endless.read())).message, "sent at least 600000 bytes")
  })

  test("takes a file whose name the ledger has corrected, and blames nobody for a replaced block", function*() {
    const corrected = yield* host({})
    assert.isTrue(bytes.equals(yield* corrected.read(new BlockWitness({ ...first, file: refOf(changed) }))))
    const replaced = yield* host({
      witnessFile: () => Stream.make(changed),
      witness: () => Effect.succeed(counterBlocks(9n)[0])
    })
    assert.include((yield* Effect.flip(replaced.read())).message, "has replaced the block")
    assert.isEmpty(yield* codes)
  })

  test("passes over servers that break, send wrong bytes or are forked, and takes a server's own file", function*() {
    const witnessFile = () => Stream.make(changed)
    const servers = [
      { witnessFile: () => Stream.concat(Stream.make(bytes.subarray(0, 9)), Stream.fail(down)) },
      { witnessFile },
      { witnessFile, witness: () => Effect.succeed(counterBlocks(9n)[0]) },
      { witnessFile, witness: () => Effect.succeed(new BlockWitness({ ...first, file: refOf(changed) })) }
    ]
    const { folder, read } = yield* host(failover(servers.map(ledgerWith)))
    assert.isTrue(changed.equals(yield* read()))
    assert.deepStrictEqual([yield* codes, readdirSync(folder)], [[], []])
  })

  test("prefers the very file to the first server's own", function*() {
    const own = new BlockWitness({ ...witness, file: refOf(changed) })
    const faulty = ledgerWith({ witness: () => Effect.succeed(own), witnessFile: () => Stream.make(changed) })
    const { read } = yield* host(failover([faulty, ledgerWith({})]))
    assert.deepStrictEqual(yield* read(), bytes)
  })

  for (
    const [what, size] of [["trickles its own file", 1_000_000], ["names a file for which no disk has room", 2 ** 50]]
  ) {
    test(`takes another server's file if the witness's server ${what}`, function*() {
      const own = new BlockWitness({ ...witness, file: { ...refOf(changed), size } })
      const trickle = Stream.map(Stream.tick("1 second"), () => new Uint8Array(1))
      const faulty = ledgerWith({ witness: () => Effect.succeed(own), witnessFile: () => trickle })
      const { read } = yield* host(failover([faulty, ledgerWith({})]), 2 ** 31)
      const reading = yield* Effect.forkChild(read(own))
      const second = Effect.andThen(TestClock.adjust("1 second"), TestClock.withLive(Effect.sleep(20)))
      for (let seconds = 0; seconds < 60 && reading.pollUnsafe() === undefined; seconds++) yield* second
      assert.deepStrictEqual(reading.pollUnsafe()?.value, bytes)
    })
  }

  test("waits out an outage with an alarm, and keeps no broken download", function*() {
    let isDown = true
    const broken = Stream.concat(Stream.make(bytes.subarray(0, 9)), Stream.fail(down))
    const { folder, read } = yield* host({ witnessFile: () => isDown ? broken : Stream.make(bytes) })
    const reading = yield* Effect.forkChild(read())
    yield* passUntil(Effect.map(codes, (all) => all.includes("LedgerUnavailable")))
    assert.isAtMost(readdirSync(folder).length, 1)
    isDown = false
    yield* passUntil(Effect.sync(() => reading.pollUnsafe() !== undefined))
    assert.isTrue(bytes.equals(yield* Fiber.join(reading)))
    assert.isEmpty(yield* codes)
  })

  test("deletes the file when its proof is cancelled", function*() {
    const { folder, read } = yield* host({
      witnessFile: () => Stream.concat(Stream.make(bytes.subarray(0, 9)), Stream.never)
    })
    const reading = yield* Effect.forkChild(read())
    yield* passUntil(
      Effect.sync(() => readdirSync(folder, { recursive: true }).some((name) => name.endsWith("witness-1")))
    )
    yield* Fiber.interrupt(reading)
    assert.isEmpty(readdirSync(folder))
  })

  test("downloads nothing above its limit, or beyond the room on its disk", function*() {
    const huge = new BlockWitness({ ...first, file: { ...refOf(bytes), size: 2 ** 52 } })
    const fields = { witness: () => Effect.succeed(huge), witnessFile: () => assert.fail("it was downloaded") }
    const tooLarge = yield* Effect.flip((yield* host(fields)).read(huge))
    assert.deepStrictEqual([tooLarge.retry, yield* codes], [false, ["WitnessFileTooLarge"]])
    assert.include(tooLarge.message, "`ledger.maxWitnessFile` allows 1 MiB")
    const { folder, read } = yield* host(fields, 2 ** 32)
    yield* Effect.forkChild(read(huge))
    yield* passUntil(Effect.map(codes, (all) => all.includes("DiskUnusable")))
    assert.include((yield* alarms).at(-1).message, `cannot write ${folder}: its disk is full`)
  })

  test("deletes the folder of a killed process, and keeps that of a running one", function*() {
    const parent = yield* newFolder
    const own = yield* scratchFolder(parent)
    const killed = `
      import { Effect } from "effect"
      import { scratchFolder } from "./src/platform/files/ScratchFolder.ts"
      Effect.runFork(Effect.scoped(Effect.map(scratchFolder(process.argv[1]), () => process.kill(process.pid, "SIGKILL"))))`
    spawnSync(process.execPath, ["--input-type=module", "--eval", killed, parent])
    assert.lengthOf(readdirSync(parent), 2)
    yield* removeAbandoned(parent)
    assert.deepStrictEqual(readdirSync(parent).map((name) => join(parent, name)), [own])
  })
})

describe("a witness that is too large for JSON", () => {
  it.live("is told apart from an outage", () =>
    Effect.gen(function*() {
      const url = yield* serve(
        ledgerWith({ witness: () => Effect.succeed(new BlockWitness({ ...first, data: "0".repeat(2 ** 24) })) })
      )
      const asking = Effect.provide(
        Effect.flatMap(LedgerSource, (ledger) => ledger.witness(1)),
        RemoteLedger.layer(url)
      )
      assert.strictEqual((yield* Effect.flip(asking)).exceededLimit, 2 ** 24)
    }).pipe(Effect.scoped))

  test("gets its own alarm, and is asked for every five minutes", function*() {
    let asked = 0
    const tooLarge = new LedgerUnavailable({ number: 1, reason: "it is long", exceededLimit: 2 ** 24 })
    const ledger = ledgerWith({
      witness: () => Effect.suspend(() => ++asked < 3 ? Effect.fail(tooLarge) : Effect.succeed(witness))
    })
    const reading = yield* Effect.forkChild((yield* Effect.provideService(makeWitnessReader, LedgerSource, ledger))(1))
    yield* TestClock.adjust("9 minutes")
    assert.deepStrictEqual([asked, yield* codes], [2, ["WitnessTooLarge"]])
    assert.include((yield* alarms)[0].cure, "GET /witness-file")
    yield* TestClock.adjust("1 minute")
    assert.strictEqual(yield* Fiber.join(reading), witness)
    assert.isEmpty(yield* codes)
  })
})

test("the headers of an ancestry need no witness", function*() {
  const headers = yield* headersUpTo(
    ledgerWith({ witness: () => assert.fail("a witness was fetched") }),
    1,
    second.header.ref
  )
  assert.deepStrictEqual(headers, Option.some([first.header, second.header]))
})

test("`check ledger` finds a changed byte in a file", function*() {
  assert.isUndefined(yield* faultOfFile(ledgerWith({}), 1))
  assert.include(yield* faultOfFile(ledgerWith({ witnessFile: () => Stream.make(changed) }), 1), refOf(changed).sha256)
})

it.live("downloads in turn from the servers that have the same file, unless `ledger.spread` is off", () =>
  Effect.gen(function*() {
    const served = []
    const urls = yield* Effect.forEach([bytes, changed, bytes], (content, place) =>
      serve(ledgerWith({
        witness: () => Effect.succeed(new BlockWitness({ ...first, file: refOf(content) })),
        witnessFile: () => (served.push(place), Stream.make(content))
      })))
    for (const [settings, expected] of [[{}, [0, 0, 2, 2]], [{ spread: false }, [0, 0, 0, 0]]]) {
      const files = yield* witnessFilesFrom(
        { ledger: { url: urls.join(), ...settings }, data: yield* newFolder },
        fetchOnce
      )
      yield* Effect.replicateEffect(Effect.provideContext(read(), files), 4)
      assert.deepStrictEqual(served.splice(0).toSorted(), expected)
    }
  }).pipe(Effect.scoped))
