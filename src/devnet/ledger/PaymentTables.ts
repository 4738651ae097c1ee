/**
 * The state of the devnet's payment rollup beside its ledger's blocks: accounts, and transfers that wait.
 */
import { Effect, Schema, Struct } from "effect"
import { Migrator, SqlClient, type SqlError } from "effect/sql"
import { BlockNumber } from "../../domain/Amount.ts"
import type { Header } from "../../domain/Block.ts"
import { PriceRule } from "../../domain/fees/ProverPrice.ts"
import { Account, AccountIndex } from "../payments/Account.ts"
import type { BlockExecution } from "../payments/Execution.ts"
import { afterRebuild, type Mempool } from "../payments/Mempool.ts"
import { transfersIn } from "../payments/PaymentWitness.ts"
import { StateTree } from "../payments/StateTree.ts"
import { type AccountRow, makeStoredTree } from "../payments/StoredTree.ts"
import { SignedTransfer } from "../payments/Transfer.ts"
import { devnetGenesis, DevnetLedgerConfig } from "./DevnetLedgerConfig.ts"
import { damaged, decoded, LedgerDamaged, LedgerMismatch, type StoredBlock } from "../../rollup/ledger/LedgerTables.ts"

/** What the next block is made from. */
export interface PaymentState {
  readonly tree: StateTree
  readonly mempool: Mempool
}

const migrations = Migrator.fromRecord({
  "1_payments": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    yield* sql`CREATE TABLE config (id INTEGER PRIMARY KEY CHECK (id = 1), config TEXT NOT NULL)`
    // An account as it is after a block that changed it: the state after block n has, of each account, the last row up
    // to n.
    yield* sql`CREATE TABLE account (
      leaf INTEGER NOT NULL, number INTEGER NOT NULL, account TEXT NOT NULL, PRIMARY KEY (leaf, number)) WITHOUT ROWID`
    yield* sql`CREATE TABLE pending (
      position INTEGER PRIMARY KEY, sender INTEGER NOT NULL, nonce TEXT NOT NULL, since INTEGER NOT NULL,
      transfer TEXT NOT NULL, UNIQUE (sender, nonce))`
    yield* sql`CREATE TABLE node (level INTEGER NOT NULL, position INTEGER NOT NULL, hash TEXT NOT NULL, PRIMARY KEY (level, position)) WITHOUT ROWID`
    yield* sql`CREATE TABLE tree_sum (id INTEGER PRIMARY KEY CHECK (id = 1), number INTEGER NOT NULL, total TEXT NOT NULL)`
  })
})

const json = <S extends Schema.Codec<any, any>>(schema: S) => {
  const codec = Schema.fromJsonString(schema)
  return { encode: Schema.encodeSync(codec), decode: Schema.decodeUnknownSync(codec) }
}
const accountJson = json(Account)
const transferJson = json(SignedTransfer)
const configJson = json(DevnetLedgerConfig)

/**
 * The parameters that make a chain what it is. Pace, traffic and the mempool's size may change as the chain goes on.
 */
const identityOf = (config: DevnetLedgerConfig): Record<string, unknown> => {
  const { blockTime: _pace, mempoolSize: _size, transfersPerBlock: _traffic, ...identity } = JSON.parse(
    configJson.encode(config)
  )
  return identity
}

const decodeStoredPrice = Schema.decodeUnknownSync(Schema.fromJsonString(Schema.Struct({ price: PriceRule })))

/** Returns the configuration with the stored backlog term and ceiling, because the price rule is consensus. */
const withStoredPrice = (stored: string, config: DevnetLedgerConfig): DevnetLedgerConfig => {
  const kept = Struct.pick(decodeStoredPrice(stored).price, ["backlogStep", "ceiling"])
  const price = new PriceRule({ ...Struct.omit(config.price, ["ceiling"]), ...kept })
  return new DevnetLedgerConfig({ ...config, price })
}

const assertSameChain = (stored: string, config: DevnetLedgerConfig) => {
  const given = identityOf(config)
  const made: Record<string, unknown> = JSON.parse(stored)
  const differences = [...new Set([...Object.keys(made), ...Object.keys(given)])].flatMap((name) => {
    const before = JSON.stringify(made[name])
    const now = JSON.stringify(given[name])
    return before === now ? [] : [`${name} was ${before}, is ${now}`]
  })
  return differences.length === 0 ? Effect.void : Effect.fail(new LedgerMismatch({ differences }))
}

