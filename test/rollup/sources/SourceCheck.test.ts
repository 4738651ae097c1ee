/** The node is a STAND-IN with other clients' refusals. `test/e2e/evm` checks a real geth. */
import { assert, it } from "@effect/vitest"
import { Effect, Option, Schema, Stream } from "effect"
import { TestClock } from "effect/testing"
import { keccak256, toHex } from "viem/utils"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { evmSource } from "../../../src/rollup/sources/Evm.ts"
import { guardWitnesses, haltsOnWitness } from "../../../src/rollup/sources/EvmClient.ts"
import { down } from "../../../src/rollup/sources/Source.ts"
import { examineSource } from "../../../src/rollup/sources/SourceCheck.ts"

const word = (number) => toHex(number, { size: 32 })
const root = "0xc0"
const witness = { headers: [], state: [] }
const faulty = "Geth/v1.16.7-stable/linux-amd64/go1.25.1"

const blocksWith = (fields) => (tag) => {
  const height = tag === "finalized" || tag === "latest" ? 500 : Number(tag)
  const hashes = {
    hash: word(height),
    parentHash: word(height - 1),
    stateRoot: keccak256(root),
    parentBeaconBlockRoot: word(0)
  }
  return { ...hashes, number: toHex(height), gasUsed: "0x0", timestamp: toHex(2 * height), ...fields }
}

const nodeWith = (changes) => {
  const methods = {
    eth_chainId: () => "0x7",
    web3_clientVersion: () => "Geth/v1.17.2-stable",
    eth_getBlockByNumber: blocksWith({}),
    debug_executionWitness: () => witness,
    debug_getRawBlock: () => "0x01",
    debug_dbGet: (key) => key === keccak256(root) ? root : down("pebble: not found"),
    debug_getRawHeader: () => down("header not found"),
    ...changes
  }
  return evmSource((schema, method, params) =>
    Effect.suspend(() => {
      const result = methods[method]?.(...params) ?? down(`${method} failed: Method not found`)
      return result instanceof Error ? Effect.fail(result) : Effect.orDie(Schema.decodeUnknownEffect(schema)(result))
    }), {})
}

const l1 = (hasBlock) => ({ l1: { chainId: 7, hasBlock: () => Effect.succeed(hasBlock) } })
const start = (height, hash) => ({ start: { height, hash, stateRoot: keccak256(root) } })
const statesFrom = (oldest) => ({
  debug_executionWitness: (height) => height >= oldest ? witness : down("missing trie node")
})
const never = () => assert.fail("it asked for a witness")

it.effect("names a sound chain's id, client and pace", () =>
  Effect.gen(function*() {
    const findings = yield* examineSource(nodeWith({}), { ...l1(false), ...start(9, word(9)) })
    assert.deepStrictEqual(findings.filter(({ result }) => result !== "ok"), [])
    assert.includeMembers(findings.map(({ text }) => text), ["7", "Geth/v1.17.2-stable", "a block every 2 s"])
  }))

const cases = [
  ["L1 itself", {}, l1(true), ["chain id"], /L1 itself/],
  ["another chain than the start's", {}, start(9, word(1)), ["start"], /another block/],
  ["a chain that ends before the start", {}, start(900, word(900)), ["start"], /ends at block 500/],
  [
    "a missing finality tag",
    { eth_getBlockByNumber: () => down("Unknown block") },
    {},
    ["final block"],
    /source\.finality/
  ],
  [
    "a node without witnesses",
    { debug_executionWitness: undefined },
    {},
    ["witnesses", "old witnesses"],
    /--http\.api/
  ],
  ["short-lived witnesses", statesFrom(373), {}, ["old witnesses"], /--state\.scheme hash/],
  ["a start before the oldest state", statesFrom(100), { firstUnproven: 10 }, ["old witnesses"], /archive/],
  ["a node without parts", { debug_dbGet: undefined }, {}, ["missing parts of witnesses"], /debug_dbGet/],
  [
    "a geth that may halt",
    { web3_clientVersion: () => faulty, debug_executionWitness: never },
    {},
    ["client"],
    /1\.17\.2/
  ],
  [
    "a chain before Cancun",
    { eth_getBlockByNumber: blocksWith({ parentBeaconBlockRoot: null }) },
    {},
    ["rules"],
    /older/
  ],
  ["a difficulty", { eth_getBlockByNumber: blocksWith({ difficulty: "0x1" }) }, {}, ["rules"], /difficulty/],
  ["two blocks in a second", { eth_getBlockByNumber: blocksWith({ timestamp: "0x1" }) }, {}, ["rules"], /not later/],
  ["withdrawals", { eth_getBlockByNumber: blocksWith({ withdrawals: [{}] }) }, {}, ["rules"], /create ether/]
]

