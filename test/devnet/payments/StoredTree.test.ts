import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { SqlClient } from "effect/sql"
import { Account, AccountIndex } from "../../../src/devnet/payments/Account.ts"
import { StateTree } from "../../../src/devnet/payments/StateTree.ts"
import { type AccountRow, makeStoredTree } from "../../../src/devnet/payments/StoredTree.ts"
import { layerSqlite } from "../../../src/platform/sql/Sqlite.ts"
import { account } from "./accounts.ts"

const depth = 5
const textOf = (tree: StateTree, index: AccountIndex) => {
  const found = tree.account(index)
  return found === null ? undefined : String(found.balance)
}
const indices = Array.from({ length: 40 }, (_, i) => AccountIndex.make((i * 377) % 4 ** depth))
const rowsOf = (tree: StateTree): ReadonlyArray<AccountRow> =>
  [...tree.accounts()].map(([leaf, { balance }]) => ({ leaf, account: String(balance) }))

/** An account whose leaf must not be hashed. */
class Known extends Account {
  override get leaf(): bigint {
    throw new Error("it was hashed anew")
  }
}

describe("the hashes of the account tree in the ledger's file", () => {
  it.effect("are taken over without hashing anything, follow every block, and are not used where they do not fit", () =>
    Effect.gen(function*() {
      const sql = yield* SqlClient.SqlClient
      yield* sql`CREATE TABLE node (level INTEGER NOT NULL, position INTEGER NOT NULL, hash TEXT NOT NULL, PRIMARY KEY (level, position)) WITHOUT ROWID`
      yield* sql`CREATE TABLE tree_sum (id INTEGER PRIMARY KEY, number INTEGER NOT NULL, total TEXT NOT NULL)`
      const stored = makeStoredTree(sql, textOf)
      let tree = StateTree.of(depth, indices.map((index, i) => [index, account(i, BigInt(i))] as const))
      yield* stored.write(5, tree, rowsOf(tree))
      for (const number of [6, 7, 8]) {
        const changed = [indices[number]!, AccountIndex.make(100 + number)]
        const after = changed.reduce((before, index) => before.set(index, account(index, BigInt(1_000 * number))), tree)
        yield* stored.follow(number, tree, after, changed)
        tree = after
      }
      const accounts = [...tree.accounts()].map(([index, known]) => [index, new Known(known)] as const)
      const hashAt = yield* stored.read(8, rowsOf(tree))
      assert.isDefined(hashAt)
      const again = StateTree.of(depth, accounts, hashAt)
      assert.strictEqual(again.root, tree.root)
      for (const index of [...indices, AccountIndex.make(106)])
        assert.deepStrictEqual(again.witness(index).siblings, tree.witness(index).siblings)

      assert.isUndefined(yield* stored.read(7, rowsOf(tree)), "another block's")
      const [first, ...rest] = rowsOf(tree)
      assert.isUndefined(yield* stored.read(8, [{ ...first!, account: "7" }, ...rest]), "an account was altered")
      yield* sql`UPDATE node SET hash = '0x07' WHERE level = 3 AND position = (SELECT min(position) FROM node WHERE level = 3)`
      assert.isUndefined(yield* stored.read(8, rowsOf(tree)), "a hash was altered")
      yield* sql`UPDATE node SET hash = 'none'`
      assert.isUndefined(yield* stored.read(8, rowsOf(tree)), "hashes are none")
    }).pipe(Effect.provide(layerSqlite(":memory:"))))
})
