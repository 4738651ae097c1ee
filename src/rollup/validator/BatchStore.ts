/**
 * A validator's database: its batches, the checkpoints that L1 has registered, and how the two compare.
 *
 * The batches are one chain, but a restart may follow batches that this validator never had. Those before such a gap
 * stay, in case the restart is withdrawn, and are not served.
 */
import { Effect, Schema, Semaphore, SubscriptionRef } from "effect"
import { SqlClient, type SqlError } from "effect/sql"
import type { BlockRef } from "../../domain/Block.ts"
import { CertifiedCheckpoint, type Checkpoint } from "../../domain/Checkpoint.ts"
import { Batch } from "../../domain/source/Batch.ts"
import type { SyncStatus } from "../../domain/source/SyncStatus.ts"
import { TermChanges } from "../../domain/source/Terms.ts"
import { changedTerms } from "../deploy/SourceTerms.ts"
import type { Reached } from "../ledger/ChainStream.ts"
import { damaged, type LedgerDamaged, LedgerMismatch } from "../ledger/LedgerTables.ts"
import { StoredWitness } from "../ledger/WitnessFolder.ts"
import { noTrace, SigningTrace } from "./SigningTrace.ts"
import { isCut, isRestart, migrateBatches, numberInJson } from "./ValidatorTables.ts"

export type StoreFault = SqlError.SqlError | LedgerDamaged
type Stored<A> = Effect.Effect<A, StoreFault>
export type Certified = Pick<CertifiedCheckpoint, "certificate" | "checkpoint">
type Rows = Effect.Effect<ReadonlyArray<{ readonly json: string }>, SqlError.SqlError>

/** Returns the encoder of a JSON column, and a reader that decodes its rows or fails with `LedgerDamaged`. */
const column = <A, I>(schema: Schema.Codec<A, I>) => {
  const codec = Schema.fromJsonString(schema)
  const decode = Schema.decodeEffect(Schema.Array(codec))
  return {
    encode: Schema.encodeSync(codec),
    read: (rows: Rows): Stored<ReadonlyArray<A>> => {
      return Effect.flatMap(rows, (all) => Effect.mapError(decode(all.map(({ json }) => json)), damaged))
    }
  }
}
const batches = column(Batch)
const checkpoints = column(CertifiedCheckpoint)
const files = column(StoredWitness)
const terms = column(Schema.Record(Schema.String, Schema.String))
const termChanges = column(TermChanges)
const traces = column(SigningTrace)

const pageSize = 64

/** Tells the readers of a stream that its chain continues after `kept`, and now reaches `number`. */
const advance = (ref: SubscriptionRef.SubscriptionRef<Reached>, kept: number, number: number): Effect.Effect<void> =>
  SubscriptionRef.update(ref, (before) => ({
    number,
    kept: kept < before.number ? [...before.kept, kept] : before.kept
  }))

export class BatchStore {
  /** How far the batches and the live checkpoints are. */
  readonly made = Effect.runSync(SubscriptionRef.make<Reached>({ number: 0, kept: [] }))
  readonly registered = Effect.runSync(SubscriptionRef.make<Reached>({ number: 0, kept: [] }))
  /** How the stored batches compare with L1's checkpoints. Each change replaces the object. */
  syncStatus: SyncStatus
  /** The changes of terms that the batches were computed with. */
  changes: TermChanges = []
  readonly #sql: SqlClient.SqlClient
  readonly genesis: Batch
  readonly #writer = Semaphore.makeUnsafe(1)

  private constructor(sql: SqlClient.SqlClient, genesis: Batch) {
    this.#sql = sql
    this.genesis = genesis
    this.syncStatus = { oldest: 0, newest: genesis, confirmed: genesis, contradicted: undefined, restarted: undefined }
  }

  /**
   * Opens and migrates the store, and writes the genesis batch into a new one.
   *
   * @param given the deployment's values on which the headers depend. A database with other values is refused.
   */
  static readonly open = Effect.fnUntraced(function*(
    genesis: Batch,
    given: Record<string, string>
  ): Effect.fn.Return<BatchStore, StoreFault | LedgerMismatch, SqlClient.SqlClient> {
    const sql = yield* SqlClient.SqlClient
    const store = new BatchStore(sql, genesis)
    yield* migrateBatches(sql)
    const [known] = yield* terms.read(sql`SELECT json FROM terms`)
    const differences = changedTerms(known ?? given, given)
    if (differences.length > 0) return yield* new LedgerMismatch({ differences })
    if (known === undefined)
      yield* Effect.andThen(store.put([genesis]), sql`INSERT INTO terms VALUES (${terms.encode(given)})`)
    store.changes = (yield* termChanges.read(sql`SELECT json FROM term_changes`))[0] ?? []
    yield* store.#change(Effect.void)
    yield* advance(store.made, 0, store.syncStatus.newest.header.number)
    const [head] = yield* sql<{ number: number }>`SELECT number FROM checkpoint WHERE live ORDER BY number DESC LIMIT 1`
    yield* advance(store.registered, 0, head?.number ?? 0)
    return store
  })

