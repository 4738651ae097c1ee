// @module-tag realtime
/**
 * SP1's program `evm`, compiled natively, on the blocks and witnesses of a real geth.
 *
 * It runs 300 random blocks each of Cancun and Prague, and 500 each of Osaka and Amsterdam. Each block has a size or
 * number just below, at or above a limit. The program must refuse every block that geth refuses.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { concat, fromRlp, pad, size, slice, toHex, toRlp } from "viem"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { hasGo } from "../../support/go.ts"
import { hasRust } from "../../support/rust.ts"
import { amsterdamAccounts, amsterdamLimits } from "./amsterdamLimits.ts"
import { changingBlocks, changingWitnesses, inHeader, mint, omitAll, sourceAt, startChain, withOnly } from "./chain.ts"
import { startJudge } from "./Judge.ts"
import { filled, limitAccounts, nextBlock, recorder, usualTerms } from "./limits.ts"
import { buildBlock, makeRandomBlocks, missedLimits } from "./randomBlocks.ts"
import { number, signed } from "./signing.ts"
import { genesisAccounts, makeAwkwardBlocks } from "./transactions.ts"

const test = (name, body) =>
  it.live.skipIf(!hasGo || !hasRust)(
    name,
    () => Effect.gen(body).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
  )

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

/** The program says this only after it has executed all transactions. */
const otherResult = /gas used doesn't match|receipts root|another state root|access list hash/i

const blobs = (target, max) => ({ target, max, baseFeeUpdateFraction: 3_338_477 })

/** `baseFee` is that of the first block. */
const chains = [
  { fork: "Cancun", blocks: 300, baseFee: 2n ** 64n - 1n, forks: { pragueTime: undefined, osakaTime: undefined } },
  { fork: "Prague", blocks: 300, baseFee: 2n ** 64n, forks: { osakaTime: undefined } },
  {
    fork: "Osaka",
    blocks: 500,
    baseFee: 2n ** 64n - 2n,
    forks: { blobSchedule: { cancun: blobs(3, 6), prague: blobs(1, 8) } }
  },
  // The largest contract takes 100 million gas.
  {
    fork: "Amsterdam",
    blocks: 500,
    baseFee: 2n ** 66n,
    forks: { amsterdamTime: 0 },
    gasLimit: 150_000_000,
    limits: amsterdamLimits
  }
]

for (const { baseFee, blocks, fork, forks, gasLimit = 30_000_000, limits = {} } of chains) {
  test(`agrees with geth on ${blocks} random blocks of ${fork}, with all limits (seed ${seed})`, function*() {
    const alloc = { ...genesisAccounts(bystanders), ...limitAccounts, ...amsterdamAccounts }
    // The genesis is empty, so the base fee falls by an eighth after it.
    const geth = yield* startChain({ forks, alloc, gasLimit, baseFee: baseFee + baseFee / 7n })
    const options = { bystanders, hasDelegations: fork !== "Cancun", hasStateGas: fork === "Amsterdam", limits }
    const drawn = yield* Effect.promise(() => makeRandomBlocks(geth, seededRandom(seed, fork), blocks, options))
    const judge = yield* startJudge
    const source = yield* sourceAt(geth.url)
    const rules = { genesis: { config: geth.genesis.config } }

    const differences = []
    let incomplete = 0
    for (const { bytes, height, name, refusal } of drawn) {
      const { parts, ...answer } = yield* judge.prove(rules, source, height)
      if (answer.hash !== (yield* source.block(height)).hash)
        differences.push(`block ${height}, ${name}: ${JSON.stringify(answer)}`)
      if (parts > 0) incomplete++
      if (refusal === undefined) continue
      const { invalid } = yield* judge.prove(rules, changingBlocks(source, withOnly(bytes)), height)
      if (invalid === undefined || otherResult.test(invalid)) differences.push(`${name}: only geth says "${refusal}"`)
    }
    const seen = {
      // Amsterdam specifies what a block reads, so the clients no longer differ in that.
      ...fork !== "Amsterdam" && { incompleteWitnesses: incomplete },
      validAtLimits: drawn.filter(({ refusal }) => refusal === undefined).length,
      invalidAtLimits: drawn.filter(({ refusal }) => refusal !== undefined).length,
      validWithBlobs: drawn.filter(({ bytes, refusal }) => refusal === undefined && bytes.startsWith("0x03")).length,
      wideBaseFees: drawn.filter((block) => block.baseFee >= 2n ** 64n).length
    }
    console.log(fork, seen)
    assert.deepStrictEqual(differences, [])
    assert.strictEqual(drawn[0].baseFee, baseFee)
    for (const [name, count] of Object.entries(seen)) assert.isAbove(count, 0, name)
    assert.deepStrictEqual(yield* Effect.promise(() => missedLimits(geth, drawn, limits)), [])
    // The dry run finds every kind of part, not only those that this geth leaves out.
    yield* expectAccepted(geth, yield* changingWitnesses(geth, omitAll), blocks - 10)
  })
}