for (const [name, changes, expected, subjects, words] of cases) {
  it.effect(`finds ${name}`, () =>
    Effect.gen(function*() {
      const found = (yield* examineSource(nodeWith(changes), expected)).filter(({ cure }) => cure !== undefined)
      assert.deepStrictEqual(found.map(({ subject }) => subject), subjects)
      assert.match(`${found[0].text} ${found[0].cure}`, words)
    }))
}

it.effect("tells a chain on another client how many validators need a geth", () =>
  Effect.gen(function*() {
    const reth = nodeWith({ web3_clientVersion: () => "reth/v1.9.3", debug_dbGet: undefined })
    const cureUnder = (schedule) =>
      Effect.map(
        examineSource(reth, { schedule }),
        (all) => all.find(({ subject }) => subject === "missing parts of witnesses").cure
      )
    assert.match(yield* cureUnder(undefined), /^The chain can keep its client.*Only one validator/)
    assert.match(yield* cureUnder({ SHA256: 2 }), /^The chain can keep its client.*every validator/)
  }))

it("knows the releases of geth that may halt", () => {
  const clients = [
    "Geth/v1.16.3",
    "Geth/v1.16.4-stable",
    "Geth/alice/v1.17.1",
    "Geth/v1.17.2",
    "Geth/v1.17.10",
    "reth/v1.16.5"
  ]
  assert.deepStrictEqual(clients.filter(haltsOnWitness), clients.slice(1, 3))
})

it.effect("beside such a geth, a validator raises an alarm, and asks for witnesses only if its operator insists", () =>
  Effect.gen(function*() {
    let client = faulty
    let asked = 0
    const node = nodeWith({ web3_clientVersion: () => client, debug_executionWitness: () => (asked++, witness) })
    const attempt = Effect.fnUntraced(function*(insists) {
      yield* Effect.ignore(Stream.runDrain(guardWitnesses(node, { insists }).witness([{ height: 1 }])))
      yield* TestClock.adjust("5 minutes")
      const alarms = Option.getOrThrow(yield* Stream.runHead((yield* Alarms).changes))
      return [asked, ...alarms.map(({ cause }) => cause._tag)]
    })
    assert.deepStrictEqual(yield* attempt(false), [0, "ClientUnsafe"])
    assert.deepStrictEqual(yield* attempt(true), [1, "ClientUnsafe"])
    client = undefined
    assert.deepStrictEqual(yield* attempt(false), [2])
  }).pipe(Effect.provide(Alarms.layer)))

it.effect("a witness may have maps in the place of lists", () =>
  Effect.gen(function*() {
    const node = nodeWith({
      debug_executionWitness: () => ({ headers: [], state: { a: "0x02", b: "0x01" }, codes: {} })
    })
    const [{ witness }] = JSON.parse(Buffer.concat(yield* Stream.runCollect(node.witness([{ height: 1 }]))))
    assert.deepStrictEqual(witness.state, ["0x01", "0x02"])
  }))

it.effect("an entry of the node's database is no part unless its key is its hash", () =>
  Effect.map(nodeWith({ debug_dbGet: () => "0x1234" }).part(word(1)), (part) => assert.isTrue(Option.isNone(part))))
