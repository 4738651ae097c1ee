/**
 * Counts the costly work of an EVM block: the gas that its calls of some precompiles have used.
 *
 * Only a script can count that (`CallCounter.ts`), and geth takes as long to start one as to execute 25 transfers. It
 * starts one for each transaction. So a built-in tracer first finds the transactions that touch such a precompile, and
 * most blocks have none. If the script gives up on one of those, all its gas counts as `BULK_CALLS`.
 */
import { Duration, Effect, Record, Schema } from "effect"
import { sumOf } from "../../domain/Amount.ts"
import type { Bytes32 } from "../../domain/Hash.ts"
import type { Usage } from "../../domain/source/Surcharge.ts"
import { excerpt } from "../../platform/errors/Excerpt.ts"
import { addressOf, bulkMark, callCounter, precompiles } from "./CallCounter.ts"
import type { Call } from "./JsonRpc.ts"
import { down, type SourceFault } from "./Source.ts"

type Reading<A> = Effect.fn.Return<A, SourceFault>

/** By default, geth gives up on a transaction after five seconds. */
const timeout = "1h"
const counting = { tracer: callCounter, timeout }
const listing = { tracer: "prestateTracer", tracerConfig: { disableCode: true, disableStorage: true, includeEmpty: true }, timeout }

/** The node executes the block again. */
const traceWithin = Duration.minutes(1)

/** The gas that a node executes in the time of a script's start. */
const scriptGas = 500_000

const Counts = Schema.Record(Schema.String, Schema.Natural)
const Accounts = Schema.Record(Schema.String, Schema.Unknown)
const Receipts = Schema.Array(Schema.Struct({
  transactionHash: Schema.String,
  gasUsed: Schema.String.check(Schema.isPattern(/^0x[0-9a-f]{1,16}$/i))
}))

const Touches = Schema.Array(Schema.Struct({ txHash: Schema.String, result: Accounts }))
const Traces = Schema.Array(Schema.Struct({
  txHash: Schema.String,
  result: Schema.optionalKey(Counts),
  error: Schema.optionalKey(Schema.String)
}))

/** Undefined if the script has given up. */
type Count = typeof Counts.Type | undefined

/** The node executes the transactions before each one again. */
const countEach = (call: Call, transactions: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<Count>, SourceFault> =>
  Effect.forEach(transactions, (hash) => {
    const trace = call(Counts, "debug_traceTransaction", [hash, counting], traceWithin)
    return Effect.catchIf(trace, ({ reason }) => reason.includes(bulkMark), () => Effect.undefined)
  })

const countAll = Effect.fnUntraced(function*(
  call: Call,
  block: Bytes32,
  transactions: ReadonlyArray<string>
): Reading<ReadonlyArray<Count>> {
  const traces = yield* call(Traces, "debug_traceBlockByHash", [block, counting], traceWithin)
  const byHash = new Map(traces.map((trace) => [trace.txHash, trace]))
  return yield* Effect.forEach(transactions, (hash) => {
    const { error = "it has no result", result } = byHash.get(hash) ?? {}
    if (result !== undefined || error.includes(bulkMark)) return Effect.succeed(result)
    return Effect.fail(down(`the trace of ${excerpt(hash)} has failed: ${excerpt(error)}`))
  })
})

const gasOf = Effect.fnUntraced(function*(call: Call, block: Bytes32, transactions: ReadonlySet<string>): Reading<bigint> {
  if (transactions.size === 0) return 0n
  const all = yield* call(Receipts, "eth_getBlockReceipts", [block])
  const receipts = all.filter(({ transactionHash }) => transactions.has(transactionHash))
  if (receipts.length !== transactions.size) return yield* down("its receipts lack a transaction")
  return sumOf(receipts.map(({ gasUsed }) => BigInt(gasUsed)))
})

const touches = (accounts: typeof Accounts.Type, addresses: ReadonlySet<string>): boolean => {
  return Object.keys(accounts).some((address) => addresses.has(address.toLowerCase()))
}

/** @param counters those that it does not know are missing in the result */
export const evmUsage = Effect.fnUntraced(function*(
  call: Call,
  { gas, hash }: { readonly gas: bigint; readonly hash: Bytes32 },
  counters: ReadonlyArray<string>
): Reading<Usage> {
  const names = counters.filter((name) => Object.hasOwn(precompiles, name))
  const addresses = new Set(names.map((name) => addressOf(precompiles[name]!)))
  const all = gas === 0n ? [] : yield* call(Touches, "debug_traceBlockByHash", [hash, listing], traceWithin)
  if (all.length === 0 && gas > 0n) return yield* down("its trace has no transaction")
  const costly = all.filter(({ result }) => touches(result, addresses)).map(({ txHash }) => txHash)

  // Both ways give the same counts. One may run out of time, and the other needs the node's index of transactions.
  const [each, whole] = [countEach(call, costly), countAll(call, hash, costly)]
  const isEachCheaper = costly.length * (Number(gas) / 2 + scriptGas) < 2 * Number(gas) + all.length * scriptGas
  const counts = yield* isEachCheaper ? Effect.catch(each, () => whole) : Effect.catch(whole, () => each)

  const totalOf = (name: string): bigint => sumOf(counts.map((count) => BigInt(count?.[name] ?? 0)))
  const bulk = new Set(costly.filter((_, i) => counts[i] === undefined))
  return { ...Record.fromIterableWith(names, (name) => [name, totalOf(name)]), BULK_CALLS: yield* gasOf(call, hash, bulk) }
})

/** Creation code that passes 2 KiB to SHA-256. */
const sample = { data: "0x60006000610800600060025afa00", gas: "0x30000" }
const sampleGas = 60 + 12 * 64

/** A client may hide the precompiles from a tracer. Its validator would then sign other batches. */
export const countsLikeGeth = Effect.fnUntraced(function*(call: Call): Reading<boolean> {
  const accounts = yield* call(Accounts, "debug_traceCall", [sample, "latest", listing])
  const counts = yield* call(Counts, "debug_traceCall", [sample, "latest", counting])
  return touches(accounts, new Set([addressOf(precompiles["SHA256"]!)])) && counts["SHA256"] === sampleGas
})
