/**
 * A CometBFT chain as the source. Each committed block is final, but the application's hash after
 * a block is only in the next header. So a block counts once the next one is committed.
 */
import { Effect, Schema } from "effect"
import { keccak256, sha256 } from "viem/utils"
import { cappedGas, sumOf } from "../../domain/Amount.ts"
import type { Bytes32 } from "../../domain/Hash.ts"
import type { SourceBlock, SourceRules } from "../../domain/source/SourceChain.ts"
import type { Call } from "./JsonRpc.ts"
import { behind, pruned, restarted, type Source, type SourceFault } from "./Source.ts"

type Reading<A> = Effect.fn.Return<A, SourceFault>

const Hash = Schema.String.check(Schema.isPattern(/^[0-9a-f]*$/i, { expected: "hexadecimal digits" }))
const Time = Schema.String.check(Schema.makeFilter((text: string) => !Number.isNaN(Date.parse(text)) || "a time"))
const Whole = Schema.Union([Schema.BigIntFromString, Schema.Int])

const Status = Schema.Struct({
  sync_info: Schema.Struct({ latest_block_height: Whole, earliest_block_height: Schema.optionalKey(Whole) })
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

/** The next header commits to each `gas_used`, so all nodes agree on it. Some leave out fields that are empty. */
const TransactionResult = Schema.NullOr(Schema.Struct({ gas_used: Schema.optionalKey(Whole) }))
const Results = Schema.Struct({ txs_results: Schema.optionalKey(Schema.NullOr(Schema.Array(TransactionResult))) })

/** An application chooses the length of its hash. */
const wordOf = (hash: string): Bytes32 => {
  return hash.length > 64 ? keccak256(Buffer.from(hash, "hex")) : `0x${hash.toLowerCase().padStart(64, "0")}`
}

const noTransactions = sha256("0x")

/** Releases before 0.37 have no `header`. */
const headerAt = Effect.fnUntraced(function*(call: Call, height: number): Reading<CometHeader> {
  const params = { height: String(height) }
  const { header } = yield* Effect.catchIf(
    call(HeaderAnswer, "header", params),
    ({ reason }) => /method not found/i.test(reason),
    () => Effect.map(call(CommitAnswer, "commit", params), ({ signed_header }) => signed_header)
  )
  return header ?? (yield* pruned(`the node lacks block ${height}`))
})

/** A node that has pruned its blocks still names the parent of its earliest one. */
const explainMissing = Effect.fnUntraced(function*(call: Call, height: number, fault: SourceFault): Reading<never> {
  const earliest = Number((yield* call(Status, "status", {})).sync_info.earliest_block_height ?? 0)
  const isRestart = height > 0 && earliest > height && (yield* headerAt(call, earliest)).last_block_id.hash === ""
  return yield* isRestart ? restarted(earliest) : fault
})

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
    finalHeight: Effect.gen(function*() {
      const newest = Number((yield* call(Status, "status", {})).sync_info.latest_block_height)
      return newest < 2 ? yield* behind("the node has fewer than two blocks") : newest - 1
    }),
    header,
    block: Effect.fnUntraced(function*(height): Reading<SourceBlock> {
      const { own, ...block } = yield* header(height)
      return { ...block, gas: yield* gasOf(height, own) }
    })
  }
}
