/**
 * Keeps a validator from signing two batches with one number, unless L1 has finalized a revert in between.
 *
 * Each row of the signing record has the number of reverts that L1 had when it was signed: its
 * generation. The row binds until a later generation is final.
 *
 * A record that is new, or comes from a backup, does not show that nothing else was signed. So if L1
 * or the store of batches knows a signature that the record lacks, nothing is signed until the operator
 * confirms a code. A copy from `lignum backup` always needs that confirmation. The code is random, so a
 * confirmation that stays in a unit file fits no later loss.
 */
import { Clock, Effect, Random, Result } from "effect"
import type { SqlClient } from "effect/sql"
import { keccak256, stringToHex } from "viem/utils"
import { CertificateCheck, type Rollup } from "../../chains/l1/RollupView.ts"
import { type Checkpoint, nextCheckpoint } from "../../domain/Checkpoint.ts"
import type { ValidatorSet, verifyCertificate } from "../../domain/QuorumCertificate.ts"
import type { Batch } from "../../domain/source/Batch.ts"
import { mostTaken } from "../../domain/source/OfferedCheckpoints.ts"
import { isRestoredCopy, removeCopyMark } from "../../platform/sql/backup/CopyMark.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { headOf } from "../../chains/l1/view/Head.ts"
import { type BatchStore, type Certified, type StoreFault } from "./BatchStore.ts"
import { blockOf, nameOf, type Signatory, SignedAnother } from "./SigningRecord.ts"
import { type Gap, judgeRecord, type SigningTrace } from "./SigningTrace.ts"
import { migrateRecord } from "./ValidatorTables.ts"

type Step<A, R = never> = Effect.fn.Return<A, StoreFault, R>

export interface ProtectionParts {
  /** The database of the signing record. */
  readonly sql: SqlClient.SqlClient
  readonly signatory: Signatory
  readonly store: BatchStore
}

interface Parts extends ProtectionParts {
  readonly alarms: Alarms["Service"]
  readonly verify: typeof verifyCertificate
}

/**
 * The maximum number of certificates that one audit verifies. Each takes tens of milliseconds, and a newcomer's seat
 * may be in thousands.
 */
const maxVerifiedCertificates = 16

/**
 * Whether the view has not read the earlier certificates, because it started from the contracts' state or from its own
 * file.
 */
const lacksHistory = ({ behind, snapshotAt }: Rollup, certified: ReadonlyArray<Certified>): boolean =>
  snapshotAt !== undefined || (behind.number > 0 && !certified.some(({ checkpoint }) => checkpoint.id === behind.id))

export class SlashingProtection {
  readonly #parts: Parts
  readonly #name: string
  /** The validator sets with this key, by their epochs. */
  readonly #sets = new Map<bigint, ValidatorSet>()
  /** The checkpoints of the last audit. */
  #audited: ReadonlySet<string> = new Set()
  #gap: Gap | undefined

  private constructor(parts: Parts) {
    this.#parts = parts
    this.#name = nameOf(parts.signatory)
  }

