/**
 * Decodes the rows that a database returns, like all external data.
 */
import { Cause, Effect, Exit, Schema, SchemaGetter } from "effect"
import { Database } from "./Database.ts"

type Plain = Schema.Top & { readonly DecodingServices: never; readonly EncodingServices: never }

/** A value stored as JSON in a text column. */
export const inJson = <S extends Plain>(schema: S) => Schema.fromJsonString(Schema.toCodecJson(schema))

/** A whole number. SQLite returns a number, and Postgres a bigint for 64-bit columns. */
export const SqlInteger = Schema.Union([Schema.Number, Schema.BigInt]).pipe(
  Schema.decodeTo(Schema.Int, {
    decode: SchemaGetter.transform(Number),
    encode: SchemaGetter.transform((value: number) => value)
  })
)

/** Explains in one line why a value does not match its schema. */
export const whyUnreadable = (cause: unknown): string =>
  (cause instanceof Error ? cause.message : String(cause)).replace(/\s+/g, " ").slice(0, 200)

/**
 * Makes a function that runs queries for one type of row. Unreadable rows are skipped and reported to the operator.
 *
 * @param key the column that identifies a row
 */
export const reading = <S extends Plain>(table: string, key: string, row: S) => {
  const decode = Schema.decodeUnknownExit(row)
  return Effect.map(
    Database,
    ({ unreadable }) =>
      Effect.fnUntraced(
        function*<E>(query: Effect.Effect<ReadonlyArray<object>, E>): Effect.fn.Return<ReadonlyArray<S["Type"]>> {
          const readable: Array<S["Type"]> = []
          for (const found of yield* Effect.orDie(query)) {
            const exit = decode(found)
            if (Exit.isSuccess(exit)) readable.push(exit.value)
            else
              yield* unreadable.leaveOut({
                table,
                key: String((found as Record<string, unknown>)[key]),
                reason: whyUnreadable(Cause.squash(exit.cause))
              })
          }
          return readable
        }
      )
  )
}

/** Marks a transaction that publishes no news. */
export const withoutNews = <A, E, R>(work: Effect.Effect<A, E, R>) =>
  Effect.map(work, (result) => ({ result, news: [] }))
