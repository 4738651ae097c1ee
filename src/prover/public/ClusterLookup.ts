/**
 * Finds in a cluster's database where a tool calls, and with which secret. The host with the role `node` serves tools.
 *
 * A tool may be older than the cluster. So it changes nothing in the database, checks no format, and reads only these
 * few values, which every later format must keep.
 */
import { Effect, Redacted, Schema } from "effect"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import type { Address, Secret } from "../../platform/net/SecureSocket.ts"
import { queryUntouched } from "../store/PostgresDatabase.ts"
import { NotAnswered } from "./RemoteLine.ts"

type Lookup<A> = Effect.Effect<A, NotAnswered | ConfigurationUnusable>

const tableQuery = "SELECT 1 AS found WHERE to_regclass('operator_config') IS NOT NULL"
const secretQuery = "SELECT body::json ->> 'secret' AS secret FROM operator_config"
const holderQuery = "SELECT address_host AS host, address_port AS port FROM role_leases " +
  "WHERE role = 'node' AND host IS NOT NULL"

const TableRow = Schema.Struct({ found: Schema.Int })
const SecretRow = Schema.Struct({ secret: Schema.Uint8ArrayFromHex })
const HolderRow = Schema.Struct({ host: Schema.String, port: Schema.Int })

const unusable = ({ message }: { readonly message: string }): ConfigurationUnusable => {
  return new ConfigurationUnusable({ path: "the option `database`", reason: message })
}

/**
 * Runs a query, and decodes its first row. Fails with `NotAnswered` if there is none.
 *
 * @param absent the message for that case
 */
const firstRow = Effect.fnUntraced(function*<A>(
  url: Redacted.Redacted<string>,
  query: string,
  Row: Schema.Codec<A, unknown>,
  absent: string
): Effect.fn.Return<A, NotAnswered | ConfigurationUnusable> {
  const [rows] = yield* Effect.mapError(queryUntouched(url, [query]), (error) => {
    return error.isTransient ? new NotAnswered({ message: error.message }) : unusable(error)
  })
  const [row] = yield* Effect.mapError(Schema.decodeUnknownEffect(Schema.Array(Row))(rows), unusable)
  return row ?? (yield* new NotAnswered({ message: absent }))
})

/** Reads the cluster's secret from its database. Fails with `NotAnswered` if no cluster has been started there. */
export const secretIn = (url: Redacted.Redacted<string>): Lookup<Secret> => {
  const absent = "no cluster has been started on this database"
  return firstRow(url, tableQuery, TableRow, absent).pipe(
    Effect.andThen(firstRow(url, secretQuery, SecretRow, absent)),
    Effect.map(({ secret }) => Redacted.make(secret))
  )
}

/** Reads the address of the host that holds the role `node`. Fails with `NotAnswered` if no host does. */
export const addressIn = (url: Redacted.Redacted<string>): Lookup<Address> => {
  return firstRow(url, holderQuery, HolderRow, "the cluster has no running control host")
}
