/**
 * Scenarios in which a node finds its store old, damaged, or written to by a second process.
 */
import { Clock, Effect, Exit, Option, Schema } from "effect"
import { BlockNumber, Wei } from "../../../../src/domain/Amount.ts"
import { Bytes32, HexBytes, toHex32, TransactionHash } from "../../../../src/domain/Hash.ts"
import { day } from "../../../../src/domain/outbox/Budget.ts"
import { Outgoing, Variant } from "../../../../src/domain/outbox/Outgoing.ts"
import { Proof } from "../../../../src/domain/Proof.ts"
import { inJson } from "../../../../src/prover/store/Rows.ts"
import { makeStoreTables } from "../../../../src/prover/store/StoreTables.ts"
import { modelBlockProof } from "../../../../src/laboratory/ModelProofs.ts"
import { simulatedAccount } from "../../../../src/laboratory/Simulation.ts"
import { asSoleWriter } from "../../../../src/prover/store/Fence.ts"
import { foreignProof, joinAs } from "./Peer.ts"
import { type Scenario, type Stage, wait } from "./Stage.ts"
import { slowDown } from "./StallScenarios.ts"

const hashOf = (word: number): TransactionHash => TransactionHash.make(toHex32(BigInt(word)))

const transaction = (word: number, key: string, nonce: number): Outgoing => {
  const variants = [new Variant({ raw: HexBytes.make("0x01"), hash: hashOf(word), cancels: false })] as const
  const details = { subject: "a transaction", block: null, worth: null, expiresAt: null }
  return new Outgoing({ kind: "update", key, nonce, state: "pending", ...details, variants })
}

const credit = { block: BlockNumber.make(1), account: simulatedAccount(1), kind: "leaf", amount: Wei.make(1n) } as const

const column = ({ sql }: Stage, query: string) => {
  return Effect.map(sql.unsafe(query), (rows) => rows.map((row) => Object.values(row)[0]))
}

/** The store's tables, and their indexes. Without one, a query reads a table that grows for ever. */
const layout: Readonly<Record<string, ReadonlyArray<string>>> = {
  expected_credits: [],
  variants: [],
  outgoing: ["one_submission_in_flight", "outgoing_by_end", "outgoing_by_nonce", "outgoing_once"],
  proofs: ["proofs_by_block", "proofs_by_end"],
  ancestry_proofs: ["ancestry_proofs_by_age"],
  proof_files: ["proof_files_by_end"],
  spendings: ["spendings_by_time"],
  earnings: [],
  pruned_proofs: [],
  notes: []
}

/** The tables of the second format. */
const oldTables = [
  "proofs (id TEXT PRIMARY KEY, end_number INTEGER, start_number INTEGER, end_hash TEXT, prover TEXT, body TEXT)",
  "ancestry_proofs (end_hash TEXT, checkpoint_hash TEXT, body TEXT, PRIMARY KEY (end_hash, checkpoint_hash))",
  "attempts (job TEXT)",
  "quarantine (job TEXT)",
  "submissions (hash TEXT PRIMARY KEY, to_number INTEGER, nonce INTEGER, state TEXT, body TEXT)",
  "expected_credits (hash TEXT, position INTEGER, body TEXT)",
  "replacements (submission TEXT, position INTEGER, hash TEXT UNIQUE, body TEXT)"
]

const makeOldStore = Effect.fnUntraced(function*(stage: Stage, proof: Proof) {
  const { sql } = stage
  for (const table of Object.keys(layout)) yield* sql.unsafe(`DROP TABLE ${table}`)
  for (const table of oldTables) yield* sql.unsafe(`CREATE TABLE ${table}`)
  yield* sql`CREATE INDEX proofs_by_block ON proofs (end_hash, prover)`
  yield* sql`DELETE FROM migrations WHERE migration_id > 2`
  const body = JSON.stringify({ raw: "0x01", from: { hash: "a" }, to: { hash: "b" } })
  for (const nonce of [0, 1]) {
    yield* sql`INSERT INTO submissions VALUES (${hashOf(nonce)}, 2, ${nonce}, 'confirmed', ${body})`
  }
  const replacement = JSON.stringify({ raw: "0x02", hash: hashOf(2) })
  yield* sql`INSERT INTO replacements VALUES (${hashOf(1)}, 1, ${hashOf(2)}, ${replacement})`
  const proofText = Schema.encodeSync(inJson(Proof))(proof)
  yield* sql`INSERT INTO proofs VALUES (${proof.id}, 1, 0, ${proof.statement.to.hash}, NULL, ${proofText})`
})

