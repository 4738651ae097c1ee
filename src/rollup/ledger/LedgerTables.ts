/**
 * The tables of a rollup's own ledger: its blocks with the data that proves them, its certified checkpoints, and the
 * reverts that it followed.
 */
import { Effect, Schema } from "effect"
import { Migrator, SqlClient, type SqlError } from "effect/sql"
import { BlockRef, Header } from "../../domain/Block.ts"
import { BlockWitness, WitnessFileRef } from "../../domain/BlockWitness.ts"
import { type CertificateDomain, CertifiedCheckpoint, genesisCheckpoint } from "../../domain/Checkpoint.ts"
import { CheckpointId } from "../../domain/Hash.ts"

/** The file holds another chain. Start with the configuration that it was made with, or with another file. */
export class LedgerMismatch extends Schema.TaggedError<LedgerMismatch>()("LedgerMismatch", {
  /** The parameters that differ, with the stored and the given value. */
  differences: Schema.Array(Schema.String)
}) {
  override get message() {
    return `the ledger's file was made with another configuration (${
      this.differences.join("; ")
    }): use that configuration, or another file`
  }
}

/** The file cannot be read as a ledger. Move it away to start a new chain, or restore a copy. */
export class LedgerDamaged extends Schema.TaggedError<LedgerDamaged>()("LedgerDamaged", {
  reason: Schema.String
}) {
  override get message() {
    return `the ledger's file cannot be used (${this.reason}): restore a copy, or move it away to start a new chain`
  }
}

/** Where a revert on L1 left the rollup (CP-4). */
export interface Reverted {
  /** How many reverts the registry has seen, including this one. */
  readonly generation: number
  /** The last settled block. */
  readonly tip: BlockRef
  /** The registry's head: the newest checkpoint at or before the tip. The next checkpoint continues it. */
  readonly head: CheckpointId
  /** The oldest checkpoint that was reverted. */
  readonly oldest?: CheckpointId | undefined
}

/**
 * The ledger cannot follow a revert on L1 (CP-4), because it is not the ledger that L1 has checkpoints of. Nothing was
 * changed. Restore a copy of its file that has the block or, if L1 took the revert back, wait for the next one.
 */
export class RebuildRefused extends Schema.TaggedError<RebuildRefused>()("RebuildRefused", {
  tip: BlockRef,
  head: CheckpointId,
  reason: Schema.String
}) {
  override get message() {
    return `the ledger cannot be rebuilt on block ${this.tip.number} (${this.tip.hash}) after checkpoint ${this.head}: ${this.reason}; ` +
      "restore a copy of its file that has them"
  }
}

/** A block, with what its proof needs beside the headers. */
export type StoredBlock = Pick<BlockWitness, "data" | "header">

const migrations = Migrator.fromRecord({
  "1_ledger": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    yield* sql`CREATE TABLE block (number INTEGER PRIMARY KEY, header TEXT NOT NULL, data TEXT NOT NULL)`
    yield* sql`CREATE TABLE checkpoint (number INTEGER PRIMARY KEY, certified TEXT NOT NULL, domain TEXT NOT NULL)`
    // All rebuilds in order: `kept` is the last block that stayed, and the next checkpoint must be of a block after
    // `floor`.
    yield* sql`CREATE TABLE rebuild (
      sequence INTEGER PRIMARY KEY AUTOINCREMENT, domain TEXT NOT NULL, generation INTEGER NOT NULL, tip INTEGER NOT NULL,
      hash TEXT NOT NULL, head TEXT NOT NULL, kept INTEGER NOT NULL, floor INTEGER NOT NULL)`
  }),
  "2_witness_files": Effect.flatMap(SqlClient.SqlClient, (sql) => sql`ALTER TABLE block ADD COLUMN file TEXT`)
})

/**
 * Returns synchronous functions that encode a schema's values to JSON text and decode them. Both throw at invalid
 * input.
 */
const json = <S extends Schema.Codec<any, any>>(schema: S) => {
  const codec = Schema.fromJsonString(schema)
  return { encode: Schema.encodeSync(codec), decode: Schema.decodeUnknownSync(codec) }
}
const headerJson = json(Header)
const dataJson = json(Schema.Json)
const fileJson = json(WitnessFileRef)
const certifiedJson = json(CertifiedCheckpoint)

