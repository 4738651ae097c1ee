/**
 * A CometBFT chain as the source. Each committed block is final, but the application's hash after
 * a block is only in the next header. So a block counts once the next one is committed.
 */
import { Effect, Schema } from "effect"
import { keccak256, sha256 } from "viem/utils"
import { cappedGas, sumOf } from "../../domain/Amount.ts"
import type { Bytes32 } from "../../domain/Hash.ts"
import type { SourceBlock, SourceRules } from "../../domain/source/SourceChain.ts"
import { retry } from "../../platform/telemetry/Retry.ts"
import { notFinal } from "./SourceFinality.ts"
import type { Call } from "./JsonRpc.ts"
import { behind, type NamedFinal, pruned, restarted, type Source, type SourceFault } from "./Source.ts"

type Reading<A> = Effect.fn.Return<A, SourceFault>

const Hash = Schema.String.check(Schema.isPattern(/^[0-9a-f]*$/i, { expected: "hexadecimal digits" }))
/** A string that parses as a date and time. */
const Time = Schema.String.check(Schema.makeFilter((text: string) => !Number.isNaN(Date.parse(text)) || "a time"))
const Whole = Schema.Union([Schema.BigIntFromString, Schema.Int])

const Status = Schema.Struct({
  sync_info: Schema.Struct({
    latest_block_height: Whole,
    latest_block_hash: Schema.optionalKey(Hash),
    earliest_block_height: Schema.optionalKey(Whole)
  })
})
const CometHeader = Schema.Struct({
  time: Time,
  last_block_id: Schema.Struct({ hash: Hash }),
  app_hash: Hash,
  data_hash: Schema.optionalKey(Hash)
})
type CometHeader = typeof CometHeader.Type
const HeaderAnswer = Schema.Struct({ header: Schema.NullOr(CometHeader) })
const CommitAnswer = Schema.Struct({ signed_header: HeaderAnswer })
const Commit = Schema.Struct({ block_id: Schema.Struct({ hash: Hash }) })
const SignedAnswer = Schema.Struct({ signed_header: Schema.Struct({ header: CometHeader, commit: Commit }) })

/** The next header commits to each `gas_used`, so all nodes agree on it. Some leave out fields that are empty. */
const TransactionResult = Schema.NullOr(Schema.Struct({ gas_used: Schema.optionalKey(Whole) }))
const Results = Schema.Struct({ txs_results: Schema.optionalKey(Schema.NullOr(Schema.Array(TransactionResult))) })

/**
 * Converts a hash of any length into 32 bytes: pads a short one, and hashes a long one. An application chooses that
 * length.
 */
const wordOf = (hash: string): Bytes32 => {
  return hash.length > 64 ? keccak256(Buffer.from(hash, "hex")) : `0x${hash.toLowerCase().padStart(64, "0")}`
}

const noTransactions = sha256("0x")

/** Fetches a header. Releases before 0.37 have no `header`, and are asked for `commit`. */
const headerAt = Effect.fnUntraced(function*(call: Call, height: number): Reading<CometHeader> {
  const params = { height: String(height) }
  const { header } = yield* Effect.catchIf(
    call(HeaderAnswer, "header", params),
    ({ reason }) => /method not found/i.test(reason),
    () => Effect.map(call(CommitAnswer, "commit", params), ({ signed_header }) => signed_header)
  )
  return header ?? (yield* pruned(`the node lacks block ${height}`))
})

/**
 * Fails for a missing block: with `SourceRestarted` if the node's earliest block has no parent, else with `fault`. A
 * node that has only pruned still has that parent's hash.
 */
const explainMissing = Effect.fnUntraced(function*(call: Call, height: number, fault: SourceFault): Reading<never> {
  const earliest = Number((yield* call(Status, "status", {})).sync_info.earliest_block_height ?? 0)
  const isRestart = height > 0 && earliest > height && (yield* headerAt(call, earliest)).last_block_id.hash === ""
  return yield* isRestart ? restarted(earliest) : fault
})

/** Fetches the height and hash of the node's newest block. Fails if it has fewer than two blocks. */
const newestOf = Effect.fnUntraced(function*(call: Call): Reading<{ height: number; hash: string | undefined }> {
  const { latest_block_hash: hash, latest_block_height } = (yield* call(Status, "status", {})).sync_info
  const height = Number(latest_block_height)
  return height < 2 ? yield* behind("the node has fewer than two blocks") : { hash, height }
})

/**
 * Returns the final block, which is the parent of the newest one in `status`. Returns undefined if `status` has no
 * hash. A header lacks its own hash, so this reads the newest header with its commit.
 */
const finalOf = Effect.fnUntraced(function*(call: Call): Reading<NamedFinal | undefined> {
  const newest = yield* newestOf(call)
  if (!newest.hash) return undefined
  const { signed_header: { commit, header } } = yield* call(SignedAnswer, "commit", { height: String(newest.height) })
    .pipe(
      // A backend that is a moment late would never have the block of a new `status`.
      retry({
        what: "read the newest commit",
        while: ({ reason }) => /must be less than/.test(reason),
        pause: 500,
        times: 6
      })
    )
  if (wordOf(commit.block_id.hash) !== wordOf(newest.hash)) return yield* notFinal(newest.height)
  const height = newest.height - 1
  return { height, anchor: { height, hash: wordOf(header.last_block_id.hash) } }
})

/**
 * Makes a source that reads a CometBFT node. A block's gas is its transactions' gas, plus `transactionGas` for each.
 */
export const cometBftSource = (call: Call, { transactionGas = 0 }: SourceRules): Source => {
  const gasOf = Effect.fnUntraced(function*(height: number, { data_hash = "" }: CometHeader): Reading<bigint> {
    if (wordOf(data_hash) === noTransactions) return 0n
    const results = (yield* call(Results, "block_results", { height: String(height) })).txs_results ?? []
    const used = results.map((result) => BigInt(result?.gas_used ?? 0))
    return cappedGas(sumOf(used.map((gas) => BigInt(transactionGas) + (gas > 0n ? gas : 0n))))
  })

  const header = Effect.fnUntraced(function*(height: number) {
    const own = yield* Effect.catchIf(
      headerAt(call, height),
      ({ code }) => code === "SourcePruned",
      (fault) => explainMissing(call, height, fault)
    )
    const next = yield* headerAt(call, height + 1)
    return {
      own,
      height,
      hash: wordOf(next.last_block_id.hash),
      parentHash: wordOf(own.last_block_id.hash),
      stateRoot: wordOf(next.app_hash),
      timestamp: BigInt(Math.max(Math.floor(Date.parse(own.time) / 1_000), 0))
    }
  })

  return {
    finalHeight: Effect.map(newestOf(call), ({ height }) => height - 1),
    final: finalOf(call),
    header,
    block: Effect.fnUntraced(function*(height): Reading<SourceBlock> {
      const { own, ...block } = yield* header(height)
      return { ...block, gas: yield* gasOf(height, own) }
    })
  }
}