  /** Returns the stored batches with these numbers, in order. Missing ones are left out. */
  at(...numbers: ReadonlyArray<number>): Stored<ReadonlyArray<Batch>> {
    return batches.read(this.#sql`SELECT json FROM batch WHERE ${this.#sql.in("number", numbers)} ORDER BY number`)
  }

  /** Returns one page of batches, starting at `number`, or at the oldest served batch if that is later. */
  batchesFrom(number: number): Stored<ReadonlyArray<Batch>> {
    const first = Math.max(number, this.syncStatus.oldest)
    return batches.read(this.#sql`SELECT json FROM batch WHERE number >= ${first} ORDER BY number LIMIT ${pageSize}`)
  }

  /** Whether the ledger has a batch, or restarts right after it. */
  continues({ hash, number }: BlockRef): Stored<boolean> {
    const isFound = ({ header }: Batch) => (header.number === number ? header.hash : header.parentHash) === hash
    return Effect.map(this.at(number, number + 1), (found) => found.some(isFound))
  }

  /**
   * Stores consecutive batches in the place of all from their first number on. If they neither continue the stored
   * batches nor begin with a restart, it deletes all older ones. A restart that continues no stored batch, or a
   * contradicted one, also replaces the unconfirmed batches before it.
   */
  readonly put = Effect.fnUntraced(function*(
    this: BatchStore,
    chain: readonly [Batch, ...ReadonlyArray<Batch>]
  ): Effect.fn.Return<void, StoreFault> {
    const sql = this.#sql
    const first = chain[0].header.number
    const kept = yield* this.#keptBefore(chain[0])
    const insert = (batch: Batch): Stored<unknown> => {
      const { hash, number } = batch.header
      return sql`INSERT INTO batch ${sql.insert({ number, hash, json: batches.encode(batch) })}`
    }
    const dropOlder = kept === undefined ? sql`DELETE FROM batch` : Effect.void
    yield* this.#change(Effect.all([this.#setAside(kept ?? first - 1), dropOlder, Effect.forEach(chain, insert)]))
    yield* advance(this.made, Math.max(kept ?? first - 1, 0), first + chain.length - 1)
  })

  /**
   * Returns the number of the last stored batch that stays when this one is stored, or undefined if none stays. Only a
   * restart may follow a gap.
   */
  readonly #keptBefore = Effect.fnUntraced(function*(
    this: BatchStore,
    { from, header: { number, parentHash } }: Batch
  ): Effect.fn.Return<number | undefined, StoreFault> {
    const { confirmed, contradicted = Infinity } = this.syncStatus
    const [parent] = yield* this.at(number - 1)
    const isLinked = parent?.header.hash === parentHash
    if (from === undefined) return isLinked ? number - 1 : undefined
    return isLinked && contradicted >= number ? number - 1 : Math.min(confirmed.header.number, number - 2)
  })