test("accepts a fee cap of 2^64, and refuses each false input around it for its own reason", function*() {
  // The first block's base fee is 1 gwei, which ethrex assumes for a header that has none.
  const geth = yield* startChain({ alloc: limitAccounts, baseFee: 1_142_857_142n })
  const terms = {
    ...usualTerms(yield* Effect.promise(() => nextBlock(geth.client))),
    to: recorder,
    maxFeePerGas: 2n ** 64n
  }
  const sign = (change) => Effect.promise(() => signed({ ...terms, ...change }))
  const honest = yield* sign({})
  yield* Effect.promise(() => buildBlock(geth, [honest]))
  const source = yield* sourceAt(geth.url)
  const { prove } = yield* startJudge
  const answerTo = (change) => prove({ genesis: { config: geth.genesis.config } }, changingBlocks(source, change), 1)
  assert.strictEqual((yield* answerTo(withOnly(honest))).hash, (yield* source.block(1)).hash)

  const fields = fromRlp(slice(honest, 1))
  const edited = (changed) => concat(["0x02", toRlp(changed)])
  const order = 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n
  const mirrored = fields.with(9, fields[9] === "0x" ? "0x01" : "0x").with(11, toHex(order - BigInt(fields[11])))
  const otherCap = edited(fields.with(3, number(2n ** 65n)))
  const lies = [
    [/Transactions root/, ([header, , ...rest]) => [header, [otherCap], ...rest]],
    // Another cap under the same signature has another sender, who has nothing.
    [/Insufficient account funds/, withOnly(otherCap)],
    [
      /Insufficient account funds/,
      withOnly(
        edited((fromRlp(slice(yield* sign({ maxFeePerGas: 0n, maxPriorityFeePerGas: 0n }), 1))).with(3, fields[3]))
      )
    ],
    [/Insufficient account funds/, withOnly(yield* sign({ maxFeePerGas: 2n ** 190n }))],
    [/signature/i, withOnly(edited(mirrored))],
    [/signature/i, withOnly(edited(fields.with(9, "0x02")))],
    [/cannot be decoded/, withOnly(edited(fields.with(3, concat(["0x00", fields[3]]))))],
    [/cannot be decoded/, withOnly(edited(fields.with(3, [fields[3]])))],
    [/cannot be decoded/, withOnly(edited([...fields, "0x01"]))],
    [/cannot be decoded/, withOnly(edited(fields.slice(0, 3)))],
    [/cannot be decoded/, withOnly(concat([honest, "0x00"]))],
    [/base fee is wrong/, inHeader((header) => header.with(15, number(BigInt(header[15]) + 2n ** 64n)))],
    [/base fee is wrong/, inHeader((header) => header.with(15, "0x"))],
    [/excess blob gas is wrong/, inHeader((header) => header.with(18, "0x01"))],
    [/cannot be decoded/, inHeader((header) => header.with(15, concat(["0x00", header[15]])))],
    [/cannot be decoded/, inHeader((header) => header.toSpliced(15, 1))],
    [/cannot be decoded/, inHeader((header) => header.toSpliced(16, 1))],
    [/cannot be decoded/, (block) => block.slice(0, 3)]
  ]
  for (const [i, [reason, change]] of lies.entries())
    assert.match((yield* answerTo(change)).invalid, reason, `lie ${i}`)

  // Osaka's limit counts the bytes of the true fee cap.
  const block = fromRlp(
    yield* Effect.promise(() => geth.client.request({ method: "debug_getRawBlock", params: ["0x1"] }))
  )
  const withData = (length) => withOnly(edited(fields.with(7, filled(length))))
  const room = 8_000_000 + 2 ** 23 - size(toRlp(withData(8_000_000)(block)))
  assert.notInclude((yield* answerTo(withData(room))).invalid, "more bytes than Osaka allows")
  assert.include((yield* answerTo(withData(room + 1))).invalid, "more bytes than Osaka allows")
})

