/**
 * Moves large values to and from Postgres in pieces, with one statement for each piece.
 *
 * On a slow line, one statement for a whole value fails in three ways. Postgres counts the transfer as idle time, and
 * ends the transaction. The host hears nothing during an upload, so it cannot tell a slow server from a dead one. And
 * the value fills the line's queue, in which the host's heartbeats then wait.
 */
import { Effect, Number as Numbers } from "effect"
import type { SqlClient, SqlConnection, SqlError, Statement } from "effect/sql"
import { uptime } from "../../../platform/time/Uptime.ts"

/** The size of a piece, in bytes. The first takes a second at 0.5 Mbit/s, and a transaction may be idle for two. */
const pieceSize = { first: 2 ** 16, minimum: 2 ** 14, maximum: 2 ** 20 }

/**
 * The milliseconds for which a piece should occupy the line. A heartbeat that needs a new connection has a dozen round
 * trips, and each can wait behind a piece.
 */
const pieceTime = 120

/** Calls `move` for one piece after the other, and fits their size to the line. An empty piece comes first. */
const inPieces = Effect.fnUntraced(function*<A, E>(
  length: number,
  move: (start: number, size: number) => Effect.Effect<A, E>
): Effect.fn.Return<ReadonlyArray<A>, E> {
  const results: Array<A> = []
  const timeOf = Effect.fnUntraced(function*(start: number, size: number) {
    const began = yield* uptime
    results.push(yield* move(start, size))
    return (yield* uptime) - began
  })
  let roundTrip = yield* timeOf(0, 0)
  for (let start = 0, size = pieceSize.first; start < length;) {
    const took = yield* timeOf(start, size)
    start += size
    roundTrip = Math.min(roundTrip, took)
    // Many lines let a short burst pass at a higher speed, so one quick piece proves little.
    size = Numbers.clamp(Math.round(size * Math.min((roundTrip + pieceTime) / took, 2)), pieceSize)
  }
  return results
})

/** Whether a value is a byte array of more than 64 KiB, which is uploaded in pieces. */
const isLarge = (value: unknown): value is Uint8Array => value instanceof Uint8Array && value.length > pieceSize.first

/**
 * The statement that stores a piece in a setting of the transaction. Unlike a table, that needs no right, no disk and
 * no clean-up.
 */
const keepPiece = "SELECT set_config('lignum.piece_' || $1::text, encode($2, 'hex'), true) IS NULL"

/** Returns the SQL expression that concatenates the uploaded pieces whose numbers the parameter `numbers` lists. */
const joinPieces = (numbers: string): string => `(
  SELECT string_agg(decode(current_setting('lignum.piece_' || piece), 'hex'), '' ORDER BY piece)
  FROM unnest(CAST(${numbers}::text AS int[])) AS piece
)`

/** Makes the connection of a transaction upload large bytes in pieces, ahead of the statement that uses them. */
export const uploadingInPieces = (connection: SqlConnection.Connection): SqlConnection.Connection => {
  let pieces = 0
  const upload = (bytes: Uint8Array) =>
    inPieces(bytes.length, (start, size) => {
      const piece = String(pieces++)
      return Effect.as(connection.executeRaw(keepPiece, [piece, bytes.subarray(start, start + size)]), piece)
    })
  const execute: SqlConnection.Connection["execute"] = (text, values, transform) => {
    const at = values.findIndex(isLarge)
    if (at < 0) return connection.execute(text, values, transform)
    const joining = text.replace(new RegExp(`\\$${at + 1}\\b`, "g"), joinPieces)
    return Effect.flatMap(
      upload(values[at] as Uint8Array),
      (numbers) => execute(joining, values.with(at, `{${numbers.join()}}`), transform)
    )
  }
  return { ...connection, execute }
}

/** The result of `headColumns`. Both are null if there is no such row. */
export interface Head {
  /** Null, too, if the bytes must be downloaded in pieces. */
  readonly bytes: Uint8Array | null
  readonly byte_count: number | null
}

/**
 * Selects the column `bytes` of one row if it is small or on SQLite, and its length.
 *
 * @param row what follows FROM: a table and a condition
 */
export const headColumns = (sql: SqlClient.SqlClient, row: Statement.Fragment): Statement.Fragment =>
  sql.onDialectOrElse({
    pg: () => sql`(SELECT bytes FROM ${row} AND length(bytes) <= ${pieceSize.first}) AS bytes,
        (SELECT length(bytes) FROM ${row}) AS byte_count`,
    orElse: () => sql`(SELECT bytes FROM ${row}) AS bytes, NULL AS byte_count`
  })

/** Downloads what `headColumns` has left out. Returns null if the row does not exist, or is deleted meanwhile. */
export const wholeBytes = Effect.fnUntraced(function*(
  sql: SqlClient.SqlClient,
  row: Statement.Fragment,
  { byte_count: length, bytes }: Head
): Effect.fn.Return<Uint8Array | null, SqlError.SqlError> {
  if (bytes !== null || length === null) return bytes
  const rows = yield* inPieces(length, (start, size) => {
    return sql<{ piece: Uint8Array }>`SELECT substr(bytes, ${start + 1}::int, ${size}::int) AS piece FROM ${row}`
  })
  const whole = Buffer.concat(rows.flat().map(({ piece }) => piece))
  return whole.length === length ? new Uint8Array(whole.buffer, whole.byteOffset, length) : null
})
