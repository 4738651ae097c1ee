/**
 * What a sequencer stores beside its blocks: the rollup's state after each block, and the inputs of all blocks.
 */
import { Effect, Schema } from "effect"
import { Migrator, SqlClient } from "effect/sql"
import { damaged, decoded } from "../ledger/LedgerTables.ts"
import type { StateTables } from "../ledger/StoredLedger.ts"

/** The types of a rollup's state and inputs, which are stored as JSON, and its first state. */
export interface StoredTypes<State, Input> {
  readonly state: Schema.Codec<State, any>
  readonly input: Schema.Codec<Input, any>
  readonly genesisState: State
}

/** An input that waits for a block. */
export interface WaitingInput<Input> {
  readonly position: number
  readonly input: Input
}

/** The maximum number of inputs that one block is offered. */
const offered = 10_000

const migrations = Migrator.fromRecord({
  "1_sequencer": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    yield* sql`CREATE TABLE state (number INTEGER PRIMARY KEY, state TEXT NOT NULL)`
    // `number` is the block that used an input up. Inputs of dropped blocks wait again, in their old places.
    yield* sql`CREATE TABLE input (position INTEGER PRIMARY KEY AUTOINCREMENT, input TEXT NOT NULL, number INTEGER)`
    yield* sql`CREATE INDEX input_number ON input (number, position)`
  }),
  "2_set_aside": Effect.gen(function*() {
    const sql = yield* SqlClient.SqlClient
    yield* sql`CREATE TABLE set_aside (position INTEGER PRIMARY KEY, input TEXT NOT NULL, gas TEXT NOT NULL, at INTEGER NOT NULL)`
    yield* sql`CREATE INDEX set_aside_at ON set_aside (at)`
  })
})

/** Returns synchronous functions that encode a schema's values as JSON text, and decode them. */
const jsonOf = <A>(schema: Schema.Codec<A, any>) => {
  const codec = Schema.fromJsonString(Schema.toCodecJson(schema))
  return { encode: Schema.encodeSync(codec), decode: Schema.decodeUnknownSync(codec) }
}

/** Opens the tables behind the `SqlClient`, and creates them with the state of the first block if necessary. */
export const openSequencerTables = Effect.fnUntraced(
  function*<State, Input>(types: StoredTypes<State, Input>, first: number) {
    const sql = yield* SqlClient.SqlClient
    const state = jsonOf(types.state)
    const input = jsonOf(types.input)
    const putState = (number: number, after: State) =>
      sql`INSERT INTO state ${sql.insert({ number, state: state.encode(after) })}`

    yield* Migrator.make({})({ loader: migrations, table: "sequencer_migrations" }).pipe(Effect.mapError(damaged))
    yield* Effect.gen(function*() {
      const [any] = yield* sql`SELECT number FROM state LIMIT 1`
      if (any === undefined) yield* putState(first, types.genesisState)
    }).pipe(Effect.mapError(damaged))

    const tables: StateTables<State> = {
      load: ({ number }) =>
        Effect.flatMap(
          sql<{ state: string }>`SELECT state FROM state WHERE number = ${number}`,
          ([row]) => decoded(() => state.decode(row?.state))
        ),
      drop: Effect.fnUntraced(function*([first]) {
        yield* sql`DELETE FROM state WHERE number >= ${first!.header.number}`
        yield* sql`UPDATE input SET number = NULL WHERE number >= ${first!.header.number}`
      })
    }
    return {
      tables,
      putInput: (given: Input) => sql`INSERT INTO input ${sql.insert({ input: input.encode(given) })}`,
      /** The inputs that no block has used up, in the order of their arrival, and at most `offered` of them. */
      waiting: Effect.flatMap(
        sql<
          { position: number; input: string }
        >`SELECT position, input FROM input WHERE number IS NULL ORDER BY position LIMIT ${offered}`,
        (rows) =>
          decoded(() =>
            rows.map((row): WaitingInput<Input> => ({ position: row.position, input: input.decode(row.input) }))
          )
      ),
      /** Writes the state after a block, and which inputs it used up. */
      putBlock: Effect.fnUntraced(function*(number: number, after: State, used: ReadonlyArray<WaitingInput<Input>>) {
        yield* putState(number, after)
        yield* sql`UPDATE input SET number = ${number} WHERE number IS NULL AND position <= ${
          used.at(-1)?.position ?? 0
        }`
      }),
      /** Moves a waiting input to the table of those that fit no block. */
      setAside: ({ position }: WaitingInput<Input>, gas: bigint, at: number) =>
        sql.withTransaction(Effect.gen(function*() {
          yield* sql`INSERT INTO set_aside SELECT position, input, ${
            String(gas)
          }, ${at} FROM input WHERE position = ${position}`
          yield* sql`DELETE FROM input WHERE position = ${position}`
        })),
      countSetAside: (since: number) =>
        Effect.map(
          sql<{ count: number }>`SELECT count(*) AS count FROM set_aside WHERE at > ${since}`,
          ([row]) => row!.count
        ),
      /** Deletes the states and inputs of blocks before `number`, which a revert can no longer bring back. */
      forgetBefore: Effect.fnUntraced(function*(number: number) {
        yield* sql`DELETE FROM state WHERE number < ${number}`
        yield* sql`DELETE FROM input WHERE number < ${number}`
      })
    }
  }
)
