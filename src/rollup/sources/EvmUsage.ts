/**
 * Counts the costly work of an EVM block: the gas that its calls of some precompiles have used.
 *
 * Only a script can count that (`CallCounter.ts`), and geth takes as long to start one as to execute 25 transfers. It
 * starts one for each transaction. So a built-in tracer first finds the transactions that touch such a precompile, and
 * most blocks have none. If the script gives up on one of those, all its gas counts as `BULK_CALLS`.
 */
import { Duration, Effect, Record, Schema } from "effect"
import type { Bytes32 } from "../../domain/Hash.ts"
import type { Usage } from "../../domain/source/Surcharge.ts"
import { excerpt } from "../../platform/errors/Excerpt.ts"
import { addressOf, bulkMark, callCounter, callCounterIn, callGas, nameByAddress, precompiles } from "./CallCounter.ts"
import type { Call } from "./JsonRpc.ts"
import { down, type SourceFault } from "./Source.ts"

type Reading<A> = Effect.fn.Return<A, SourceFault>

/** The tracers' timeout. By default, geth gives up on a transaction after five seconds. */
const timeout = "1h"
const counting = { tracer: callCounter, timeout }
const listing = {
  tracer: "prestateTracer",
  tracerConfig: { disableCode: true, disableStorage: true, includeEmpty: true },
  timeout
}

/** The timeout of a trace, for which the node executes the block again. */
const tracing = { within: Duration.minutes(1) }

/** The gas that a node executes in the time of a script's start. */
const scriptGas = 500_000

const Counts = Schema.Record(Schema.String, Schema.Natural)
const Accounts = Schema.Record(Schema.String, Schema.Unknown)
const Receipts = Schema.Array(Schema.Struct({
  transactionHash: Schema.String,
  to: Schema.optional(Schema.NullOr(Schema.String)),
  gasUsed: Schema.String.check(Schema.isPattern(/^0x[0-9a-f]{1,16}$/i))
}))

const Touches = Schema.Array(Schema.Struct({ txHash: Schema.String, result: Accounts }))
const Traces = Schema.Array(Schema.Struct({
  txHash: Schema.String,
  result: Schema.optionalKey(Counts),
  error: Schema.optionalKey(Schema.String)
}))

interface Counted {
  readonly gas: bigint
  readonly hash: Bytes32
}

type Count = typeof Counts.Type

/** The result of a script that has given up. */
const bulk: Count = { [bulkMark]: 1 }
/** Whether the tracer script gave up on a transaction, because its calls passed too much input. */
const isBulk = (count: Count): boolean => bulkMark in count

/** Turns the error of a tracer script that has given up into the result `bulk`. */
const orBulk = (trace: Effect.Effect<Count, SourceFault>): Effect.Effect<Count, SourceFault> => {
  return Effect.catchIf(trace, ({ reason }) => reason.includes(bulkMark), () => Effect.succeed(bulk))
}

/**
 * Counts the precompile calls of each transaction with its own trace, for which the node executes the earlier
 * transactions again.
 */
const countEach = (
  call: Call,
  block: Bytes32,
  transactions: ReadonlyArray<string>
): Effect.Effect<ReadonlyArray<Count>, SourceFault> => {
  const inBlock = { ...counting, tracer: callCounterIn(block) }
  return Effect.forEach(
    transactions,
    (hash) => orBulk(call(Counts, "debug_traceTransaction", [hash, inBlock], tracing))
  )
}

/** Counts the precompile calls of the transactions with one trace of the whole block. */
const countAll = Effect.fnUntraced(function*(
  call: Call,
  block: Bytes32,
  transactions: ReadonlyArray<string>
): Reading<ReadonlyArray<Count>> {
  const traces = yield* call(Traces, "debug_traceBlockByHash", [block, counting], tracing)
  const byHash = new Map(traces.map((trace) => [trace.txHash, trace]))
  return yield* Effect.forEach(transactions, (hash) => {
    const { error = "it has no result", result } = byHash.get(hash) ?? {}
    if (result !== undefined || error.includes(bulkMark)) return Effect.succeed(result ?? bulk)
    return Effect.fail(down(`the trace of ${excerpt(hash)} has failed: ${excerpt(error)}`))
  })
})

/** The counts of transactions that may call a precompile. Both ways give the same. */
const countCalls = (
  call: Call,
  { gas, hash }: Counted,
  hashes: ReadonlyArray<string>,
  all: number
): Effect.Effect<ReadonlyArray<Count>, SourceFault> => {
  // One way may run out of time, and the other needs the node's index of transactions.
  const each = (by: Call) => countEach(by, hash, hashes)
  const whole = (by: Call) => countAll(by, hash, hashes)
  const isEachCheaper = hashes.length * (Number(gas) / 2 + scriptGas) < 2 * Number(gas) + all * scriptGas
  const [first, second] = isEachCheaper ? [each, whole] : [whole, each]
  const once: Call = (result, method, params, options) => call(result, method, params, { ...options, once: true })
  return Effect.catch(first(once), () => second(call))
}

