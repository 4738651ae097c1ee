/**
 * A rollup's own ledger in a database: blocks with the data that proves them, and their certified checkpoints. It
 * answers provers as `LedgerSource`, and follows reverts on L1.
 *
 * The rollup makes the blocks and keeps its state. What it stores of its state is written in the same transactions as
 * the blocks.
 */
import { type Duration, Effect, type Layer, Semaphore, Stream, SubscriptionRef } from "effect"
import type { SqlClient, SqlError } from "effect/sql"
import type { BlockNumber } from "../../domain/Amount.ts"
import { type BlockRef, hashingChange, type Header } from "../../domain/Block.ts"
import {
  addBlocks,
  type CertificateDomain,
  CertifiedCheckpoint,
  type Checkpoint,
  checkpointDigest,
  genesisCheckpoint,
  nextCheckpoint,
  type QuorumCertificate
} from "../../domain/Checkpoint.ts"
import type { Bytes32 } from "../../domain/Hash.ts"
import type { BlockCheck } from "../../proofs/BlockCheck.ts"
import { layerSqlite, type SqliteOpenError } from "../../platform/sql/Sqlite.ts"
import { nextCheckpointNumber } from "./CheckpointNumber.ts"
import { type ChainOptions, awaitChainChange, type Reached, streamChain } from "./ChainStream.ts"
import { LedgerSource, LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import {
  damaged,
  type LedgerDamaged,
  openLedgerTables,
  type RebuildRefused,
  type Reverted,
  type StoredBlock
} from "./LedgerTables.ts"
import { type WitnessBytes, witnessFolder } from "./WitnessFolder.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"

/** How a rollup keeps the state that its next block is made from, in the ledger's database. */
export interface StateTables<State> {
  /** Reads the state after the newest block. */
  readonly load: (newest: Header) => Effect.Effect<State, SqlError.SqlError | LedgerDamaged>
  /** Returns to the state before the first of these blocks, in the transaction that drops them (CP-4). */
  readonly drop: (blocks: ReadonlyArray<StoredBlock>) => Effect.Effect<unknown, SqlError.SqlError | LedgerDamaged>
}

export interface StoredLedgerOptions<State> {
  readonly genesis: Header
  readonly tables: StateTables<State>
  /** Blocks from checkpoint to checkpoint. */
  readonly checkpointInterval: number
  /**
   * How long a block waits for the next multiple, until the newest block gets a checkpoint (CP-6). Default: for ever.
   */
  readonly overdueAfter?: Duration.Input | undefined
  /**
   * The registry for which certificates are valid, with the current epoch of its validators (CP-3). Blocks are made
   * before it is known, checkpoints are not. Checkpoints for another registry are certified again. So are those for
   * another epoch, when a reader asks for them.
   */
  readonly domain: Effect.Effect<CertificateDomain>
  /** Collects the signatures of more than two thirds of the domain's validators over a checkpoint's digest (CP-2). */
  readonly certify: (digest: Bytes32, domain: CertificateDomain) => Effect.Effect<QuorumCertificate>
  /**
   * Whether a block can be proven. After a revert on L1 (CP-4), the ledger keeps the blocks beyond the tip up to the
   * first one that cannot. Without it, the ledger keeps all.
   */
  readonly isProvable?: BlockCheck | undefined
  /** The folder for the blocks' witness files. Only a ledger whose blocks have files needs one. */
  readonly files?: string | undefined
}

/** A block to append. */
export interface NewBlock extends StoredBlock {
  /**
   * The part of its witness that is too large for `data`. The ledger stores these bytes, and provers get them as a
   * file.
   */
  readonly file?: WitnessBytes | undefined
}

/** A change of the rollup's state. */
export interface StateChange<State> {
  readonly state: State
  /** Writes the change to the rollup's tables. */
  readonly store: Effect.Effect<unknown, SqlError.SqlError>
}

export interface StoredLedger<State> {
  readonly source: LedgerSource["Service"]
  /** The blocks with their data, as `LedgerSource.blocks` gives their headers. The genesis block has none. */
  readonly blocks: (from: BlockNumber) => Stream.Stream<StoredBlock, LedgerUnavailable>
  /** The newest block, and the state after it. */
  readonly present: Effect.Effect<{ readonly header: Header; readonly state: State }>
  /** Appends the block that `make` returns. No other change happens meanwhile. */
  readonly append: <E, R>(
    make: (parent: Header, state: State) => Effect.Effect<NewBlock & StateChange<State>, E, R>
  ) => Effect.Effect<void, E | LedgerUnavailable, R>
  /** Changes the state between two blocks. */
  readonly update: <E, R>(
    change: (state: State, newest: Header) => Effect.Effect<StateChange<State>, E, R>
  ) => Effect.Effect<void, E | LedgerUnavailable, R>
  /**
   * Follows a revert on L1 (CP-4): the blocks beyond the last settled block get new checkpoints, and the first one that
   * cannot be proven is dropped with every block after it. Returns `false` if the ledger has already followed this
   * revert. Waits until the registry is known.
   */
  readonly rebuild: (revert: Reverted) => Effect.Effect<boolean, RebuildRefused | LedgerUnavailable>
  /**
   * Deletes the witness files of the blocks before a number. Provers need a file until its block's proof is final on
   * L1.
   */
  readonly forgetFilesBefore: (number: number) => Effect.Effect<void>
}

/**
 * Opens a ledger's database file. A block that L1 knows of must survive a power cut, and two processes that write would
 * fork the chain. So every write is flushed to the disk, and other processes are locked out.
 */
export const layerLedgerFile = (filename: string): Layer.Layer<SqlClient.SqlClient, SqliteOpenError> =>
  layerSqlite(filename, { synchronous: "EXTRA", exclusive: true, busyTimeout: "1 second" })

/** Numbers of items to read at once. A block's data may have some hundred kilobytes. */
const headersAtOnce = 64
const blocksAtOnce = 4

/**
 * Opens the ledger in the `SqlClient`'s database, or starts a new one there. Checkpoints are made until the scope
 * closes.
 */
export const openLedger = Effect.fnUntraced(function*<State>(options: StoredLedgerOptions<State>) {
  const { checkpointInterval, genesis } = options
  const tables = yield* openLedgerTables(genesis)
  const files = options.files === undefined ? undefined : witnessFolder(options.files)
  const writer = yield* Semaphore.make(1)
  const rebuilder = yield* Semaphore.make(1)

  const load = Effect.gen(function*() {
    const chain = yield* tables.chain
    return { ...chain, state: yield* options.tables.load(chain.header) }
  })
  let now = yield* Effect.catchTag(load, "SqlError", (error) => Effect.fail(damaged(error)))
  // After a failed write, only the database knows what was stored. Then memory is read from it again.
  let stale = false
  const made = yield* SubscriptionRef.make<Reached>({ number: now.header.number, kept: now.kept })
  // Below every number until the registry is known and checkpoints for another one are gone.
  const certified = yield* SubscriptionRef.make<Reached>({ number: -1, kept: now.tips })

  const unavailable = (number = now.header.number) => ({ message }: SqlError.SqlError | LedgerDamaged) =>
    new LedgerUnavailable({ number, reason: message })

  /** Tells readers how far the chain is. */
  const publish = Effect.suspend(() => {
    const { header, kept, tips } = now
    return Effect.andThen(
      SubscriptionRef.set(made, { number: header.number, kept }),
      SubscriptionRef.update(
        certified,
        (before) =>
          before.kept.length === tips.length
            ? before
            : { number: Math.min(before.number, ...tips.slice(before.kept.length)), kept: tips }
      )
    )
  })

  const current = Effect.gen(function*() {
    if (!stale) return now
    now = yield* Effect.mapError(load, unavailable())
    stale = false
    yield* publish
    return now
  })

  /** Stores a change, and only then makes it the current state. */
  const advance = (next: typeof now, store: Effect.Effect<unknown, SqlError.SqlError | LedgerDamaged>) =>
    Effect.uninterruptible(Effect.gen(function*() {
      stale = true
      yield* Effect.mapError(store, unavailable())
      now = next
      stale = false
      yield* publish
    }))

  /**
   * The checkpoint that comes next, as soon as its block exists or is overdue. Undefined if the chain was rebuilt
   * meanwhile.
   */
  const dueCheckpoint = Effect.fnUntraced(function*(domain: CertificateDomain, rebuilds: number) {
    const { floor, forgotten, newest } = yield* tables.newestCheckpoint(domain)
    if (forgotten > 0)
      yield* Effect.logWarning(`${forgotten} checkpoints were certified for another registry and are certified again`)
    const last = newest ?? genesisCheckpoint(genesis.ref, genesis.stateRoot)
    yield* SubscriptionRef.update(certified, ({ kept }) => ({ number: last.number, kept }))
    const tips = yield* tables.tipsRevertedTo(domain, last.id)
    const regular = nextCheckpointNumber(checkpointInterval, last.number, {
      floor,
      tips,
      refused: yield* tables.refusedAfter(last.id)
    })
    const untilBlock = (next: number) => awaitChainChange(made, { next, seen: rebuilds, vain: undefined })
    // The registry may refuse a checkpoint of a block up to the floor, because it has reverted the same one.
    yield* untilBlock(Math.min(Math.max(last.number, floor) + 1, regular))
    yield* Effect.timeoutOption(untilBlock(regular), options.overdueAfter ?? Infinity)
    const reached = yield* SubscriptionRef.get(made)
    if (reached.kept.length > rebuilds) return undefined
    const number = Math.min(reached.number, regular)
    const headers = yield* tables.headers(last.number + 1, number)
    const header = headers[headers.length - 1]
    return header?.number === number ? nextCheckpoint(last.id, header, addBlocks(last.totals, headers)) : undefined
  })

  const certify = (domain: CertificateDomain, checkpoint: Checkpoint) =>
    Effect.map(
      options.certify(checkpointDigest(domain, checkpoint.id), domain),
      (certificate) => new CertifiedCheckpoint({ checkpoint, certificate })
    )

  const certifier = Effect.gen(function*() {
    while (true) {
      const rebuilds = (yield* SubscriptionRef.get(made)).kept.length
      const checkpoint = yield* dueCheckpoint(yield* options.domain, rebuilds)
      if (checkpoint === undefined) continue
      const domain = yield* options.domain
      const certified = yield* certify(domain, checkpoint)
      // Store the checkpoint only if no rebuild came between reading its block and certifying it.
      yield* writer.withPermit(Effect.gen(function*() {
        if ((yield* current).kept.length === rebuilds) yield* tables.putCheckpoint(domain, certified)
      }))
    }
  })

  /**
   * Reads checkpoints from a number on. A hand-over of the validators voids their older certificates (CP-3), so they
   * get new ones.
   */
  const checkpointsFrom = Effect.fnUntraced(function*(from: number) {
    const domain = yield* options.domain
    return yield* Effect.forEach(
      yield* tables.checkpointsFrom(domain, from, headersAtOnce),
      Effect.fnUntraced(function*({ certified, isValid }) {
        if (isValid) return certified
        const renewed = yield* certify(domain, certified.checkpoint)
        yield* tables.putCertificate(domain, certified, renewed)
        return renewed
      })
    )
  })

  /** The first block after a tip that is to be dropped. Undefined if all can be proven. */
  const firstUnprovable = Effect.fnUntraced(function*(tip: BlockRef) {
    const { isProvable } = options
    for (let number = tip.number + 1; isProvable !== undefined; number++) {
      const witness = yield* tables.witness(number)
      if (witness === undefined) return undefined
      if (!(yield* isProvable(witness))) {
        yield* Effect.logWarning(`block ${number} cannot be proven: it is replaced, with every block after it`)
        return number
      }
    }
    return undefined
  })

  yield* superviseLoops({ certifier })

  const stream = <A>(
    start: number,
    chain: Pick<ChainOptions<A, SqlError.SqlError | LedgerDamaged>, "numberOf" | "page" | "reached">
  ) =>
    Stream.mapError(
      streamChain(start, { ...chain, replacements: tables.rebuildCount }),
      (error) => unavailable()(error)
    )

  const source = LedgerSource.of({
    genesis: Effect.succeed(genesis),
    blocks: (from) =>
      stream(from, {
        reached: made,
        page: (next) => tables.headersFrom(next, headersAtOnce),
        numberOf: ({ number }) => number
      }),
    witness: Effect.fn("LedgerSource.witness")(function*(number) {
      const witness = yield* Effect.mapError(tables.witness(number), unavailable(number))
      if (witness !== undefined) return witness
      const reason = number === genesis.number
        ? "the genesis block is not proven"
        : number < genesis.number
        ? `the first block is ${genesis.number}`
        : `the newest block is ${now.header.number}`
      return yield* new LedgerUnavailable({ number, reason })
    }),
    ...(files === undefined ? {} : { witnessFile: files.read }),
    checkpoints: (after) =>
      stream(after + 1, { reached: certified, page: checkpointsFrom, numberOf: ({ checkpoint }) => checkpoint.number })
  })

  const ledger: StoredLedger<State> = {
    source,
    blocks: (from) =>
      stream(from, {
        reached: made,
        page: (next) => tables.blocksFrom(next, blocksAtOnce),
        numberOf: ({ header }) => header.number
      }),
    present: Effect.sync(() => now),
    append: (make) =>
      writer.withPermit(Effect.gen(function*() {
        const before = yield* current
        const { data, file: bytes, header, state, store } = yield* make(before.header, before.state)
        if (header.parentHash !== before.header.hash || header.number !== before.header.number + 1) {
          return yield* Effect.die(
            new Error(`the new block ${header.number} does not continue block ${before.header.number}`)
          )
        }
        const change = hashingChange(before.header, header)
        if (change !== undefined) return yield* Effect.die(new Error(change))
        if (bytes !== undefined && files === undefined) {
          return yield* Effect.die(
            new Error(`block ${header.number} has a witness file: give \`openLedger\` a folder for it, as \`files\``)
          )
        }
        const file = bytes && files && (yield* files.put(header.number, bytes))
        yield* advance({ ...before, header, state }, tables.append({ header, data }, file, store))
      })),
    forgetFilesBefore: (number) => files?.forgetBefore(number) ?? Effect.void,
    update: (change) =>
      writer.withPermit(Effect.gen(function*() {
        const before = yield* current
        const { state, store } = yield* change(before.state, before.header)
        yield* advance({ ...before, state }, store)
      })),
    rebuild: Effect.fn("StoredLedger.rebuild")(function*(revert) {
      const domain = yield* options.domain
      return yield* rebuilder.withPermit(Effect.gen(function*() {
        if (!(yield* tables.awaits(domain, revert))) return false
        // This takes a while, and blocks are made meanwhile.
        const unprovable = yield* firstUnprovable(revert.tip)
        yield* writer.withPermit(Effect.uninterruptible(Effect.gen(function*() {
          // Memory follows the database, also if the answer to the commit is lost.
          stale = true
          yield* tables.rebuild(domain, revert, unprovable, options.tables.drop)
          yield* current
        })))
        return true
      })).pipe(
        Effect.catchTag(["SqlError", "LedgerDamaged"], (error) => Effect.fail(unavailable(revert.tip.number)(error)))
      )
    })
  }
  return ledger
})
