/** Files that change under a running program. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Duration, Effect, FileSystem, Logger, Queue, Stream } from "effect"
import { TestClock } from "effect/testing"
import { readJoinFile } from "../../src/chains/JoinFile.ts"
import { RunningJoin } from "../../src/chains/RunningJoin.ts"
import { validatorKeys } from "../../src/laboratory/ModelCertificates.ts"
import { complete } from "../../src/platform/config/ConfigurationFields.ts"
import { Alarms } from "../../src/platform/telemetry/Alarms.ts"
import { followJoinOf } from "../../src/prover/node/NodeAddresses.ts"
import { decodeNodeConfig } from "../../src/prover/node/NodeConfig.ts"
import { followRollupFile } from "../../src/rollup/config/RunningRollupFile.ts"
import { leastJoin } from "../prover/node/configurations.ts"

const [a, b, c] = validatorKeys("files", 3).map(({ publicKey }) => publicKey)
const at = (publicKey: string, host: string) => ({ publicKey, url: `http://${host}.example` })
const first = { ...leastJoin, validators: [at(a, "a"), at(b, "b")], bootstrap: ["/dns4/one.example/tcp/9000"] }

/**
 * `edit` saves a text, or changes of the first content, or deletes the file. It returns the warning of the next
 * reading.
 */
const follow = Effect.fnUntraced(function*(content: object, start) {
  const fs = yield* FileSystem.FileSystem
  const path = `${yield* fs.makeTempDirectoryScoped()}/file.json`
  yield* fs.writeFileString(path, JSON.stringify(content))
  const reports = yield* Queue.unbounded()
  const observe = (_, seen) => Effect.asVoid(Queue.offer(reports, seen?.reason.replace(path, "FILE")))
  const running = yield* Effect.provideService(start(path), Alarms, { observe })
  assert.isUndefined(yield* Queue.take(reports))
  const edit = Effect.fnUntraced(function*(changes?: object | string) {
    const text = typeof changes === "object" ? JSON.stringify(complete(changes, content)) : changes
    yield* text === undefined ? fs.remove(path) : fs.writeFileString(path, text)
    yield* TestClock.adjust("3 seconds")
    return yield* Queue.take(reports)
  })
  return { edit, running }
})

const followJoin = (options?) =>
  follow(first, (path) => Effect.flatMap(readJoinFile(path), (join) => RunningJoin.follow(path, join, options)))

const test = (name, body) =>
  it.effect(name, () => Effect.provide(Effect.gen(body), [NodeServices.layer, Logger.layer([])]))

const moved = { ledger: { url: "http://new.example" }, bootstrap: ["/dns4/two.example/tcp/9000"] }

test("addresses are followed, and any other field stays with a warning until the file is restored", function*() {
  const { edit, running } = yield* followJoin()
  const before = running.join
  const warning = yield* edit({
    ...moved,
    payer: leastJoin.vault,
    rollup: { blockGas: "9", parameters: { bond: "5" } }
  })
  assert.strictEqual(warning, "FILE has changed in `rollup.parameters.bond`, `rollup.blockGas`, `payer`")
  assert.deepStrictEqual({ ...running.join }, { ...before, ...moved })
  assert.isTrue(running.isDisputed("payer"))
  assert.isUndefined(yield* edit({}))
  assert.deepStrictEqual([running.join, running.isDisputed("payer")], [before, false])
})

test("a node follows `leaderProofTime` without a warning, unless its operator states one", function*() {
  for (const [own, expected] of [[{}, [300, undefined]], [{ rollup: { leaderProofTime: "7 seconds" } }, [7, 7]]]) {
    const moves = yield* Queue.unbounded()
    const { edit } = yield* follow(first, (path) =>
      Effect.flatMap(
        decodeNodeConfig({ join: path, data: `${path}.data`, l1: { url: "http://l1.example" }, ...own }, "the options"),
        (config) => followJoinOf(config, ({ leaderProofTime }) => Queue.offer(moves, leaderProofTime))
      ))
    yield* Queue.take(moves)
    const seen = []
    for (const changes of [{ ...moved, rollup: { leaderProofTime: "5 minutes" } }, {}]) {
      assert.isUndefined(yield* edit(changes))
      const time = yield* Queue.take(moves)
      seen.push(time && Duration.toSeconds(time))
    }
    assert.deepStrictEqual(seen, expected)
  }
})

