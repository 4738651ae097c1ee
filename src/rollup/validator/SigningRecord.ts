/**
 * What a validator has signed. A checkpoint is on the disk before its signature leaves, so no crash
 * and no fork makes the validator sign two blocks for one number.
 */
import { Context, Effect, Layer, Schema, type Scope } from "effect"
import { SqlClient, type SqlError } from "effect/sql"
import { randomBytes } from "node:crypto"
import { keccak256 } from "viem/utils"
import type { CertificateDomain, Checkpoint } from "../../domain/Checkpoint.ts"
import type { ValidatorKey } from "../../domain/QuorumCertificate.ts"
import { isRestoredCopy, removeCopyMark } from "../../platform/sql/backup/CopyMark.ts"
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

/** The record is a restored copy, and its operator has not yet confirmed that. */
export class RecordRestored extends Schema.TaggedError<RecordRestored>()("RecordRestored", {
  file: Schema.String,
  code: Schema.String
}) {
  override get message(): string {
    return `${this.file} is a restored copy, which lacks any later signature. Check that your chain still has every ` +
      `block that this key has signed, and run \`lignum validator certify\` once with \`--confirm-record ${this.code}\``
  }
}

/** A key signs one block for each number of a rollup. With `generation`, each revert frees the numbers. */
export interface Signatory extends Pick<CertificateDomain, "chainId" | "registry"> {
  readonly publicKey: ValidatorKey
  readonly generation?: number
}

export interface SigningRecord {
  /** Records a checkpoint before it is signed. Fails if this key has signed another block with its number. */
  readonly note: (
    by: Signatory,
    checkpoint: Checkpoint
  ) => Effect.Effect<void, RecordRestored | SignedAnother | SqlError.SqlError>
  /** The highest number that was signed, or 0. */
  readonly highest: (by: Signatory) => Effect.Effect<number, SqlError.SqlError>
}

/** Returns the key under which a signatory's rows are stored. */
export const nameOf = ({ chainId, generation, publicKey, registry }: Signatory): string =>
  `${keccak256(publicKey).slice(0, 18)}/${chainId}/${registry}/${generation ?? "final"}`

/**
 * Returns the text that identifies a checkpoint's block in the record. It leaves out the parent, which changes after a
 * revert or when a poster skips checkpoints.
 */
export const blockOf = ({ blockHash, stateRoot, totalProverFees, totalProverGas }: Checkpoint): string =>
  `hash ${blockHash}, state ${stateRoot}, fees ${totalProverFees}, gas ${totalProverGas}`

/** Fails with `SignedAnother` unless the recorded block is the checkpoint's block. */
const expectSame = (block: string, checkpoint: Checkpoint): Effect.Effect<void, SignedAnother> =>
  block === blockOf(checkpoint)
    ? Effect.void
    : Effect.fail(new SignedAnother({ number: checkpoint.number, block, noun: "block" }))

/** Opens the signing record's SQLite file with `synchronous = EXTRA`, so that a power loss undoes no commit. */
export const layerRecordFile = (file: string): Layer.Layer<SqlClient.SqlClient, SqliteOpenError> => {
  return layerSqlite(file, { synchronous: "EXTRA" })
}

/** The signatory under which the table `audited` has the code of a restore, which concerns all keys in the file. */
const allSignatories = "*"

/**
 * Opens and migrates a signing record. Several keys and processes can share one file.
 *
 * A restored copy from `lignum backup` accepts no signature until it is confirmed. Each restore gets a random code, so
 * a confirmation that stays in a script fits no later restore.
 *
 * @param confirmation the code from {@link RecordRestored}
 */
export const openSigningRecord = Effect.fnUntraced(function*(
  file: string,
  confirmation?: string
): Effect.fn.Return<SigningRecord, SqliteOpenError | SqlError.SqlError, Scope.Scope> {
  const sql = Context.get(yield* Layer.build(layerRecordFile(file)), SqlClient.SqlClient)
  yield* migrateRecord(sql)
  if (yield* isRestoredCopy(sql)) {
    const code = randomBytes(6).toHex()
    yield* sql`INSERT OR REPLACE INTO audited ${sql.insert({ signatory: allSignatories, code })}`
    yield* removeCopyMark(sql)
  }
  if (confirmation !== undefined) {
    yield* sql`DELETE FROM audited WHERE signatory = ${allSignatories} AND code = ${confirmation}`
  }
  return {
    note: Effect.fnUntraced(function*(by, checkpoint) {
      const [restore] = yield* sql<{ code: string }>`SELECT code FROM audited WHERE signatory = ${allSignatories}`
      if (restore !== undefined) return yield* new RecordRestored({ file, code: restore.code })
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