  /** Moves the batches after `kept` into the table of replaced ones. */
  #setAside(kept: number): Stored<unknown> {
    const sql = this.#sql
    const copy = sql`INSERT OR IGNORE INTO replaced SELECT hash, json FROM batch WHERE number > ${kept}`
    return Effect.andThen(copy, sql`DELETE FROM batch WHERE number > ${kept}`)
  }

  /**
   * Moves the batches after `kept` into the table of replaced ones, and tells the readers.
   *
   * @param also a further write for the same transaction
   */
  readonly dropAfter = Effect.fnUntraced(function*(
    this: BatchStore,
    kept: number,
    also: Stored<unknown> = Effect.void
  ): Effect.fn.Return<void, StoreFault> {
    // A validator that began with a copy may have no earlier batch.
    const [older] = yield* this.#sql`SELECT 1 FROM batch WHERE number <= ${kept} LIMIT 1`
    const row = { number: 0, hash: this.genesis.header.hash, json: batches.encode(this.genesis) }
    const refill = older === undefined ? this.#sql`INSERT INTO batch ${this.#sql.insert(row)}` : Effect.void
    yield* this.#change(Effect.all([also, this.#setAside(kept), refill]))
    const { number } = this.syncStatus.newest.header
    yield* advance(this.made, number, number)
  })

  /** Stores a longer list of changes, and drops the batches after `kept` in the same transaction. */
  changeTerms(changes: TermChanges, kept: number): Stored<void> {
    const write = this.#sql`INSERT OR REPLACE INTO term_changes VALUES (0, ${termChanges.encode(changes)})`
    return Effect.map(this.dropAfter(kept, write), () => void (this.changes = changes))
  }

  /** Restores replaced batches for which L1 has registered a checkpoint after all. Returns whether there were any. */
  readonly restoreRegistered = Effect.fnUntraced(function*(this: BatchStore): Effect.fn.Return<boolean, StoreFault> {
    const [last] = yield* this.#sql<{ hash: string }>`
      SELECT r.hash FROM checkpoint c CROSS JOIN replaced r ON r.hash = c.hash
      WHERE c.live AND c.number > ${this.syncStatus.confirmed.header.number} ORDER BY c.number DESC LIMIT 1`
    return last !== undefined && (yield* this.restore(last.hash))
  })

  /**
   * Restores a replaced batch and its replaced ancestors. Returns false unless they lead back to a stored batch or to a
   * restart.
   */
  readonly restore = Effect.fnUntraced(
    function*(this: BatchStore, hash: string): Effect.fn.Return<boolean, StoreFault> {
      const sql = this.#sql
      const chain: Array<Batch> = []
      let [batch] = yield* batches.read(sql`SELECT json FROM replaced WHERE hash = ${hash}`)
      while (batch !== undefined) {
        const { number, parentHash } = batch.header
        const [parent] = yield* this.at(number - 1)
        const canBegin = parent?.header.hash === parentHash || batch.from !== undefined
        if (canBegin) return yield* Effect.as(this.put([batch, ...chain.toReversed()]), true)
        chain.push(batch)
        batch = (yield* batches.read(sql`SELECT json FROM replaced WHERE hash = ${parentHash}`))[0]
      }
      return false
    }
  )

  /** Returns the number of the first stored early-sealed batch (cut) after `after`. */
  cutAfter(after: number): Stored<number | undefined> {
    const sql = this.#sql
    const rows = sql<{ number: number }>`
      SELECT number FROM batch WHERE ${sql.literal(isCut)} AND number > ${after} ORDER BY number LIMIT 1`
    return Effect.map(rows, ([row]) => row?.number)
  }

  /** Stores a proposed cut outside the ledger, so that a validator still knows after a restart what it has signed. */
  keepAside(cut: Batch): Stored<unknown> {
    return this.#sql`INSERT OR IGNORE INTO replaced VALUES (${cut.header.hash}, ${batches.encode(cut)})`
  }

  /** Returns the cuts outside the ledger with a number above `after`, newest first. */
  cutsAsideAfter(after: number): Stored<ReadonlyArray<Batch>> {
    const sql = this.#sql
    const number = sql.literal(numberInJson)
    return batches.read(sql`
      SELECT json FROM replaced WHERE ${sql.literal(isCut)} AND ${number} > ${after} ORDER BY ${number} DESC`)
  }

  /** Returns the size and hash of a batch's witness file, or undefined if it has none. */
  fileOf(number: number): Stored<StoredWitness | undefined> {
    const rows: Rows = this.#sql`
      SELECT ifnull(file, gzip_file) AS json FROM batch WHERE number = ${number} AND ifnull(file, gzip_file) NOTNULL`
    return Effect.map(files.read(rows), ([file]) => file)
  }

  /** Records a batch's witness file. Does nothing if the batch was replaced meanwhile. */
  putFile({ header: { hash, number } }: Batch, file: StoredWitness): Stored<unknown> {
    const json = files.encode(file)
    return this.#sql`UPDATE batch SET file = NULL, gzip_file = ${json} WHERE number = ${number} AND hash = ${hash}`
  }

  /** Clears the record of a batch's witness file, so that the witness is made again. */
  forgetFile(number: number): Stored<unknown> {
    return this.#sql`UPDATE batch SET file = NULL, gzip_file = NULL WHERE number = ${number}`
  }

  /** Lists the numbers of the batches after `after` that have a witness file, in order. */
  withFileAfter(after: number): Stored<ReadonlyArray<number>> {
    return this.#numbersAfter(after, "NOTNULL")
  }

  /** Lists the numbers of the batches after `after` that lack a witness file, in order. */
  withoutFileAfter(after: number): Stored<ReadonlyArray<number>> {
    return this.#numbersAfter(after, "ISNULL")
  }

  /** Lists the numbers of the batches after `after` without (`ISNULL`) or with (`NOTNULL`) a witness file. */
  #numbersAfter(after: number, file: "ISNULL" | "NOTNULL"): Stored<ReadonlyArray<number>> {
    const sql = this.#sql
    const rows = sql<{ number: number }>`
      SELECT number FROM batch WHERE number > ${after} AND ifnull(file, gzip_file) ${sql.literal(file)} ORDER BY number`
    return Effect.map(rows, (all) => all.map(({ number }) => number))
  }

  /** Returns this database's copy of a key's signature count and open gap, or `noTrace` if it has none. */
  traceOf(signatory: string): Stored<SigningTrace> {
    const rows: Rows = this.#sql`SELECT json FROM signing_trace WHERE signatory = ${signatory}`
    return Effect.map(traces.read(rows), ([trace = noTrace]) => trace)
  }

  /** Stores a key's signature count and open gap, which later reveal a lost or outdated signing record. */
  putTrace(signatory: string, trace: SigningTrace): Stored<unknown> {
    return this.#sql`INSERT OR REPLACE INTO signing_trace VALUES (${signatory}, ${traces.encode(trace)})`
  }

  /**
   * Whether a mirror may have learnt `changes` from other validators. Versions up to 0.11.0 did not note that, so their
   * database counts as a mirror's unless a key has signed from it.
   */
  mayHaveLearntTerms(): Stored<boolean> {
    const rows = this.#sql<{ answer: number }>`SELECT coalesce(
      (SELECT may_be_learnt FROM terms_origin),
      NOT EXISTS (SELECT 1 FROM last_signed WHERE number NOTNULL)
    ) AS answer`
    return Effect.map(rows, ([row]) => row!.answer === 1)
  }

  /** Records whether the operator has accepted the stored terms, or a mirror has learnt them from validators. */
  noteTermsOrigin(origin: "accepted" | "learnt"): Stored<unknown> {
    return this.#sql`INSERT OR REPLACE INTO terms_origin VALUES (0, ${Number(origin === "learnt")})`
  }

  /** Returns the batch number of a key's last signature. */
  lastSigned(signatory: string): Stored<number | undefined> {
    const rows = this.#sql<{ number: number | null }>`SELECT number FROM last_signed WHERE signatory = ${signatory}`
    return Effect.map(rows, ([row]) => row?.number ?? undefined)
  }

  /** Stores a key's last signed batch number and its signing trace in one transaction. */
  noteSigned(signatory: string, number: number | undefined, trace: SigningTrace): Stored<unknown> {
    const last = this.#sql`INSERT OR REPLACE INTO last_signed VALUES (${signatory}, ${number ?? null})`
    return this.#sql.withTransaction(Effect.andThen(last, this.putTrace(signatory, trace)))
  }

  /** Returns the checkpoint with this number in L1's current chain of checkpoints. */
  liveAt(number: number): Stored<Checkpoint | undefined> {
    const rows: Rows = this.#sql`SELECT json FROM checkpoint WHERE live AND number = ${number}`
    return Effect.map(checkpoints.read(rows), ([live]) => live?.checkpoint)
  }

  /** Returns the first checkpoint after this number in L1's current chain of checkpoints. */
  liveAfter(number: number): Stored<Checkpoint | undefined> {
    const rows: Rows = this.#sql`SELECT json FROM checkpoint WHERE live AND number > ${number} ORDER BY number LIMIT 1`
    return Effect.map(checkpoints.read(rows), ([live]) => live?.checkpoint)
  }

  /** Returns one page of L1's current checkpoints with their certificates, starting at `number`. */
  liveFrom(number: number): Stored<ReadonlyArray<CertifiedCheckpoint>> {
    const sql = this.#sql
    return checkpoints.read(
      sql`SELECT json FROM checkpoint WHERE live AND number >= ${number} ORDER BY number LIMIT ${pageSize}`
    )
  }

  /**
   * Makes L1's head and its ancestors the live checkpoints. That also follows reverts and reorganisations.
   *
   * @param seen checkpoints that L1 has registered. Of two with one id, the later one counts.
   */
  readonly followHead = Effect.fnUntraced(function*(
    this: BatchStore,
    head: Checkpoint,
    seen: ReadonlyArray<Certified>
  ): Effect.fn.Return<void, StoreFault> {
    const { insert, kept } = yield* this.#lineTo(head.id, seen)
    yield* this.#change(Effect.andThen(this.#sql`UPDATE checkpoint SET live = 0 WHERE number > ${kept}`, insert))
    yield* advance(this.registered, kept, head.number)
  })

  /** Adds the ancestors of a live checkpoint, as far as they are among `seen`. */
  addAncestors({ parent }: Checkpoint, seen: ReadonlyArray<Certified>): Stored<void> {
    return Effect.flatMap(this.#lineTo(parent, seen), ({ insert }) => this.#change(insert))
  }

  /** Returns whether a checkpoint is stored, live or not. */
  hasCheckpoint(id: string): Stored<boolean> {
    return Effect.map(this.#sql`SELECT 1 FROM checkpoint WHERE id = ${id}`, (rows) => rows.length > 0)
  }

  /** Whether a checkpoint is in L1's current chain of checkpoints, and so not reverted. */
  isLive(id: string): Stored<boolean> {
    return Effect.map(this.#sql`SELECT 1 FROM checkpoint WHERE id = ${id} AND live`, (rows) => rows.length > 0)
  }

  /** The write that makes a checkpoint and its ancestors live, and the number of the newest one that is so already. */
  readonly #lineTo = Effect.fnUntraced(function*(
    this: BatchStore,
    last: Checkpoint["id"],
    seen: ReadonlyArray<Certified>
  ): Effect.fn.Return<{ readonly insert: Stored<unknown>; readonly kept: number }, StoreFault> {
    const sql = this.#sql
    const byId = new Map(seen.map((each) => [each.checkpoint.id, each]))
    const fresh: Array<Certified> = []
    let kept = 0
    for (let id = last;;) {
      const [live] = yield* sql<{ number: number }>`SELECT number FROM checkpoint WHERE id = ${id} AND live`
      const [known = byId.get(id)] = yield* checkpoints.read(sql`SELECT json FROM checkpoint WHERE id = ${id}`)
      kept = live?.number ?? 0
      if (live !== undefined || known === undefined) break
      fresh.push(known)
      id = known.checkpoint.parent
    }
    const insert = ({ certificate, checkpoint }: Certified): Stored<unknown> => {
      const { blockHash: hash, id, number } = checkpoint
      const json = checkpoints.encode(new CertifiedCheckpoint({ certificate, checkpoint }))
      return sql`INSERT OR REPLACE INTO checkpoint ${sql.insert({ id, number, hash, json, live: 1 })}`
    }
    return { insert: Effect.forEach(fresh, insert), kept }
  })

  /** Runs a write in a transaction, and recomputes `syncStatus`. */
  #change(write: Stored<unknown>): Stored<void> {
    return this.#sql.withTransaction(Effect.andThen(write, this.#compare())).pipe(
      Effect.map((syncStatus) => void (this.syncStatus = syncStatus)),
      Effect.uninterruptible,
      this.#writer.withPermit
    )
  }

  /** Compares the stored batches with the live checkpoints. */
  readonly #compare = Effect.fnUntraced(function*(this: BatchStore): Effect.fn.Return<SyncStatus, StoreFault> {
    const sql = this.#sql
    const [oldest] = yield* batches.read(sql`SELECT json FROM batch ORDER BY number LIMIT 1`)
    const [newest] = yield* batches.read(sql`SELECT json FROM batch ORDER BY number DESC LIMIT 1`)
    if (oldest === undefined || newest === undefined) return yield* damaged("it has no batch")
    const both =
      sql`checkpoint c CROSS JOIN batch b ON b.number = c.number WHERE c.live AND c.number <= ${newest.header.number}`
    const [confirmed = oldest] = yield* batches.read(
      sql`SELECT b.json FROM ${both} AND b.hash = c.hash ORDER BY c.number DESC LIMIT 1`
    )
    const [other] = yield* sql<{ number: number }>`
      SELECT c.number FROM ${both} AND c.number > ${confirmed.header.number} ORDER BY c.number LIMIT 1`
    const restarts = sql`batch b WHERE ${sql.literal(isRestart)}`
    const [restarted] = yield* batches.read(sql`SELECT json FROM ${restarts} ORDER BY number DESC LIMIT 1`)
    const [afterGap = oldest.header] = yield* sql<{ number: number }>`
      SELECT number FROM ${restarts} AND NOT EXISTS (SELECT 1 FROM batch WHERE number = b.number - 1)
      ORDER BY number DESC LIMIT 1`
    return { oldest: afterGap.number, newest, confirmed, contradicted: other?.number, restarted }
  })
}
