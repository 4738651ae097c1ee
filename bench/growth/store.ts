/**
 * The store of a node that proved and settled every update of a long history: what is left of them once L1 has settled
 * them for good.
 */
import { Cause, Context, Effect, Exit, Layer, Logger } from "effect"
import { DatabaseSync } from "node:sqlite"
import { BlockNumber, ProverGas, Wei } from "../../src/domain/Amount.ts"
import type { Address } from "../../src/domain/Hash.ts"
import { TransactionHash } from "../../src/domain/Hash.ts"
import { Outgoing, Variant } from "../../src/domain/outbox/Outgoing.ts"
import { Leaf, Proof, Statement } from "../../src/domain/Proof.ts"
import { embeddedStore } from "../../src/prover/node/EmbeddedStore.ts"
import * as ModelProofs from "../../src/laboratory/ModelProofs.ts"
import { runVirtual } from "../../src/laboratory/VirtualTime.ts"
import { asSoleWriter, type Fence } from "../../src/prover/store/Fence.ts"
import { Store } from "../../src/prover/store/Store.ts"
import { blockFees, blocksPerUpdate, creditsOf, rollupBlock, updateHash } from "./History.ts"

/** Updates that go through the store's own doors. The rows that they leave are copied for all others. */
const sample = 100

/** As long as a real one. */
const proofBytes = `0x${"ab".repeat(256)}` as const
const transactionBytes = `0x${"ab".repeat(1_900)}` as const

const blocksOf = (update: number) =>
  Array.from({ length: blocksPerUpdate }, (_, i) => BlockNumber.make((update - 1) * blocksPerUpdate + i + 1))

const proofOf = (block: number, prover: Address) =>
  new Proof({
    statement: new Statement({
      from: rollupBlock(block - 1),
      leaves: [
        new Leaf({
          blockHash: rollupBlock(block).hash,
          prover,
          proverFees: blockFees,
          proverGas: ProverGas.make(32_000n)
        })
      ]
    }),
    system: "groth16",
    bytes: proofBytes
  })

/** Proves and settles an update, and has it audited. */
const settle = Effect.fnUntraced(function*(update: number, account: Address) {
  const store = yield* Store
  const blocks = blocksOf(update)
  const hash = TransactionHash.make(updateHash(update))
  for (const block of blocks) yield* store.putProof(proofOf(block, account))
  const end = rollupBlock(blocks.at(-1)!)
  const outgoing = new Outgoing({
    kind: "update",
    key: `${rollupBlock(blocks[0]! - 1).hash}..${end.hash}`,
    subject: `the update to block ${end.number}`,
    block: end.number,
    nonce: update - 1,
    state: "pending",
    worth: 10n ** 16n,
    expiresAt: null,
    variants: [new Variant({ raw: transactionBytes, hash, cancels: false })]
  })
  yield* store.putOutgoing(outgoing, creditsOf(blocks).map((credit) => ({ ...credit, account, proverFees: blockFees })))
  yield* store.settleOutgoing(outgoing.id, "confirmed")
  yield* store.putAudited(hash, { earned: Wei.make(10n ** 16n), includedAt: 1_700_000_000_000 })
})

/** Fills a store with a history of own updates; answers the bytes that it keeps of each settled block. */
export const fillStore = async (file: string, updates: number, account: Address): Promise<number> => {
  const open = <A>(work: Effect.Effect<A, never, Fence | Store>) =>
    runVirtual(
      Effect.scoped(Effect.gen(function*() {
        const store = Context.get(yield* Layer.build(Layer.provide(embeddedStore(file), ModelProofs.layer())), Store)
        return yield* Effect.provideService(asSoleWriter(work), Store, store)
      })).pipe(Effect.provide(Logger.layer([]))),
      { seed: "growth" }
    ).then((exit) => {
      if (Exit.isFailure(exit)) throw Cause.squash(exit.cause)
      return exit.value
    })
  const count = Math.min(sample, updates)
  await open(Effect.void)
  const db = new DatabaseSync(file)
  const number = (sql: string) => Number(Object.values(db.prepare(sql).get()!)[0])
  const bytes = () => (number("PRAGMA page_count") - number("PRAGMA freelist_count")) * number("PRAGMA page_size")
  const tables =
    (db.prepare("SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite_%'").all() as Array<
      { name: string }
    >).map((
      { name }
    ) => name)
  const rows = () => Object.fromEntries(tables.map((name) => [name, number(`SELECT count(*) FROM ${name}`)]))
  const empty = bytes()
  const before = rows()
  await open(Effect.gen(function*() {
    for (let update = 1; update <= count; update++) yield* settle(update, account)
    // Longer than anything that has ended is kept.
    yield* Effect.sleep("30 days")
    const { prune } = yield* Store
    yield* Effect.repeat(prune(BlockNumber.make(count * blocksPerUpdate)), { while: (more) => more })
  }))
  const grown = Object.entries(rows()).filter(([name, left]) => left - before[name]! > 1)
  // Only then is a copy of the rows what more updates would have left.
  if (grown.length !== 1 || grown[0]![0] !== "earnings" || grown[0]![1] !== count) {
    throw new Error(`${count} settled updates left more than a row each: ${JSON.stringify(Object.fromEntries(grown))}`)
  }
  const columns = (db.prepare("SELECT name FROM pragma_table_info('earnings')").all() as Array<{ name: string }>).map((
    { name }
  ) => name)
  const copied = columns.map((name) =>
    name === "nonce" ? "n" : name.endsWith("_block") ? `${name} + (n - nonce) * ${blocksPerUpdate}` : name
  )
  db.exec(`WITH RECURSIVE copies (n) AS (SELECT ${count} UNION ALL SELECT n + 1 FROM copies WHERE n + 1 < ${updates})
    INSERT INTO earnings (${columns.join(", ")}) SELECT ${
      copied.join(", ")
    } FROM copies JOIN earnings ON nonce = n % ${count} WHERE n < ${updates}`)
  const kept = (bytes() - empty) / (updates * blocksPerUpdate)
  db.close()
  return kept
}
