/**
 * What a validator has signed. A checkpoint is on the disk before its signature leaves, so no crash
 * and no fork makes the validator sign two blocks for one number.
 */
import { Context, Effect, Layer, Schema, type Scope } from "effect"
import { SqlClient, type SqlError } from "effect/sql"
import { keccak256 } from "viem/utils"
import type { CertificateDomain, Checkpoint } from "../../domain/Checkpoint.ts"
import type { ValidatorKey } from "../../domain/QuorumCertificate.ts"
import { layerSqlite, type SqliteOpenError } from "../../platform/sql/Sqlite.ts"
import { migrateRecord } from "./ValidatorTables.ts"

export class SignedAnother extends Schema.TaggedError<SignedAnother>()("SignedAnother", {
  number: Schema.Int,
  block: Schema.String,
  noun: Schema.Literals(["block", "batch"])
}) {
  override get message(): string {
    return `this validator has signed another ${this.noun} ${this.number} (${this.block}), ` +
      "and signs only one for each number"
  }
}

/** A key signs one block for each number of a rollup. With `generation`, each revert frees the numbers. */
export interface Signatory extends Pick<CertificateDomain, "chainId" | "registry"> {
  readonly publicKey: ValidatorKey
  readonly generation?: number
}

export interface SigningRecord {
  readonly note: (by: Signatory, checkpoint: Checkpoint) => Effect.Effect<void, SignedAnother | SqlError.SqlError>
  /** The highest number that was signed, or 0. */
  readonly highest: (by: Signatory) => Effect.Effect<number, SqlError.SqlError>
}

export const nameOf = ({ chainId, generation, publicKey, registry }: Signatory): string =>
  `${keccak256(publicKey).slice(0, 18)}/${chainId}/${registry}/${generation ?? "final"}`

/** The parent is left out: the same block gets another one after a revert, or when a poster skips checkpoints. */
export const blockOf = ({ blockHash, stateRoot, totalProverFees, totalProverGas }: Checkpoint): string =>
  `hash ${blockHash}, state ${stateRoot}, fees ${totalProverFees}, gas ${totalProverGas}`

const expectSame = (block: string, checkpoint: Checkpoint): Effect.Effect<void, SignedAnother> =>
  block === blockOf(checkpoint)
    ? Effect.void
    : Effect.fail(new SignedAnother({ number: checkpoint.number, block, noun: "block" }))

export const layerRecordFile = (file: string): Layer.Layer<SqlClient.SqlClient, SqliteOpenError> => {
  return layerSqlite(file, { synchronous: "EXTRA" })
}

/** Several keys and processes can share a file. */
export const openSigningRecord = Effect.fnUntraced(function*(
  file: string
): Effect.fn.Return<SigningRecord, SqliteOpenError | SqlError.SqlError, Scope.Scope> {
  const sql = Context.get(yield* Layer.build(layerRecordFile(file)), SqlClient.SqlClient)
  yield* migrateRecord(sql)
  return {
    note: Effect.fnUntraced(function*(by, checkpoint) {
      const signatory = nameOf(by)
      const { number } = checkpoint
      yield* sql`INSERT OR IGNORE INTO signed ${sql.insert({ signatory, number, block: blockOf(checkpoint) })}`
      const [first] = yield* sql<
        { block: string }
      >`SELECT block FROM signed WHERE signatory = ${signatory} AND number = ${number}`
      yield* expectSame(first!.block, checkpoint)
    }),
    highest: (by) => {
      const rows = sql<{ number: number | null }>`SELECT max(number) AS number FROM signed WHERE signatory = ${
        nameOf(by)
      }`
      return Effect.map(rows, ([row]) => row?.number ?? 0)
    }
  }
})