/** Returns a certificate domain as the text `chainId/registry/epoch`, for the column `domain`. */
const domainKey = ({ chainId, epoch, registry }: CertificateDomain) => `${chainId}/${registry}/${epoch}`
/** A pattern for the keys of a registry, with the validators of any epoch. */
const anyEpoch = ({ chainId, registry }: CertificateDomain) => `${chainId}/${registry}/%`

/** Converts any failure to {@link LedgerDamaged}. */
export const damaged = (cause: unknown) =>
  new LedgerDamaged({ reason: cause instanceof Error ? cause.message : String(cause) })

/** Decodes what the tables hold. */
export const decoded = <A>(decode: () => A) => Effect.try({ try: decode, catch: damaged })

/** The tables of an open ledger. Every method that writes is one transaction. */
export type LedgerTables = Effect.Success<ReturnType<typeof openLedgerTables>>

/** Opens the tables behind the `SqlClient`, and creates them if necessary. */
export const openLedgerTables = Effect.fnUntraced(function*(genesis: Header) {
  const sql = yield* SqlClient.SqlClient
  const genesisId = genesisCheckpoint(genesis.ref, genesis.stateRoot).id

  const insertBlock = ({ data, header }: StoredBlock, file?: WitnessFileRef) =>
    sql`INSERT INTO block ${
      sql.insert({
        number: header.number,
        header: headerJson.encode(header),
        data: dataJson.encode(data),
        file: file === undefined ? null : fileJson.encode(file)
      })
    }`

  const headersOf = (rows: ReadonlyArray<{ readonly header: string }>) =>
    decoded(() => rows.map(({ header }) => headerJson.decode(header)))

  const blocksOf = (rows: ReadonlyArray<{ readonly header: string; readonly data: string }>) =>
    decoded(() =>
      rows.map((row): StoredBlock => ({ header: headerJson.decode(row.header), data: dataJson.decode(row.data) }))
    )

  /** The headers from one number to another, both included. */
  const headers = (first: number, last: number) =>
    Effect.flatMap(
      sql<{ header: string }>`SELECT header FROM block WHERE number BETWEEN ${first} AND ${last} ORDER BY number`,
      headersOf
    )

  const headerAt = (number: number) => Effect.map(headers(number, number), ([header]) => header)

  yield* Migrator.make({})({ loader: migrations, table: "ledger_migrations" }).pipe(Effect.mapError(damaged))
  // No migration, so that an earlier release still opens the file.
  yield* Effect.mapError(sql`CREATE TABLE IF NOT EXISTS refused (head TEXT NOT NULL, number INTEGER NOT NULL)`, damaged)
  const oldest = sql<{ header: string }>`SELECT header FROM block ORDER BY number LIMIT 1`
  const [first] = yield* Effect.mapError(Effect.flatMap(oldest, headersOf), damaged)
  if (first === undefined) yield* Effect.mapError(insertBlock({ header: genesis, data: null }), damaged)
  else if (first.hash !== genesis.hash)
    return yield* new LedgerMismatch({ differences: [`genesis was ${first.hash}, is ${genesis.hash}`] })

  /**
   * Fails unless the chain has the block and the checkpoint that a rebuild starts from. The block may differ if the
   * oldest reverted checkpoint is this ledger's own.
   */
  const assertKnown = Effect.fnUntraced(function*(domain: CertificateDomain, { head, oldest, tip }: Reverted) {
    const refused = (reason: string) => new RebuildRefused({ tip, head, reason })
    const hash = (yield* headerAt(tip.number))?.hash
    const [next] = yield* sql<
      { certified: string }
    >`SELECT certified FROM checkpoint WHERE number > ${tip.number} ORDER BY number LIMIT 1`
    // If L1 had this ledger's checkpoint after another tip, the tip is false. A successor needs new checkpoints to
    // resume at (ST-11).
    const isOwnChain = next !== undefined &&
      (yield* decoded(() => certifiedJson.decode(next.certified).checkpoint.id)) === oldest
    if (hash !== tip.hash && !isOwnChain)
      return yield* refused(hash === undefined ? `it has no block ${tip.number}` : `its block ${tip.number} is ${hash}`)
    const [row] = yield* sql<{ certified: string }>`
      SELECT certified FROM checkpoint WHERE domain LIKE ${
        anyEpoch(domain)
      } AND number <= ${tip.number} ORDER BY number DESC LIMIT 1`
    const newest = yield* decoded(() =>
      row === undefined ? genesisId : certifiedJson.decode(row.certified).checkpoint.id
    )
    if (newest !== head) return yield* refused(`its newest checkpoint up to there is ${newest}`)
  })

  /** The newest revert that the ledger has followed, up to a generation. */
  const lastRebuild = (domain: CertificateDomain, generation: number) =>
    Effect.map(
      sql<{ generation: number; hash: string; head: string; floor: number }>`
        SELECT generation, hash, head, floor FROM rebuild WHERE domain LIKE ${
          anyEpoch(domain)
        } AND generation <= ${generation}
        ORDER BY sequence DESC LIMIT 1`,
      ([last]) => last
    )

  return {
    /**
     * The newest block and, for each rebuild, the last block that stayed and the last settled block. Checkpoints beyond
     * the tip ended.
     */
    chain: Effect.gen(function*() {
      const [newest] = yield* Effect.flatMap(
        sql<{ header: string }>`SELECT header FROM block ORDER BY number DESC LIMIT 1`,
        headersOf
      )
      const rebuilds = yield* sql<{ tip: number; kept: number }>`SELECT tip, kept FROM rebuild ORDER BY sequence`
      return { header: newest!, kept: rebuilds.map(({ kept }) => kept), tips: rebuilds.map(({ tip }) => tip) }
    }),
    headers,
    headerAt,
    lastRebuild,

    /** At most `limit` headers from a number on, in order. */
    headersFrom: (from: number, limit: number) =>
      Effect.flatMap(
        sql<{ header: string }>`SELECT header FROM block WHERE number >= ${from} ORDER BY number LIMIT ${limit}`,
        headersOf
      ),

    /** As {@link headersFrom}, with the blocks' data. */
    blocksFrom: (from: number, limit: number) =>
      Effect.flatMap(
        sql<
          { header: string; data: string }
        >`SELECT header, data FROM block WHERE number >= ${from} ORDER BY number LIMIT ${limit}`,
        blocksOf
      ),

    /** Stores a block, and in the same transaction what else the rollup keeps of it. */
    append: <E>(block: StoredBlock, file: WitnessFileRef | undefined, store: Effect.Effect<unknown, E>) =>
      sql.withTransaction(Effect.andThen(insertBlock(block, file), store)),

    /** A block's witness. Undefined for the genesis block and for blocks that do not exist yet. */
    witness: Effect.fnUntraced(function*(number: number) {
      const [row] = yield* sql<{ header: string; data: string; file: string | null; parent: string }>`
        SELECT b.header, b.data, b.file, p.header AS parent FROM block b JOIN block p ON p.number = b.number - 1 WHERE b.number = ${number}`
      return yield* decoded(() =>
        row === undefined ? undefined : new BlockWitness({
          parent: headerJson.decode(row.parent),
          header: headerJson.decode(row.header),
          data: dataJson.decode(row.data),
          ...(row.file === null ? {} : { file: fileJson.decode(row.file) })
        })
      )
    }),

    /**
     * Whether a revert (CP-4) must still be followed. Fails if the ledger cannot.
     *
     * L1 can give the same generation to reverts on two of its forks. They differ in their tip or head.
     */
    awaits: Effect.fnUntraced(function*(
      domain: CertificateDomain,
      to: Reverted
    ): Effect.fn.Return<boolean, RebuildRefused | LedgerDamaged | SqlError.SqlError> {
      const last = yield* lastRebuild(domain, to.generation)
      if (last?.generation === to.generation && last.hash === to.tip.hash && last.head === to.head) return false
      yield* assertKnown(domain, to)
      return true
    }),

    /**
     * Follows a revert (CP-4) in one transaction. Forgets the checkpoints beyond the tip, and the blocks from
     * `unprovable` on if there is such a block. `drop` is told of these blocks.
     */
    rebuild: <E>(
      domain: CertificateDomain,
      { generation, head, tip }: Reverted,
      unprovable: number | undefined,
      drop: (blocks: ReadonlyArray<StoredBlock>) => Effect.Effect<unknown, E>
    ) =>
      sql.withTransaction(Effect.gen(function*() {
        const from = unprovable ?? Number.MAX_SAFE_INTEGER
        // The registry refuses the first reverted checkpoint for ever. If its block stays, the next checkpoint must be
        // of a later one.
        const ended = yield* sql<
          { number: number }
        >`DELETE FROM checkpoint WHERE number > ${tip.number} RETURNING number`
        const first = Math.min(...ended.map(({ number }) => number))
        if (first < from) yield* sql`INSERT INTO refused VALUES (${head}, ${first})`
        const last = yield* lastRebuild(domain, generation)
        const floor = Math.max(tip.number, last?.head === head ? last.floor : 0, first < from ? first : 0)

        const rows = yield* sql<
          { header: string; data: string }
        >`SELECT header, data FROM block WHERE number >= ${from} ORDER BY number`
        if (rows.length > 0) {
          yield* drop(yield* blocksOf(rows))
          yield* sql`DELETE FROM block WHERE number >= ${from}`
        }
        const [newest] = yield* sql<{ number: number }>`SELECT max(number) AS number FROM block`
        yield* sql`INSERT INTO rebuild ${
          sql.insert({
            domain: domainKey(domain),
            generation,
            tip: tip.number,
            hash: tip.hash,
            head,
            kept: newest!.number,
            floor
          })
        }`
      })),

    /** Counts the rebuilds. What was read before this count belongs to the chain after at most that many. */
    rebuildCount: Effect.map(sql<{ count: number }>`SELECT count(*) AS count FROM rebuild`, ([row]) => row!.count),

    /**
     * The newest checkpoint that was certified for a registry. Those for another one are forgotten: a registry that was
     * deployed anew starts from genesis, and needs all of them again with certificates for itself. The next one must be
     * of a block after `floor` (CP-4).
     */
    newestCheckpoint: (domain: CertificateDomain) =>
      sql.withTransaction(Effect.gen(function*() {
        const forgotten = yield* sql`DELETE FROM checkpoint WHERE domain NOT LIKE ${anyEpoch(domain)} RETURNING number`
        const [row] = yield* sql<{ certified: string }>`SELECT certified FROM checkpoint ORDER BY number DESC LIMIT 1`
        const newest = yield* decoded(() =>
          row === undefined ? undefined : certifiedJson.decode(row.certified).checkpoint
        )
        const [last] = yield* sql<{ floor: number }>`SELECT floor FROM rebuild WHERE domain LIKE ${
          anyEpoch(domain)
        } ORDER BY sequence DESC LIMIT 1`
        return { newest, forgotten: forgotten.length, floor: last?.floor ?? 0 }
      })),

    /**
     * Returns the last settled block at each revert that fell back to the checkpoint `head`, oldest first. Leaves out
     * those that chose a multiple of the interval, except for the newest revert.
     */
    tipsRevertedTo: (domain: CertificateDomain, head: CheckpointId) =>
      Effect.map(
        sql<{ tip: number; floor: number }>`SELECT tip, floor FROM rebuild WHERE domain LIKE ${
          anyEpoch(domain)
        } AND head = ${head} ORDER BY sequence`,
        (rows) => rows.filter(({ floor, tip }, i) => floor > tip || i === rows.length - 1).map(({ tip }) => tip)
      ),

    /** The blocks whose checkpoints L1 has reverted as children of a head, and refuses for ever. */
    refusedAfter: (head: CheckpointId) => {
      const rows = sql<{ number: number }>`SELECT number FROM refused WHERE head = ${head}`
      return Effect.map(rows, (all) => all.map(({ number }) => number))
    },

    putCheckpoint: (domain: CertificateDomain, certified: CertifiedCheckpoint) =>
      sql`INSERT INTO checkpoint ${
        sql.insert({
          number: certified.checkpoint.number,
          certified: certifiedJson.encode(certified),
          domain: domainKey(domain)
        })
      }`,

    /** Replaces a checkpoint's certificate, unless the checkpoint was replaced. */
    putCertificate: (domain: CertificateDomain, before: CertifiedCheckpoint, after: CertifiedCheckpoint) =>
      sql`UPDATE checkpoint SET certified = ${certifiedJson.encode(after)}, domain = ${
        domainKey(domain)
      } WHERE certified = ${certifiedJson.encode(before)}`,

    /**
     * At most `limit` checkpoints from a number on, in order, and whether their certificates are valid for a domain.
     */
    checkpointsFrom: (domain: CertificateDomain, from: number, limit: number) =>
      sql<
        { certified: string; domain: string }
      >`SELECT certified, domain FROM checkpoint WHERE number >= ${from} ORDER BY number LIMIT ${limit}`.pipe(
        Effect.flatMap((rows) =>
          decoded(() =>
            rows.map((row) => ({
              certified: certifiedJson.decode(row.certified),
              isValid: row.domain === domainKey(domain)
            }))
          )
        )
      )
  }
})
