// @module-tag realtime
/** The SP1 example's schedule on a real geth. SP1's program `evm` runs natively. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { concat, pad, size, toHex } from "viem"
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import { precompiles } from "../../../src/rollup/sources/CallCounter.ts"
import { metered } from "../../../src/rollup/sources/Metered.ts"
import { examineSource } from "../../../src/rollup/sources/SourceCheck.ts"
import { hasGo } from "../../support/go.ts"
import { hasRust } from "../../support/rust.ts"
import { samples } from "../sp1/precompiles.ts"
import { publishedSchedule } from "../sp1/schedules.ts"
import { sourceAt, startChain } from "./chain.ts"
import { costlyAccounts, load, loop, randomLoad, staticCall } from "./costlyWork.ts"
import { startJudge } from "./Judge.ts"
import { buildBlock } from "./randomBlocks.ts"
import { countingCost, signBatches } from "./signedBatches.ts"
import { assemble, genesisAccounts, randomTransaction } from "./transactions.ts"

const test = (name, body) =>
  it.live.skipIf(!hasGo || !hasRust)(
    name,
    () => Effect.gen(body).pipe(Effect.scoped, Effect.provide(NodeServices.layer))
  )

const schedule = publishedSchedule("evm/schedule.json")
const bystanders = 10_000
const gasLimit = 45_000_000
const options = { alloc: { ...genesisAccounts(bystanders), ...costlyAccounts }, gasLimit }

/** Returns the height of the new block. */
const makeBlock = (geth, transactions) =>
  Effect.promise(async () => {
    const { account } = geth.client
    const first = await geth.client.getTransactionCount(account)
    const terms = {
      chainId: geth.genesis.config.chainId,
      gas: 1_000_000n,
      maxFeePerGas: 10n ** 12n,
      maxPriorityFeePerGas: 1n
    }
    await buildBlock(
      geth,
      await Promise.all(transactions.map((each, i) => account.signTransaction({ ...terms, ...each, nonce: first + i })))
    )
    return Number(await geth.client.getBlockNumber())
  })

test("four validators sign the same batches of 500 blocks, and the program accepts each", function*() {
  const random = seededRandom(process.env.LIGNUM_TEST_SEED ?? "1", "surcharges")
  const [geth, ...others] = yield* Effect.forEach([1, 2, 3, 4], () => startChain(options))
  for (let i = 0; i < 512; i++) {
    const usual = yield* Effect.forEach(
      Array.range(1, 6),
      () => Effect.promise(() => randomTransaction(geth, random, { bystanders }))
    )
    yield* makeBlock(geth, random.chance(1, 5) ? [...usual, randomLoad(random)] : usual)
  }
  const file = geth.programs.at("chain.rlp")
  yield* Effect.promise(() => geth.client.request({ method: "admin_exportChain", params: [file, 1] }))
  for (const { client } of others)
    yield* Effect.promise(() => client.request({ method: "admin_importChain", params: [file] }, { retryCount: 0 }))

  const rollup = {
    source: { kind: "evm", finality: "latest", height: 1 },
    blockGas: 30_000_000,
    blockTime: "10 seconds"
  }
  const batches = yield* signBatches({ height: 501, nodes: [geth, ...others].map(({ url }) => url), rollup, schedule })
  const charged = batches.filter(({ surcharge }) => surcharge !== undefined)
  assert.isAbove(charged.length, 25)

  const source = yield* sourceAt(geth.url)
  const judge = yield* startJudge
  const rules = { genesis: { config: geth.genesis.config } }
  for (const [parent, batch] of Array.window(batches, 2)) {
    assert.deepInclude(
      yield* judge.proveLeaf(rules, source, parent, batch),
      { accepted: true },
      `batch ${batch.header.number}`
    )
  }
  const [parent, batch] = Array.window(batches, 2).find(([, each]) => each === charged[0])
  const gas = BigInt(batch.header.proverGasUsed) - BigInt(batch.surcharge) - 1n
  const header = {
    ...batch.header,
    proverGasUsed: String(gas),
    proverFees: String(gas * BigInt(batch.header.proverPrice))
  }
  assert.match(
    (yield* judge.proveLeaf(rules, source, parent, { ...batch, header })).invalid,
    /below the gas of its blocks/
  )

  const blocks = yield* Effect.forEach(Array.range(2, 501), source.block)
  const cost = yield* countingCost(source, geth.programs.pidOf("geth"), blocks, schedule)
  console.log(
    `${charged.length} of ${batches.length - 1} batches have a surcharge. Counting takes ${
      cost.toFixed(2)
    } times the CPU of the witnesses`
  )
})

const kzg = precompiles.KZG_POINT_EVALUATION
const modexp = precompiles.MODEXP
const mostGas = 2n ** 24n

/** Creation code that has a sample's input in its memory, and then does something. */
const withInput = ({ input }, ...words) => ({
  data: concat([assemble(size(input), 0x100, "PUSH0", "CODECOPY", words, "STOP").padEnd(2 + 0x200, "0"), input])
})