test("what an upgrade rewrites is neither taken nor warned of, because L1 shows it", function*() {
  const { edit, running } = yield* followJoin()
  const before = running.join
  const proofSystems = { sp1: { id: 1, verifier: leastJoin.vault, verifyingKeys: leastJoin.genesis } }
  assert.isUndefined(
    yield* edit({ proofSystems, proving: { keys: ["new"] }, rollup: { parameters: { bonusCap: "7" } } })
  )
  assert.strictEqual(running.join, before)
})

test("a validator's address counts only while L1 has its key", function*() {
  const { edit, running } = yield* followJoin()
  yield* edit({ validators: [at(b, "b2"), at(c, "c")] })
  assert.deepStrictEqual(running.join.validators, first.validators)
  yield* running.seat([a, b])
  assert.deepStrictEqual(running.join.validators, [at(a, "a"), at(b, "b2")])
  yield* running.seat([b, c])
  assert.deepStrictEqual(running.join.validators, [at(b, "b2"), at(c, "c")])
  // A reorganisation takes the hand-over back.
  yield* running.seat([a, b])
  assert.deepStrictEqual(running.join.validators, [at(a, "a"), at(b, "b2")])
})

test("a file that cannot be used changes nothing", function*() {
  const { edit, running } = yield* followJoin()
  yield* edit(moved)
  const before = running.join
  const foreign = { registry: `0x${"22".repeat(20)}` }
  for (const content of [
    "",
    JSON.stringify(first).slice(0, 500),
    "[]",
    foreign,
    { bootstrap: ["peer"] },
    { ledger: { url: "x" } },
    undefined
  ]) {
    assert.match(yield* edit(content), /^cannot use FILE: /)
    assert.strictEqual(running.join, before)
  }
  assert.include(yield* edit(JSON.stringify({ ...first, ...moved, ledger: undefined })), "`ledger.url`")
  assert.strictEqual(running.join, before)
})

test("a program ignores what it does not use, and warns of what it cannot follow", function*() {
  const { edit, running } = yield* followJoin({ unused: ["ledger"], fixed: ["bootstrap"] })
  const before = running.join
  assert.strictEqual(yield* edit(moved), "FILE has changed in `bootstrap`")
  assert.strictEqual(running.join, before)
})

test("of rollup.json, only the ledger is followed, and the draft of a decision is no reason to warn", function*() {
  const rollup = {
    l1: { url: "http://l1.example/KEY", chainId: 1 },
    ledger: { url: "http://old.example" },
    validators: ["a.json"]
  }
  const { edit, running } = yield* follow(rollup, (path) => followRollupFile(path, rollup.ledger.url))
  const ledger = Effect.flatMap(Stream.runHead(running), Effect.fromOption)
  assert.isUndefined(
    yield* edit({ validators: ["b.json"], proofSystems: [{ keys: "new" }], "parameters.turnLength": "1 hour" })
  )
  assert.strictEqual(yield* edit({ ...moved, l1: { chainId: 5 } }), "FILE has changed in `l1.chainId`")
  assert.match(yield* edit("{"), /^cannot use FILE/)
  assert.strictEqual(yield* ledger, rollup.ledger.url)
  assert.strictEqual(yield* edit({ ...moved, l1: { url: "http://l1.example/OTHER" } }), "FILE has changed in `l1.url`")
  assert.strictEqual(yield* ledger, moved.ledger.url)
})
