/**
 * A CometBFT chain as the source. Each committed block is final, but the application's hash after
 * a block is only in the next header. So a block counts once the next one is committed.
 */
import { Effect, Schema } from "effect"
import { cappedGas, sumOf } from "../../domain/Amount.ts"
import type { Bytes32 } from "../../domain/Hash.ts"
import type { SourceRules } from "../../domain/source/SourceChain.ts"
import type { Call } from "./JsonRpc.ts"
import { behind, pruned, type Source, type SourceFault } from "./Source.ts"

const Hash = Schema.String.check(Schema.isPattern(/^[0-9a-f]{0,64}$/i, { expected: "a hash of at most 32 bytes" }))
const Time = Schema.String.check(Schema.makeFilter((text: string) => Date.parse(text) >= 0 || "a time since 1970"))

const Status = Schema.Struct({ sync_info: Schema.Struct({ latest_block_height: Schema.BigIntFromString }) })
const CometHeader = Schema.Struct({ time: Time, last_block_id: Schema.Struct({ hash: Hash }), app_hash: Hash })
const HeaderAnswer = Schema.Struct({ header: Schema.NullOr(CometHeader) })

/** The next header commits to each `gas_used`, so all nodes agree on it. */
const Results = Schema.Struct({
  txs_results: Schema.NullOr(Schema.Array(Schema.Struct({ gas_used: Schema.BigIntFromString })))
})

const wordOf = (hash: string): Bytes32 => `0x${hash.toLowerCase().padStart(64, "0")}`

const headerAt = (call: Call, height: number): Effect.Effect<typeof CometHeader.Type, SourceFault> =>
  Effect.flatMap(
    call(HeaderAnswer, "header", { height: String(height) }),
    ({ header }) => header === null ? pruned(`the node lacks block ${height}`) : Effect.succeed(header)
  )

export const cometBftSource = (call: Call, { transactionGas = 0 }: SourceRules): Source => ({
  finalHeight: Effect.gen(function*() {
    const newest = Number((yield* call(Status, "status", {})).sync_info.latest_block_height)
    return newest < 2 ? yield* behind("the node has fewer than two blocks") : newest - 1
  }),

  block: Effect.fnUntraced(function*(height) {
    const header = yield* headerAt(call, height)
    const next = yield* headerAt(call, height + 1)
    const results = (yield* call(Results, "block_results", { height: String(height) })).txs_results ?? []
    return {
      height,
      hash: wordOf(next.last_block_id.hash),
      parentHash: wordOf(header.last_block_id.hash),
      stateRoot: wordOf(next.app_hash),
      gas: cappedGas(sumOf(results.map(({ gas_used }) => BigInt(transactionGas) + (gas_used > 0n ? gas_used : 0n)))),
      timestamp: BigInt(Math.floor(Date.parse(header.time) / 1_000))
    }
  })
})