/** Opens the tables behind the `SqlClient`, and creates them with the genesis state if necessary. */
export const openPaymentTables = Effect.fnUntraced(function*(config: DevnetLedgerConfig) {
  const sql = yield* SqlClient.SqlClient

  const insertAccounts = (number: BlockNumber, accounts: Iterable<readonly [AccountIndex, Account]>) =>
    Effect.forEach(
      accounts,
      ([leaf, account]) =>
        sql`INSERT INTO account ${sql.insert({ leaf, number, account: accountJson.encode(account) })}`,
      {
        discard: true
      }
    )

  const putMempool = Effect.fnUntraced(function*(before: Mempool, after: Mempool) {
    const old = new Set(before)
    const current = new Set(after)
    for (const { signed: { transfer } } of before.filter((pending) => !current.has(pending))) {
      yield* sql`DELETE FROM pending WHERE sender = ${transfer.from} AND nonce = ${String(transfer.nonce)}`
    }
    for (const { signed, since } of after.filter((pending) => !old.has(pending))) {
      const { from: sender, nonce } = signed.transfer
      yield* sql`INSERT INTO pending ${
        sql.insert({ sender, nonce: String(nonce), since, transfer: transferJson.encode(signed) })
      }`
    }
  })

  const readMempool = sql<{ since: number; transfer: string }>`SELECT since, transfer FROM pending ORDER BY position`
    .pipe(
      Effect.flatMap((rows) =>
        decoded((): Mempool =>
          rows.map((row) => ({ since: BlockNumber.make(row.since), signed: transferJson.decode(row.transfer) }))
        )
      )
    )

  yield* Migrator.make({})({ loader: migrations, table: "payment_migrations" }).pipe(Effect.mapError(damaged))
  const kept = yield* sql.withTransaction(Effect.gen(function*() {
    const [stored] = yield* sql<{ config: string }>`SELECT config FROM config`
    if (stored !== undefined) {
      const resumed = yield* decoded(() => withStoredPrice(stored.config, config))
      return yield* Effect.as(assertSameChain(stored.config, resumed), resumed)
    }
    yield* sql`INSERT INTO config ${sql.insert({ id: 1, config: JSON.stringify(identityOf(config)) })}`
    yield* insertAccounts(BlockNumber.make(0), devnetGenesis(config).tree.accounts())
    return config
  })).pipe(Effect.catchTag("SqlError", (error) => Effect.fail(damaged(error))))

  const accountsAt = (number: number) =>
    sql<AccountRow>`SELECT leaf, account, max(number) FROM account WHERE number <= ${number} GROUP BY leaf`

  const treeOf = (rows: ReadonlyArray<AccountRow>, hashAt?: (level: number, position: number) => bigint | undefined) =>
    decoded(() =>
      StateTree.of(
        config.depth,
        rows.map((row) => [AccountIndex.make(row.leaf), accountJson.decode(row.account)] as const),
        hashAt
      )
    )

  const stored = makeStoredTree(sql, (tree, index) => {
    const account = tree.account(index)
    return account === null ? undefined : accountJson.encode(account)
  })

  return {
    /** The configuration with which the chain goes on. */
    config: kept,

    /** The account tree as it was after a block. */
    treeAt: (number: number) => Effect.flatMap(accountsAt(number), (rows) => treeOf(rows)),

    load: Effect.fnUntraced(
      function*({ number, stateRoot }: Header): Effect.fn.Return<PaymentState, SqlError.SqlError | LedgerDamaged> {
        const accounts = yield* accountsAt(number)
        const hashAt = yield* stored.read(number, accounts)
        const tree = yield* treeOf(accounts, hashAt)
        if (tree.root !== stateRoot) {
          return yield* new LedgerDamaged({
            reason: `the accounts stored up to block ${number} are not those of its state root`
          })
        }
        if (hashAt === undefined) yield* sql.withTransaction(stored.write(number, tree, accounts))
        return { tree, mempool: yield* readMempool }
      }
    ),

    /** Writes what a block changes. */
    append: Effect.fnUntraced(
      function*({ block: { number }, changes }: BlockExecution, before: PaymentState, after: PaymentState) {
        yield* insertAccounts(number, changes)
        yield* stored.follow(number, before.tree, after.tree, [...changes.keys()])
        yield* putMempool(before.mempool, after.mempool)
      }
    ),

    /** Writes what waits. */
    putMempool: (before: Mempool, after: Mempool) => sql.withTransaction(putMempool(before, after)),

    /** Forgets what these blocks changed. Their transfers wait again, before all others. */
    drop: Effect.fnUntraced(function*(blocks: ReadonlyArray<StoredBlock>) {
      const first = blocks[0]!.header.number
      yield* sql`DELETE FROM account WHERE number >= ${first}`
      const transfers = yield* decoded(() => blocks.flatMap(({ data }) => transfersIn(data)))
      const waiting = afterRebuild(yield* readMempool, transfers, BlockNumber.make(first - 1))
      yield* sql`DELETE FROM pending`
      yield* putMempool([], waiting)
    })
  }
})