test("asks for what only ethrex reads, and removes accounts in geth's order", function*() {
  const geth = yield* startChain({ alloc: genesisAccounts(100) })
  yield* Effect.promise(() => makeAwkwardBlocks(geth))
  assert.deepStrictEqual((yield* expectAccepted(geth)).map((parts) => parts > 0), [false, true, true, false, false])
})

test("leaves out a header beyond a gap, which the programs of older proving-key folders refuse", function*() {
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
  const raised = changingBlocks(source, ([header, ...body]) => [header.with(9, toHex(2n ** 63n)), ...body])
  const { invalid } = yield* (yield* startJudge).prove({ genesis: geth.genesis }, raised, 1)
  assert.include(invalid, "its gas limit is 2^63")
})

test("the genesis check refuses unknown rules, and an account with only storage", function*() {
  const { ask } = yield* startJudge
  const config = { chainId: 1, londonBlock: 0, shanghaiTime: 0, cancunTime: 0, terminalTotalDifficulty: 0 }
  const refusalOf = (genesis) => Effect.map(ask({ genesis }), ({ invalid }) => invalid)
  for (const name of [
    "qbft",
    "clique",
    "zeroBaseFee",
    "contractSizeLimit",
    "ramanujanBlock",
    "allowWithdrawals",
    "bogotaTime",
    "hegotaTime"
  ]) {
    assert.include(yield* refusalOf({ config: { ...config, [name]: 1 } }), `\`config.${name}\` is unknown`)
  }
  assert.include(yield* refusalOf({ config: { ...config, amsterdamTime: 0 } }), "`config.osakaTime` must be a number")
  const withAccount = (fields) => ({
    config,
    alloc: { "0x01": { storage: { [pad("0x01")]: pad("0x01") }, ...fields } }
  })
  for (const fields of [
    {},
    { nonce: "0x00", code: "0x" },
    { nonce: 0 },
    { storage: undefined, Storage: { "0x01": "0x01" } }
  ]) {
    assert.include(yield* refusalOf(withAccount(fields)), "EIP-7610")
  }
  for (const fields of [{ nonce: "0x1" }, { code: "0x00" }, { storage: { "0x01": "0x00" } }]) {
    assert.isUndefined(yield* refusalOf(withAccount(fields)))
  }
})

test("the genesis check warns of numbers that could overflow, and of a blob schedule that geth ignores", function*() {
  const { ask } = yield* startJudge
  const config = { chainId: 1, londonBlock: 0, shanghaiTime: 0, cancunTime: 0 }
  const warningsOf = (genesis) =>
    Effect.map(ask({ genesis: { config, ...genesis } }), ({ warnings }) => warnings.join())
  const half = 2n ** 199n
  const scheduled = (osaka) => ({ config: { ...config, blobSchedule: { prague: blobs(6, 9), osaka } } })
  assert.strictEqual(
    yield* warningsOf({ ...scheduled(blobs(6, 9)), alloc: { "0x01": { balance: toHex(half), nonce: 5 } } }),
    ""
  )
  assert.include(
    yield* warningsOf({ alloc: { "0x01": { balance: toHex(half) }, "0x02": { Balance: String(half + half / 100n) } } }),
    "2^200 wei"
  )
  assert.include(yield* warningsOf({ alloc: { "0x01": { nonce: toHex(2n ** 63n) } } }), "nonce of 2^63")
  assert.include(yield* warningsOf(scheduled(blobs(9, 12))), "keeps Prague's schedule")
  assert.include(
    yield* warningsOf({ config: { ...config, blobSchedule: { amsterdam: blobs(9, 12) } } }),
    "keeps the previous schedule"
  )
})

test("the genesis check warns if Amsterdam's system contracts are missing", function*() {
  const { ask } = yield* startJudge
  const config = {
    chainId: 1,
    londonBlock: 0,
    shanghaiTime: 0,
    cancunTime: 0,
    pragueTime: 0,
    osakaTime: 0,
    amsterdamTime: 9
  }
  const warningsOf = (alloc) => Effect.map(ask({ genesis: { config, alloc } }), ({ warnings }) => warnings.join())
  const deposits = { "0x0000BFF46984e3725691FA540a8C7589300D8282": { code: "0x00" } }
  const exits = { "000064d678505ad48f8ccb093bc65613800e8282": { code: "0x00" } }
  for (const alloc of [undefined, deposits, exits]) assert.include(yield* warningsOf(alloc), "EIP-8282")
  assert.strictEqual(yield* warningsOf({ ...deposits, ...exits }), "")
})
