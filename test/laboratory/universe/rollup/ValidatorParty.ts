/** A real validator, its folder, and the little that its operator does. */
import { Context, Effect, Layer, Option, Stream } from "effect"
import { SqlClient } from "effect/sql"
import { RollupMemory } from "../../../../src/chains/l1/RollupView.ts"
import { LedgerUnavailable } from "../../../../src/chains/ledger/LedgerSource.ts"
import { zeroAddress } from "../../../../src/domain/Hash.ts"
import type { Restart } from "../../../../src/domain/source/SourceChain.ts"
import { layerSqlite } from "../../../../src/platform/sql/Sqlite.ts"
import { Validator } from "../../../../src/rollup/validator/Validator.ts"
import { Party } from "./Party.ts"
import { openL1 } from "./PartyL1.ts"
import { folderFiles } from "./Plan.ts"
import { sha256 } from "./SourceChain.ts"

/** A new database, with the tables and rows of another one. */
const copyDatabase = Effect.fnUntraced(function*(from?: SqlClient.SqlClient) {
  const sql = Context.get(yield* Layer.build(layerSqlite(":memory:")), SqlClient.SqlClient)
  const copy = Effect.gen(function*() {
    for (const { name, sql: statement, type } of yield* from`SELECT * FROM sqlite_master WHERE sql NOTNULL`) {
      if ((yield* sql`SELECT 1 FROM sqlite_master WHERE name = ${name}`).length > 0) continue
      yield* sql.unsafe(statement)
      const rows = type === "table" ? yield* from`SELECT * FROM ${from(name)}` : []
      for (const row of rows) yield* sql`INSERT INTO ${sql(name)} ${sql.insert(row)}`
    }
  })
  if (from !== undefined) yield* from.withTransaction(copy)
  return sql
}, Effect.orDie)

/** Copies of some files of a folder. Those that it lacks are empty. */
export const copyFiles = (files: ReadonlyArray<string> = folderFiles, folder = {}) =>
  Effect.all(Object.fromEntries(files.map((file) => {
    return [file, file.endsWith(".db") ? copyDatabase(folder[file]) : Effect.sync(() => new Map(folder[file]))]
  })))

/** Stands in for `WitnessFolder.ts`, and does not compress. */
const witnessesIn = (files: Map<number, Uint8Array>) => ({
  put: Effect.fnUntraced(function*(number, bytes) {
    const file = Buffer.concat(yield* Stream.runCollect(bytes))
    files.set(number, file)
    return { size: file.length, sha256: sha256(file) }
  }),
  read: (number) =>
    Stream.suspend(() =>
      files.has(number)
        ? Stream.make(files.get(number))
        : Stream.fail(new LedgerUnavailable({ number, reason: "no file" }))
    ),
  list: Effect.sync(() => [...files.keys()]),
  forgetBefore: () => Effect.void
})

/** Stands in for `ViewFile.ts`. */
export const memoryIn = (file: Map<string, unknown>) => ({
  recall: (name) => Effect.sync(() => Option.fromUndefinedOr(file.get(name))),
  remember: (name, view) => Effect.sync(() => void file.set(name, view))
})

export class ValidatorParty extends Party {
  folder
  service: Validator["Service"] | undefined
  /** `--confirm-record`, which stays in the unit file. */
  confirmation: string | undefined
  /** `--restart-at`. */
  restartAt: Restart | undefined

  override get isWanted(): boolean {
    return super.isWanted && (this.name === "validator-5" || this.world.seated().includes(this.name))
  }

  protected *launch() {
    const { confirmation, folder, name, restartAt, world } = this
    const { l1, signal } = yield* openL1(world, name, zeroAddress)
    const layer = Validator.layer({
      join: world.joinOf(name),
      source: world.source.nodeOf(name),
      signal,
      restartAt,
      readTerms: world.termsOf(name),
      batches: folder["batches.db"],
      witnesses: witnessesIn(folder.witnesses),
      signing: { key: world.keyOf(name), record: folder["signed.db"], confirmation }
    })
    const services = yield* Effect.provideService(
      Layer.build(Layer.provide(layer, l1)),
      RollupMemory,
      memoryIn(folder["l1-view.json"])
    )
    this.service = Context.get(services, Validator)
    yield* world.network.listen(name, this.service.routes)
  }

  /** Asks its service, as anyone can. Undefined if there is no answer. */
  #ask(question) {
    return Effect.suspend(() => {
      if (this.runsSince === Infinity) return Effect.undefined
      return Effect.orElseSucceed(question(this.service), () => undefined)
    })
  }

  readonly offer = this.#ask(({ offer }) => offer)

  headerOf(number: number) {
    return this.#ask(({ ledger }) => Effect.map(ledger.witness(number), ({ header }) => header))
  }

  /** A minute after the alarm about a lost record, its operator confirms the loss, even while faults go on. */
  readonly operate = Effect.gen({ self: this }, function*() {
    const code = this.alarms.find(({ cause }) => cause._tag === "SigningRecordIncomplete")?.cause.code
    yield* Effect.sleep("1 minute")
    if (code === undefined) return
    this.confirmation = code
    yield* this.restart()
  }).pipe(Effect.forever)
}