/** A new store has all its indexes. One of the second format is upgraded, and a newer one is refused. */
const oldStore: Scenario = Effect.fnUntraced(function*(stage) {
  const { ports, store } = stage.node.operator
  for (const [table, indexes] of Object.entries(layout)) {
    const found = yield* column(stage, `SELECT name FROM sqlite_master WHERE tbl_name = '${table}'`)
    stage.same(`what ${table} lacks`, indexes.filter((index) => !found.includes(index)), [])
  }
  yield* stage.makeBlocks(1)
  const proof = modelBlockProof((yield* stage.header(0)).ref, yield* stage.header(1), simulatedAccount(1), "ultrahonk")
  yield* makeOldStore(stage, proof)
  const open = Effect.provideContext(makeStoreTables, ports)
  yield* open

  const kept = (yield* store.allOutgoing).map(({ block, key, nonce, variants }) => [nonce, key, block, variants.length])
  stage.same("its transactions", kept, [[1, "a..b", 2, 2]])
  stage.same("the times at which they ended", yield* column(stage, "SELECT ended_at FROM outgoing"), [0, 0])
  stage.same("its proofs", (yield* store.proofsBeyond(BlockNumber.make(0), "ultrahonk")).length, 1)
  const tables = yield* column(stage, "SELECT name FROM sqlite_master")
  stage.same("old tables", ["attempts", "quarantine", "known_earnings"].filter((name) => tables.includes(name)), [])
  yield* stage.sql`INSERT INTO migrations (migration_id, name) VALUES (1000, 'later')`
  stage.same("whether it opens a newer store", Exit.isSuccess(yield* Effect.exit(open)), false)
})

/** Many proofs and old transactions are no longer needed. They are deleted in steps, but all of them. */
const oldRows: Scenario = Effect.fnUntraced(function*(stage) {
  const { node, sql } = stage
  const { store } = node.operator
  const count = (table: string) => Effect.map(column(stage, `SELECT count(*) FROM ${table}`), ([rows]) => Number(rows))
  const addProofs = (system: string) => sql`
    WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < 450)
    INSERT INTO proofs (id, end_number, start_number, end_hash, system, body)
    SELECT n, 0, 0, n, ${system}, '' FROM numbers`
  // Its proofs were made with other keys.
  yield* store.keepProofsOf("groth16", Bytes32.make(toHex32(1n)))
  yield* addProofs("groth16")
  yield* node.start
  yield* stage.within(10, "it deletes the proofs of other keys", Effect.map(count("proofs"), (rows) => rows === 0))
  yield* node.stop

  const now = Math.floor(yield* Clock.currentTimeMillis)
  const old = [[0, "abandoned", 2], [1, "confirmed", 8], [2, "confirmed", 2], [100, "abandoned", 0]] as const
  for (const [nonce, state, days] of old) {
    yield* store.putOutgoing(transaction(nonce, `key ${nonce}`, nonce), [credit]).pipe(asSoleWriter)
    yield* sql`UPDATE outgoing SET state = ${state}, ended_at = ${now - days * day} WHERE nonce = ${nonce}`
  }
  yield* addProofs("another")
  const prune = store.prune(BlockNumber.make(0))
  stage.same("whether there is more to delete", yield* Effect.replicateEffect(prune, 3), [true, true, false])
  stage.same("the nonces that it keeps", yield* column(stage, "SELECT nonce FROM outgoing ORDER BY nonce"), [2, 100])
  stage.same("its earnings", (yield* store.earnings(9)).map(({ earned, nonce }) => [nonce, earned]), [[1, null]])
})

/** A stored proof is damaged. A peer's copy replaces it, and the alarm ends an hour after the last failed read. */
const damagedRows: Scenario = Effect.fnUntraced(function*(stage) {
  const { node, sql } = stage
  const { store } = node.operator
  yield* stage.makeBlocks(1)
  const proof = yield* foreignProof(stage, 1)
  yield* store.putProof(proof)
  yield* sql`UPDATE proofs SET id = '0x', body = '{'`
  yield* slowDown(stage, 200)
  stage.allow("RowUnreadable")
  yield* node.start
  yield* stage.raises("RowUnreadable", 0, 20)
  stage.says("the reason", stage.alarm("RowUnreadable")?.reason, /^(?!SchemaError).*JSON/)
  yield* (yield* joinAs("peer")).send(proof)
  yield* wait(2)
  yield* store.putProof(proof)
  stage.same("its proofs", yield* column(stage, "SELECT id FROM proofs"), [proof.id])
  yield* stage.during(60, "the alarm stays", () => stage.alarm("RowUnreadable") !== undefined)
  yield* stage.ends("RowUnreadable", 61 * 60)
})

/** A second process repeats the writes of the first, or contradicts them. */
const writtenTwice: Scenario = Effect.fnUntraced(function*(stage) {
  const { store } = stage.node.operator
  const first = transaction(1, "first", 0)
  const second = transaction(2, "second", 0)
  const put = (outgoing: Outgoing) => store.putOutgoing(outgoing, [credit])
  stage.same("the same transaction twice", [yield* put(first), yield* put(first)], [true, true])
  yield* store.settleOutgoing(first.id, "abandoned", { outcome: "foreign", cost: 9n })
  stage.same("an abandoned transaction beside a pending one", [yield* put(second), yield* put(first)], [true, false])
  yield* store.settleOutgoing(second.id, "abandoned", { outcome: "undone", cost: 5n })
  stage.same("the cost of a nonce", (yield* stage.spending(0))?.cost, 9n)

  yield* stage.sql`UPDATE variants SET body = '{' WHERE hash = ${first.id}`
  stage.same("an abandoned transaction that is signed again", yield* put(first), true)
  stage.same("the pending transaction", Option.getOrUndefined(yield* store.inFlight)?.id, first.id)
  yield* store.settleOutgoing(first.id, "confirmed")
  stage.same("a confirmed transaction that is signed again", yield* put(first), false)
}, asSoleWriter)

export const storeScenarios = { oldStore, oldRows, damagedRows, writtenTwice }
