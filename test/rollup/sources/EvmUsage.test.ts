/**
 * The node is a STAND-IN with geth's answers and refusals. `test/e2e/evm/Surcharges.long.test.ts` checks a real one.
 */
import { assert, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { pad } from "viem/utils"
import { bulkMark, faultOfEvmSchedule } from "../../../src/rollup/sources/CallCounter.ts"
import { countsLikeGeth, evmUsage, usageCounter } from "../../../src/rollup/sources/EvmUsage.ts"
import { down } from "../../../src/rollup/sources/Source.ts"

const kzg = "KZG_POINT_EVALUATION"
const account = (number) => ({ [pad(`0x${number.toString(16)}`, { size: 20 })]: {} })
const plain = { accounts: account(0xbeef), counts: {} }
const costly = { accounts: account(0x0a), counts: { [kzg]: 50_000, ECREC: 3_000 } }
const bulk = (accounts) => ({
  accounts,
  error: `${bulkMark} at enter (<eval>:9:40(17)) in server-side tracer function 'enter'`
})

/** Returns the usage or the fault, and the methods that have run the script. */
const count = Effect.fnUntraced(function*(transactions, changes = {}, counters = [kzg]) {
  const asked = []
  const all = transactions.map((each, i) => ({ ...each, txHash: `0x0${i}` }))
  const methods = {
    list: () => all.map(({ accounts, txHash }) => ({ txHash, result: accounts })),
    debug_traceBlockByHash: () =>
      all.map(({ counts, error, txHash }) => ({ txHash, ...error ? { error } : { result: counts } })),
    debug_traceTransaction: (hash) => all[Number(hash)].counts ?? down(all[Number(hash)].error),
    eth_getBlockReceipts: () => all.map(({ to, txHash }) => ({ transactionHash: txHash, to, gasUsed: "0x100" })),
    ...changes
  }
  const call = (schema, method, params) =>
    Effect.suspend(() => {
      const name = params[1]?.tracer === "prestateTracer" ? "list" : method
      if (name.startsWith("debug")) asked.push(name)
      const result = methods[name](...params)
      return result instanceof Error
        ? Effect.fail(result)
        : Effect.mapError(Schema.decodeUnknownEffect(schema)(result), () => down("a wrong answer"))
    })
  const usage = yield* Effect.catch(
    evmUsage(call, { gas: 30_000_000n, hash: "0x01" }, counters),
    ({ reason }) => Effect.succeed(reason)
  )
  return { usage, asked: [...new Set(asked)] }
})

const each = "debug_traceTransaction"
const whole = "debug_traceBlockByHash"
const refusing = (...methods) => Object.fromEntries(methods.map((method) => [method, () => down("request timed out")]))
const few = [plain, costly, bulk(costly.accounts), bulk(plain.accounts)]
const many = [...few, ...Array(5).fill(costly)]
const direct = { accounts: costly.accounts, to: Object.keys(costly.accounts)[0], error: "Invalid integer" }
const usageOf = (calls) => ({ [kzg]: 50_000n * calls, BULK_CALLS: 256n })

it.effect.each([
  [
    "runs no script without a call of a scheduled precompile",
    [plain, { ...costly, accounts: account(1) }],
    {},
    { [kzg]: 0n, BULK_CALLS: 0n },
    []
  ],
  ["traces a few transactions one by one", few, {}, usageOf(1n), [each]],
  ["traces the block for many", many, {}, usageOf(6n), [whole]],
  ["gets the same without an index of transactions", few, refusing(each), usageOf(1n), [each, whole]],
  ["gets the same if the block's trace takes too long", many, refusing(whole), usageOf(6n), [whole, each]],
  ["fails if both ways do", few, refusing(each, whole), "request timed out", [each, whole]],
  ["takes no empty trace for a block with gas", [], {}, "its trace has no transaction", []],
  [
    "takes no list with an error in it",
    few,
    { list: () => [{ txHash: "0x00", error: "execution timeout" }] },
    "a wrong answer",
    []
  ],
  [
    "needs the receipt of a transaction with bulk calls",
    few,
    { eth_getBlockReceipts: () => [] },
    "its receipts lack a transaction",
    []
  ],
  [
    "takes the result of a client that goes on after the script's error",
    [{ ...costly, counts: { [bulkMark]: 1 } }],
    {},
    usageOf(0n),
    [each]
  ],
  ["runs no script on a transaction to a precompile", [direct], {}, { [kzg]: 256n, BULK_CALLS: 0n }, []]
])(
  "%s",
  ([, transactions, changes, usage, asked]) =>
    Effect.map(count(transactions, changes), (got) => assert.deepStrictEqual(got, { usage, asked }))
)

it.effect("takes no other error of the script for 0, and leaves out a counter that it does not know", () =>
  Effect.gen(function*() {
    assert.include(
      (yield* count([{ ...costly, counts: undefined, error: "execution timeout" }])).usage,
      "has failed: execution timeout"
    )
    assert.deepStrictEqual((yield* count([costly], {}, ["constructor", "L1_RECEIPT_KIB"])).usage, { BULK_CALLS: 0n })
  }))

it.effect("finds a client that hides precompiles from either tracer or misses bulk calls, and never counts in it", () =>
  Effect.gen(function*() {
    const client = (accounts, counts, ofBulk = { [bulkMark]: 1 }) => (_, _method, [{ data }, , { tracer }]) =>
      Effect.succeed(tracer === "prestateTracer" ? accounts : data.length > 100 ? ofBulk : counts)
    const sound = { SHA256: 928 }
    const clients = [
      client(account(2), sound),
      client({}, sound),
      client(account(2), {}),
      client(account(2), sound, {})
    ]
    assert.deepStrictEqual(yield* Effect.forEach(clients, countsLikeGeth), [true, false, false, false])
    const { reason } = yield* Effect.flip(usageCounter(clients[1])({ gas: 0n, hash: "0x01" }, [kzg]))
    assert.include(reason, "differently from geth")
  }))

it("refuses a schedule with an unknown counter, or one that bulk calls could avoid", () => {
  const faults = [{ sha256: 2, BULK_CALLS: 2 }, { SHA256: 2, MODEXP: 9, BULK_CALLS: 2 }, { SHA256: 2, BULK_CALLS: 2 }]
    .map(faultOfEvmSchedule)
  assert.match(faults[0], /no counter sha256. It has .*SHA256/)
  assert.match(faults[1], /Give BULK_CALLS the highest rate, 9/)
  assert.isUndefined(faults[2])
})