/** Fetches the receipts of the given transactions of a block. Fails if one is missing. */
const receiptsOf = Effect.fnUntraced(
  function*(call: Call, block: Bytes32, hashes: ReadonlySet<string>): Reading<typeof Receipts.Type> {
    if (hashes.size === 0) return []
    const receipts = (yield* call(Receipts, "eth_getBlockReceipts", [block])).filter(({ transactionHash }) =>
      hashes.has(transactionHash)
    )
    return receipts.length === hashes.size ? receipts : yield* down("its receipts lack a transaction")
  }
)

/** Whether a transaction's prestate trace lists any of these lowercase addresses. */
const touches = (accounts: typeof Accounts.Type, addresses: ReadonlySet<string>): boolean => {
  return Object.keys(accounts).some((address) => addresses.has(address.toLowerCase()))
}

/**
 * Returns the gas that a block's calls of each listed precompile have used, and always `BULK_CALLS`.
 *
 * @param counters the precompiles' names. Unknown ones are missing in the result.
 */
export const evmUsage = Effect.fnUntraced(
  function*(call: Call, block: Counted, counters: ReadonlyArray<string>): Reading<Usage> {
    const { gas, hash } = block
    const names = counters.filter((name) => Object.hasOwn(precompiles, name))
    const addresses = new Set(names.map((name) => addressOf(precompiles[name]!)))
    const all = gas === 0n ? [] : yield* call(Touches, "debug_traceBlockByHash", [hash, listing], tracing)
    if (all.length === 0 && gas > 0n) return yield* down("its trace has no transaction")
    const costly = all.filter(({ result }) => touches(result, addresses)).map(({ txHash }) => txHash)
    const receipts = yield* receiptsOf(call, hash, new Set(costly))

    const usage = Record.fromIterableWith([...names, "BULK_CALLS"], (name) => [name, 0n])
    const add = (name: string, units: string | number): void => {
      if (Object.hasOwn(usage, name)) usage[name]! += BigInt(units)
    }
    // A transaction to a precompile needs no script. In op-geth, a script even fails on such a deposit if that has
    // failed.
    const calleeOf = ({ to }: typeof Receipts.Type[number]): string | undefined =>
      nameByAddress[to?.toLowerCase() ?? ""]
    for (const receipt of receipts) add(calleeOf(receipt) ?? "", receipt.gasUsed)
    const calling = receipts.filter((receipt) => calleeOf(receipt) === undefined)
    const counts = yield* countCalls(call, block, calling.map(({ transactionHash }) => transactionHash), all.length)
    counts.forEach((count, i) => {
      if (isBulk(count)) add("BULK_CALLS", calling[i]!.gasUsed)
      else for (const [name, units] of Object.entries(count)) add(name, units)
    })
    return usage
  }
)

/** A transaction that creates a contract. */
type Sample = Readonly<Record<"data" | "gas", string>>

/** Passes 2 KiB to SHA-256, and stops. */
export const hashingCode = "60006000610800600060025afa00"
const sample = { data: `0x${hashingCode}`, gas: "0x100000" }
const sampleGas = callGas + 60 + 12 * 64
/** Its 257 calls pass 64 KiB each. */
const bulkSample = { data: `0x${"60006000620100006000305afa50".repeat(257)}`, gas: "0x100000" }

/**
 * Traces a sample call with the counting script. Returns the gas of each precompile, or `bulk` if the script gives up.
 */
export const countIn = (call: Call, sample: Sample): Effect.Effect<Count, SourceFault> => {
  return orBulk(call(Counts, "debug_traceCall", [sample, "latest", counting]))
}

/** Whether the node counts exactly the gas of `hashingCode`'s SHA-256 call in a sample. */
export const countsOneHash = (call: Call, sample: Sample): Effect.Effect<boolean, SourceFault> => {
  return Effect.map(countIn(call, sample), (count) => count["SHA256"] === sampleGas)
}

/** The addresses that the built-in tracer lists. */
export const touchedBy = Effect.fnUntraced(function*(call: Call, sample: Sample): Reading<ReadonlyArray<string>> {
  const accounts = yield* call(Accounts, "debug_traceCall", [sample, "latest", listing])
  return Object.keys(accounts).map((address) => address.toLowerCase())
})

/**
 * Whether the node's tracers count sample calls as geth does. A client may hide the precompiles from a tracer, and its
 * validator would then sign other batches.
 */
export const countsLikeGeth = Effect.fnUntraced(function*(call: Call): Reading<boolean> {
  const isListed = (yield* touchedBy(call, sample)).includes(addressOf(precompiles["SHA256"]!))
  return isListed && (yield* countsOneHash(call, sample)) && isBulk(yield* countIn(call, bulkSample))
})

/** Counts in a node only after that has passed {@link countsLikeGeth}. */
export const usageCounter = (
  call: Call
): (block: Counted, counters: ReadonlyArray<string>) => Effect.Effect<Usage, SourceFault> => {
  let isChecked = false
  return Effect.fnUntraced(function*(block, counters) {
    isChecked ||= yield* countsLikeGeth(call)
    return isChecked
      ? yield* evmUsage(call, block, counters)
      : yield* down("the node counts a sample call differently from geth")
  })
}
