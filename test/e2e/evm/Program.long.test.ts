// @module-tag realtime
/** SP1's program `evm`, compiled natively, on the blocks and witnesses of a real geth. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { fromRlp, pad, toHex, toRlp } from "viem"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { hasGo } from "../../support/go.ts"
import { hasRust } from "../../support/rust.ts"
import { changingWitnesses, mint, omitAll, sourceAt, startChain } from "./chain.ts"
import { startJudge } from "./Judge.ts"
import { genesisAccounts, makeAwkwardBlocks, randomTransaction } from "./transactions.ts"

const test = (name, body) => it.live.skipIf(!hasGo || !hasRust)(name, () => Effect.gen(body).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

const seed = process.env.LIGNUM_TEST_SEED ?? "1"
const bystanders = 1_000

/** Fails unless the program accepts the blocks from this height on. Returns how many parts each witness lacked. */
const expectAccepted = Effect.fnUntraced(function*(geth, url = geth.url, from = 1) {
  const judge = yield* startJudge
  const source = yield* sourceAt(url)
  const lacked = []
  const last = yield* source.finalHeight
  for (let height = from; height <= last; height++) {
    const { parts, ...answer } = yield* judge.prove({ genesis: { config: geth.genesis.config } }, source, height)
    assert.deepStrictEqual(answer, { hash: (yield* source.block(height)).hash }, `block ${height}`)
    lacked.push(parts)
  }
  return lacked
})

const chains = [
  { fork: "Cancun", blocks: 300, forks: { pragueTime: undefined, osakaTime: undefined } },
  { fork: "Prague", blocks: 200, forks: { osakaTime: undefined } },
  { fork: "Osaka", blocks: 500, forks: {} }
]

for (const { blocks, fork, forks } of chains) {
  test(`accepts ${blocks} random blocks of ${fork} (seed ${seed})`, function*() {
    const geth = yield* startChain({ forks, alloc: genesisAccounts(bystanders) })
    const random = seededRandom(seed, fork)
    const draw = () => randomTransaction(geth, random, { bystanders, hasDelegations: fork !== "Cancun" })
    for (let i = 0; i < blocks; i++) yield* Effect.promise(async () => geth.makeBlock([await draw(), await draw()]))
    const lacked = yield* expectAccepted(geth)
    const incomplete = lacked.filter((parts) => parts > 0).length
    console.log(`${fork}: geth's witness lacked parts in ${incomplete} of ${lacked.length} blocks`)
    assert.isAtLeast(lacked.length, blocks)
    assert.isAbove(incomplete, 0)
    // The dry run finds every kind of part, not only those that this geth leaves out.
    yield* expectAccepted(geth, yield* changingWitnesses(geth, omitAll), lacked.length - 10)
  })
}

test("asks for what only ethrex reads, and removes accounts in geth's order", function*() {
  const geth = yield* startChain({ alloc: genesisAccounts(100) })
  yield* Effect.promise(() => makeAwkwardBlocks(geth))
  assert.deepStrictEqual((yield* expectAccepted(geth)).map((parts) => parts > 0), [false, true, true, false, false])
})

test("leaves out a header beyond a gap, which the programs of older key folders refuse", function*() {
  const geth = yield* startChain({})
  for (let i = 0; i < 3; i++) yield* Effect.promise(() => geth.makeBlock([{ data: "0x00" }]))
  const first = yield* Effect.promise(() => geth.client.request({ method: "debug_getRawHeader", params: ["0x0"] }))
  const url = yield* changingWitnesses(geth, ({ headers }) => headers.push(first))
  assert.deepStrictEqual(yield* expectAccepted(geth, url, 3), [0])
})

test("refuses withdrawals, unless the rules allow them", function*() {
  const geth = yield* startChain({})
  const { genesis } = geth
  const { prove } = yield* startJudge
  const source = yield* sourceAt(geth.url)
  const height = yield* mint(geth)
  assert.include((yield* prove({ genesis }, source, height)).invalid, "it has withdrawals")
  assert.property(yield* prove({ genesis, allowWithdrawals: true }, source, height), "hash")
})

test("refuses a gas limit of 2^63", function*() {
  const geth = yield* startChain({ gasLimit: 2n ** 63n - 1n })
  yield* Effect.promise(() => geth.makeBlock([{ data: "0x00" }]))
  const source = yield* sourceAt(geth.url)
  const raise = (bytes) => {
    const [{ block, witness }] = JSON.parse(Buffer.concat(bytes))
    const [header, ...body] = fromRlp(block)
    return Buffer.from(JSON.stringify([{ block: toRlp([header.with(9, toHex(2n ** 63n)), ...body]), witness }]))
  }
  const witness = (blocks) => Stream.fromEffect(Effect.map(Stream.runCollect(source.witness(blocks)), raise))
  const { invalid } = yield* (yield* startJudge).prove({ genesis: geth.genesis }, { ...source, witness }, 1)
  assert.include(invalid, "its gas limit is 2^63")
})

test("the genesis check refuses unknown rules, and an account with only storage", function*() {
  const { ask } = yield* startJudge
  const config = { chainId: 1, londonBlock: 0, shanghaiTime: 0, cancunTime: 0, terminalTotalDifficulty: 0 }
  const refusalOf = (genesis) => Effect.map(ask({ genesis }), ({ invalid }) => invalid)
  for (const name of ["qbft", "clique", "zeroBaseFee", "contractSizeLimit", "ramanujanBlock", "allowWithdrawals"]) {
    assert.include(yield* refusalOf({ config: { ...config, [name]: 1 } }), `\`config.${name}\` is unknown`)
  }
  const withAccount = (fields) => ({ config, alloc: { "0x01": { storage: { [pad("0x01")]: pad("0x01") }, ...fields } } })
  for (const fields of [{}, { nonce: "0x00", code: "0x" }, { nonce: 0 }, { storage: undefined, Storage: { "0x01": "0x01" } }]) {
    assert.include(yield* refusalOf(withAccount(fields)), "EIP-7610")
  }
  for (const fields of [{ nonce: "0x1" }, { code: "0x00" }, { storage: { "0x01": "0x00" } }]) {
    assert.isUndefined(yield* refusalOf(withAccount(fields)))
  }
})