  /**
   * Opens the signing record, and compares it with its trace in `batches.db`.
   *
   * @param confirmation the code with which the operator accepts a gap in the record
   */
  static readonly open = Effect.fnUntraced(function*(
    parts: ProtectionParts,
    confirmation: string | undefined
  ): Step<SlashingProtection, Alarms> {
    const { sql, store } = parts
    const self = new SlashingProtection({ ...parts, alarms: yield* Alarms, verify: yield* CertificateCheck })
    const name = self.#name
    yield* migrateRecord(sql)
    if (confirmation !== undefined) yield* self.#confirm(confirmation)
    const last = yield* store.lastSigned(name)
    const lacking = last === undefined || (yield* self.#has(last)) ? undefined : last
    const record = yield* self.#readRecord()
    const finding = judgeRecord({ trace: yield* store.traceOf(name), record, lacking })
    if (finding._tag === "KnownGap") yield* self.#keepGap(finding.gap)
    else if (finding._tag === "NewGap") yield* self.#openGap(finding.reason, { isTraced: true })
    else yield* store.putTrace(name, record)
    // A signature made after the copy may have reached neither L1 nor this store of batches.
    if (yield* isRestoredCopy(sql)) {
      yield* self.#openGap("the file is a restored copy, which lacks any later signature")
      yield* removeCopyMark(sql)
    }
    return self
  })

  /** Whether the signing record has no open gap, so that the validator may sign. */
  get isComplete(): boolean {
    return this.#gap === undefined
  }

  /**
   * Compares the record with certificates on L1. If L1 has a signature of this key that the record lacks, it opens a
   * gap, and adds the missing checkpoints. A new record may open a gap too, if the view has not read the earlier
   * certificates. Raises `SigningRecordIncomplete` while a gap is open.
   */
  readonly audit = Effect.fnUntraced(function*(
    this: SlashingProtection,
    rollup: Rollup,
    certified: ReadonlyArray<Certified>,
    sets: ReadonlyArray<ValidatorSet>
  ): Step<void> {
    const { alarms, signatory, sql, verify } = this.#parts
    const { generation, tip } = rollup
    const own = sql`signatory = ${this.#name}`
    for (const set of sets) if (set.publicKeys.includes(signatory.publicKey)) this.#sets.set(set.epoch, set)
    // Earlier releases stored no generation.
    yield* sql`UPDATE signed SET generation = ${generation}
      WHERE ${own} AND number > ${tip.number} AND generation ISNULL`
    const [highest] = yield* sql<{ number: number }>`
      SELECT number FROM signed WHERE ${own} ORDER BY number DESC LIMIT 1`
    const isNew = highest === undefined && (yield* sql`SELECT 1 FROM audited WHERE ${own}`).length === 0

    const floor = Math.min(tip.number, highest?.number ?? 0)
    const fresh = certified.filter(({ checkpoint: { id, number } }) => number > floor && !this.#audited.has(id))
    const suspects = fresh.filter((each) => this.#setsWithBit(each).length > 0)
    const lacking = yield* Effect.filter(
      suspects,
      (each) => Effect.map(this.#has(each.checkpoint.number), (has) => !has)
    )
    // A bit identifies a seat, which another key may have had before a hand-over.
    const ownSignature = lacking.slice(-maxVerifiedCertificates).findLast((each) =>
      this.#setsWithBit(each).some((set) => {
        return Result.isSuccess(verify(set, { ...signatory, epoch: set.epoch }, each.checkpoint, each.certificate))
      })
    )
    if (ownSignature !== undefined) {
      yield* this.#openGap(`L1 has this key's signature of batch ${ownSignature.checkpoint.number}`)
      yield* sql.withTransaction(Effect.forEach(lacking, ({ checkpoint }) => this.#write(checkpoint, generation, 0)))
    } else if (isNew && lacksHistory(rollup, certified) && this.#sets.size > 0 && headOf(rollup).number > 0) {
      yield* this.#openGap("the file is new, although this key is in the validator set of a rollup with checkpoints")
    } else if (isNew) {
      yield* sql`INSERT OR IGNORE INTO audited (signatory) VALUES (${this.#name})`
    }
    this.#audited = new Set(certified.map(({ checkpoint }) => checkpoint.id))
    // Only now does the code cover L1's signatures, too. If it were confirmed earlier, they would open a second gap.
    if (this.#gap === undefined) return
    const { code, reason } = this.#gap
    yield* alarms.observe("the signing record", { _tag: "SigningRecordIncomplete", reason, code })
  })

  /**
   * Writes a checkpoint to the signing record, and fails if another batch with its number still binds. Its signature
   * may leave only if this succeeds.
   */
  readonly note = Effect.fnUntraced(function*(
    this: SlashingProtection,
    checkpoint: Checkpoint,
    generation: number,
    finalGeneration: number
  ): Effect.fn.Return<void, SignedAnother | StoreFault> {
    const { sql, store } = this.#parts
    const { number } = checkpoint
    const signatures = yield* sql.withTransaction(Effect.gen({ self: this }, function*() {
      yield* this.#write(checkpoint, generation, finalGeneration)
      const { block } = (yield* this.#rowOf(number))[0]!
      if (block !== blockOf(checkpoint)) return yield* new SignedAnother({ number, block, noun: "batch" })
      return yield* this.#countTo((yield* this.#readRecord()).signatures + 1)
    }))
    yield* store.noteSigned(this.#name, number, { signatures, ...this.#gap && { gap: this.#gap } })
  })

  /**
   * The numbers after a checkpoint for which this key is bound to another batch than the one that it has now. Only the
   * first `mostTaken` signed numbers are checked.
   */
  readonly takenAfter = Effect.fnUntraced(function*(
    this: SlashingProtection,
    head: Checkpoint,
    finalGeneration: number,
    batches: Pick<BatchStore, "at"> = this.#parts.store
  ): Step<ReadonlyArray<number>> {
    const { sql } = this.#parts
    const rows = yield* sql<{ number: number; block: string }>`
      SELECT number, block FROM signed
      WHERE signatory = ${this.#name} AND number > ${head.number} AND generation >= ${finalGeneration}
      ORDER BY number LIMIT ${mostTaken}`
    const signed = new Map(rows.map(({ block, number }) => [number, block]))
    const stored = (yield* batches.at(...signed.keys())).map(({ header, totals }) =>
      nextCheckpoint(head.id, header, totals)
    )
    return stored.filter((each) => blockOf(each) !== signed.get(each.number)).map(({ number }) => number)
  })

  /** The numbers after a checkpoint for which this key is bound to a batch, and at most `mostTaken` of them. */
  signedAfter(head: Checkpoint, finalGeneration: number): Effect.Effect<ReadonlyArray<number>, StoreFault> {
    const rows = this.#parts.sql<{ number: number }>`
      SELECT number FROM signed
      WHERE signatory = ${this.#name} AND number > ${head.number} AND generation >= ${finalGeneration}
      ORDER BY number LIMIT ${mostTaken}`
    return Effect.map(rows, (all) => all.map(({ number }) => number))
  }

  /** Whether this key has signed exactly this batch, and no finalized revert has released it since. */
  isBoundTo(head: Checkpoint, { header, totals }: Batch, finalGeneration: number): Effect.Effect<boolean, StoreFault> {
    const rows = this.#parts.sql`
      SELECT 1 FROM signed WHERE signatory = ${this.#name} AND number = ${header.number}
      AND block = ${blockOf(nextCheckpoint(head.id, header, totals))} AND generation >= ${finalGeneration}`
    return Effect.map(rows, (all) => all.length > 0)
  }

  /** Returns the validator sets in which this key's seat is among a certificate's signers. */
  #setsWithBit({ certificate: { signers } }: Certified): ReadonlyArray<ValidatorSet> {
    const seatIn = ({ publicKeys }: ValidatorSet): bigint => BigInt(publicKeys.indexOf(this.#parts.signatory.publicKey))
    return [...this.#sets.values()].filter((set) => (signers >> seatIn(set) & 1n) === 1n)
  }

  /** Returns the row with the block that this key has signed for a number, or an empty list. */
  #rowOf(number: number): Effect.Effect<ReadonlyArray<{ readonly block: string }>, StoreFault> {
    return this.#parts.sql`SELECT block FROM signed WHERE signatory = ${this.#name} AND number = ${number}`
  }

  /** Whether the signing record has a signature of this key for a batch number. */
  #has(number: number): Effect.Effect<boolean, StoreFault> {
    return Effect.map(this.#rowOf(number), (rows) => rows.length > 0)
  }

  /** Writes a signature's row. Does nothing if a row with another batch still binds. */
  #write(checkpoint: Checkpoint, generation: number, finalGeneration: number): Effect.Effect<unknown, StoreFault> {
    const { sql } = this.#parts
    const row = { signatory: this.#name, number: checkpoint.number, block: blockOf(checkpoint), generation }
    return sql`INSERT INTO signed ${sql.insert(row)}
      ON CONFLICT DO UPDATE SET block = excluded.block, generation = max(generation, excluded.generation)
      WHERE block = excluded.block OR generation < ${finalGeneration}`
  }

  /** Reads this key's signature count and its open gap, if any, from the signing record. */
  readonly #readRecord = Effect.fnUntraced(function*(this: SlashingProtection): Step<SigningTrace> {
    const { sql } = this.#parts
    const own = sql`signatory = ${this.#name}`
    const [counted] = yield* sql<{ signatures: number }>`SELECT signatures FROM counted WHERE ${own}`
    const [gap] = yield* sql<Gap>`SELECT reason, code FROM audited WHERE ${own} AND code NOTNULL`
    return { signatures: counted?.signatures ?? 0, ...gap && { gap } }
  })

  /** Stores this key's signature count in the signing record, and returns it. */
  #countTo(signatures: number): Effect.Effect<number, StoreFault> {
    return Effect.as(this.#parts.sql`INSERT OR REPLACE INTO counted VALUES (${this.#name}, ${signatures})`, signatures)
  }

  /**
   * Closes the signing record's gap if either file has the code that the operator has confirmed, and otherwise only
   * warns. The trace in `batches.db` is cleared only if it has that code itself. So an old code in a backup deletes no
   * newer evidence.
   */
  readonly #confirm = Effect.fnUntraced(function*(this: SlashingProtection, code: string): Step<void> {
    const { sql, store } = this.#parts
    const record = yield* this.#readRecord()
    const trace = yield* store.traceOf(this.#name)
    if (record.gap?.code !== code && trace.gap?.code !== code) {
      return yield* Effect.logWarning("--confirm-record has no effect, because no alarm has that code. Remove the flag")
    }
    yield* sql`INSERT OR REPLACE INTO audited (signatory) VALUES (${this.#name})`
    if (trace.gap?.code === code) {
      const signatures = yield* this.#countTo(Math.max(record.signatures, trace.signatures))
      yield* store.noteSigned(this.#name, undefined, { signatures })
    }
    yield* Effect.logInfo("accepts the signing record as it is. You can remove --confirm-record")
  })

  /**
   * Records that the signing record is incomplete, with a random code for the operator. Does nothing if a gap is open.
   */
  readonly #openGap = Effect.fnUntraced(function*(
    this: SlashingProtection,
    reason: string,
    kind?: Pick<Gap, "isTraced">
  ): Step<void> {
    if (this.#gap !== undefined) return
    const code = keccak256(stringToHex(`${yield* Random.next} ${yield* Clock.currentTimeMillis}`)).slice(2, 14)
    yield* this.#keepGap({ reason, code, ...kind })
  })

  /** Stores a gap in both files, because either of them may be replaced next. */
  readonly #keepGap = Effect.fnUntraced(function*(this: SlashingProtection, gap: Gap): Step<void> {
    const { sql, store } = this.#parts
    const { code, reason } = gap
    yield* store.putTrace(this.#name, { ...yield* store.traceOf(this.#name), gap })
    yield* sql`INSERT OR REPLACE INTO audited ${sql.insert({ signatory: this.#name, reason, code })}`
    this.#gap = gap
  })
}