function* countEachCall(forks, gas) {
  const geth = yield* startChain({ ...options, forks, gasLimit: 200_000_000 })
  const source = yield* sourceAt(geth.url)
  const valid = staticCall(kzg, size(samples.kzg.input))
  const cases = [
    ["succeeds", withInput(samples.kzg, valid, valid), 100_200n],
    ["is reverted", withInput(samples.kzg, valid, 0, 0, "REVERT"), 50_100n],
    ["is in a frame that runs out of gas", withInput(samples.kzg, valid, 2 ** 40, "PUSH0", "KECCAK256"), 50_100n],
    ["runs out of gas", withInput(samples.kzg, staticCall(kzg, size(samples.kzg.input), 49_999)), 49_999n],
    ["has a wrong input", withInput(samples.kzg, staticCall(kzg, 5, 70_000)), 70_000n],
    [
      "is a DELEGATECALL",
      withInput(samples.kzg, 0, 0, size(samples.kzg.input), 0, kzg, "GAS", "DELEGATECALL"),
      50_100n
    ],
    ["lacks the ether", withInput(samples.kzg, 0, 0, size(samples.kzg.input), 0, 1, kzg, "GAS", "CALL"), 0n],
    ["is no call", withInput(samples.kzg, kzg, "BALANCE", kzg, "SELFDESTRUCT"), 0n],
    ["is the transaction", { to: pad(toHex(kzg), { size: 20 }), data: "0x01", gas: 30_000n }, 30_000n]
  ]
  for (const [what, transaction, expected] of cases) {
    // With many such transactions, the node traces the whole block.
    for (const count of [1, 8]) {
      const block = yield* source.block(yield* makeBlock(geth, Array.replicate({ gas, ...transaction }, count)))
      const usage = yield* source.usage(block, ["KZG_POINT_EVALUATION"])
      assert.deepStrictEqual(
        usage,
        { KZG_POINT_EVALUATION: BigInt(count) * expected, BULK_CALLS: 0n },
        `${count} times a call that ${what}`
      )
    }
  }
}

const amsterdam = { amsterdamTime: 0 }

test("each call counts the gas that it has used, however it ends", () => countEachCall({}, 1_000_000n))
test("each call counts the same under Amsterdam", () => countEachCall(amsterdam, 1_000_000n))
test("each call counts the same with a reservoir of state gas", () => countEachCall(amsterdam, mostGas + 1_000_000n))

test("no full block keeps a validator from counting", function*() {
  const geth = yield* startChain(options)
  const source = metered(yield* sourceAt(geth.url), schedule.surcharges)
  const filling = (transaction, gas) => Array.replicate({ ...transaction, gas }, Number(BigInt(gasLimit) / gas))
  const touch = staticCall(modexp, 0)
  const blocks = {
    "the most calls": filling({ data: loop(Array.replicate(staticCall(0xb0b, 0), 10), touch) }, 15_000_000n),
    "the most calls of a precompile": filling(
      { data: loop(Array.replicate(staticCall(modexp, 0, 0), 10), touch) },
      15_000_000n
    ),
    "the longest inputs": filling({ data: loop(staticCall(0xb0b, 2_000_000), touch) }, mostGas),
    "inputs just below the limit": filling(
      { data: assemble(touch, Array.replicate(staticCall(0xb0b, 65_000), 250)) },
      200_000n
    ),
    "the most transactions": filling({ to: pad(toHex(modexp), { size: 20 }) }, 22_000n),
    "the most steps": filling(load("jumpdest", 0n), 15_000_000n)
  }
  for (const [what, transactions] of Object.entries(blocks)) {
    const height = yield* makeBlock(geth, transactions)
    const [time, { gas, surcharge }] = yield* Effect.timed(Effect.retry(source.block(height), { times: 2 }))
    console.log(`${what}: ${gas - surcharge} gas, a surcharge of ${surcharge}, counted in ${time}`)
    assert.strictEqual(surcharge > 0n, what !== "the most steps")
    if (what === "the longest inputs")
      assert.strictEqual(surcharge, (gas - surcharge) * BigInt(schedule.surcharges.BULK_CALLS))
  }
})

test("a pruned node counts new blocks, calls old ones pruned, and fails the check", function*() {
  const geth = yield* startChain({ ...options, scheme: "path", gcmode: "full" })
  for (let i = 0; i < 260; i++) yield* makeBlock(geth, [load("kzg", 0n)])
  const source = yield* sourceAt(geth.url)
  const { block } = metered(source, schedule.surcharges)
  assert.strictEqual((yield* block(260)).surcharge, 50_100n * BigInt(schedule.surcharges.KZG_POINT_EVALUATION))
  assert.include(yield* Effect.flip(block(5)), { code: "SourcePruned", isOfSurcharge: true })
  assert.deepInclude((yield* examineSource(source, { schedule: schedule.surcharges })).at(-1), {
    subject: "surcharges",
    result: "fault"
  })
})

test("geth passes the samples of the tracers, and shows whether the chain caps a transaction's gas", function*() {
  const prague = { osakaTime: undefined, bpo1Time: undefined, bpo2Time: undefined, amsterdamTime: undefined }
  for (const [forks, expected] of [
    [{ amsterdamTime: undefined }, []],
    [amsterdam, []],
    [prague, ["transaction gas limit"]]
  ]) {
    const { url } = yield* startChain({ gasLimit, forks })
    const findings = yield* examineSource(yield* sourceAt(url), { schedule: schedule.surcharges })
    const verdicts = findings.map(({ result, subject }) => `${subject} ${result}`)
    assert.deepStrictEqual(verdicts.slice(verdicts.indexOf("tracers ok")), ["tracers ok", ...expected])
  }
})
