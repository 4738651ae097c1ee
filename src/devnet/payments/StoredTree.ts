/**
 * The hashes of the newest account tree, beside the accounts in the ledger's file: a start takes them over instead of
 * hashing every account again, which takes most of a millisecond for each.
 *
 * A checksum of all accounts and hashes tells whether they belong together: the sum of a fast hash of each, so that a
 * block changes it by what the block changes. Where it does not fit, the tree is hashed anew.
 */
import { Effect } from "effect"
import type { SqlClient } from "effect/sql"
import { createHash } from "node:crypto"
import type { AccountIndex } from "./Account.ts"
import { toHex32 } from "../../domain/Hash.ts"
import { jsonRows } from "../../platform/sql/JsonRows.ts"
import type { StateTree, TreeNode } from "./StateTree.ts"

/** An account as the file has it. */
export interface AccountRow {
  readonly leaf: number
  readonly account: string
}

const sumBits = 128

const digest = (...parts: ReadonlyArray<string | number>): bigint =>
  BigInt(`0x${createHash("sha256").update(parts.join(" ")).digest("hex").slice(0, sumBits / 4)}`)

const digestOfRow = ({ account, leaf }: AccountRow) => digest("account", leaf, account)
const digestOfNode = ({ hash, level, position }: TreeNode) => digest("node", level, position, toHex32(hash))

const sum = (digests: Iterable<bigint>): bigint => {
  let total = 0n
  for (const each of digests) total += each
  return BigInt.asUintN(sumBits, total)
}

const keyOf = ({ level, position }: Pick<TreeNode, "level" | "position">) => `${level} ${position}`

/** Every node from these accounts to the root, once. */
const nodesAbove = (tree: StateTree, accounts: ReadonlyArray<AccountIndex>): ReadonlyArray<TreeNode> => {
  const nodes = new Map<string, TreeNode>()
  for (const index of accounts) for (const node of tree.path(index)) nodes.set(keyOf(node), node)
  return [...nodes.values()]
}

export const makeStoredTree = (
  sql: SqlClient.SqlClient,
  textOf: (tree: StateTree, index: AccountIndex) => string | undefined
) => {
  const put = (nodes: ReadonlyArray<TreeNode>) => {
    const rows = jsonRows(
      sql,
      { level: "int4", position: "int8", hash: "text" },
      nodes.map((node) => ({ ...node, hash: toHex32(node.hash) }))
    )
    return sql`INSERT INTO node (level, position, hash) SELECT level, position, hash FROM ${rows} WHERE true
      ON CONFLICT (level, position) DO UPDATE SET hash = excluded.hash`
  }

  const putSum = (
    number: number,
    total: bigint
  ) => sql`INSERT INTO tree_sum (id, number, total) VALUES (1, ${number}, ${toHex32(total)})
      ON CONFLICT (id) DO UPDATE SET number = excluded.number, total = excluded.total`

  const rowsOf = (tree: StateTree, changed: ReadonlyArray<AccountIndex>) =>
    changed.flatMap((leaf) => {
      const account = textOf(tree, leaf)
      return account === undefined ? [] : [{ leaf, account }]
    })

  return {
    /** The hashes as of a block, if they are those of its accounts. */
    read: Effect.fnUntraced(function*(number: number, accounts: ReadonlyArray<AccountRow>) {
      const [known] = yield* sql<{ total: string }>`SELECT total FROM tree_sum WHERE number = ${number}`
      if (known === undefined) return undefined
      const rows = yield* sql<{ level: number; position: number; hash: string }>`SELECT level, position, hash FROM node`
      const total = sum([
        ...accounts.map(digestOfRow),
        ...rows.map((row) => digest("node", row.level, row.position, row.hash))
      ])
      if (toHex32(total) !== known.total) return undefined
      const hashes = new Map(rows.map(({ hash, ...place }) => [keyOf(place), BigInt(hash)]))
      return (level: number, position: number) => hashes.get(keyOf({ level, position }))
    }),

    /** Takes the hashes of a whole tree in. */
    write: Effect.fnUntraced(function*(number: number, tree: StateTree, accounts: ReadonlyArray<AccountRow>) {
      const nodes = nodesAbove(tree, accounts.map(({ leaf }) => leaf as AccountIndex))
      yield* sql`DELETE FROM node`
      yield* put(nodes)
      yield* putSum(number, sum([...accounts.map(digestOfRow), ...nodes.map(digestOfNode)]))
    }),

    /** Takes in what a block changes. Where the hashes are not those of the block before it, nothing happens. */
    follow: Effect.fnUntraced(
      function*(number: number, before: StateTree, after: StateTree, changed: ReadonlyArray<AccountIndex>) {
        const [known] = yield* sql<{ total: string }>`SELECT total FROM tree_sum WHERE number = ${number - 1}`
        if (known === undefined) return
        const old = nodesAbove(before, changed)
        const made = nodesAbove(after, changed)
        yield* put(made)
        const gone = sum([...rowsOf(before, changed).map(digestOfRow), ...old.map(digestOfNode)])
        const come = sum([...rowsOf(after, changed).map(digestOfRow), ...made.map(digestOfNode)])
        yield* putSum(number, sum([BigInt(known.total), come, -gone]))
      }
    )
  }
}
