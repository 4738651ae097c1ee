// @module-tag realtime
// @module-tag postgres
// @module-tag openssl
import { assert, describe, it } from "@effect/vitest"
import { Context, Duration, Effect, Exit, Fiber, Layer, ManagedRuntime, Redacted, Stream } from "effect"
import { chmodSync, copyFileSync, mkdirSync } from "node:fs"
import { createServer } from "node:http"
import { afterAll, afterEach, beforeEach, vi } from "vitest"
import { exitCode } from "../../../src/platform/process/RunMain.ts"
import { databaseCheck } from "../../../src/prover/checks/DatabaseCheck.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import * as PostgresDatabase from "../../../src/prover/store/PostgresDatabase.ts"
import { makeStoreTables } from "../../../src/prover/store/StoreTables.ts"
import { Postgres } from "../../support/postgres.ts"
import { Managed, psql } from "./managed.ts"

const runtime = ManagedRuntime.make(Managed.layer)
afterAll(() => runtime.dispose())
// Neither client may find the certificates of the user who runs the tests.
beforeEach(() => void vi.stubEnv("HOME", "/nonexistent"))
afterEach(() => void vi.unstubAllEnvs())

const test = (name: string, body, tags: Array<string> = []) =>
  it(name, { tags }, () => runtime.runPromise(Effect.scoped(Effect.flatMap(Managed, Effect.fnUntraced(body)))))

const build = (url: string) => Layer.build(Layer.fresh(PostgresDatabase.layer(Redacted.make(url))))
const open = (url: string) => Effect.map(build(url), (built) => Context.get(built, Database))
const refusal = (url: string) => Effect.flip(PostgresDatabase.tryConnecting(Redacted.make(url), Duration.minutes(1)))

const expectLasting = Effect.fnUntraced(function*(url: string, words: RegExp) {
  const error = yield* refusal(url)
  assert.match(error.message, words)
  assert.notInclude(error.message, "secret")
  assert.strictEqual(exitCode(Exit.fail(error)), 2, error.message)
})

const transport = "SELECT CASE WHEN ssl THEN 'tls' ELSE 'plain' END FROM pg_stat_ssl WHERE pid = pg_backend_pid()"

/** How lignum connects, which must be how psql does. */
const expectTransport = Effect.fnUntraced(function*(url: string, expected: string, variables: object = {}) {
  const outcome = yield* Effect.flatMap(open(url), ({ sql }) => sql.unsafe(transport).values).pipe(
    Effect.match({ onSuccess: ([[way]]) => way, onFailure: (error) => error.isTransient ? error.message : "refused" }),
    Effect.scoped
  )
  const ofLibpq = psql(url, transport, variables).stdout.trim() || "refused"
  assert.deepStrictEqual({ url, lignum: outcome, psql: ofLibpq }, { url, lignum: expected, psql: expected })
})

describe("TLS to Postgres", () => {
  test("each sslmode connects as with libpq", function*({ asOwner, at, urlOf }) {
    for (const name of ["either", "tlsonly", "plainonly"]) asOwner(`CREATE DATABASE ${name} OWNER prover`)
    const ca = `sslrootcert=${at("ca.crt")}`
    const other = `sslrootcert=${at("other.crt")}`
    const table = {
      "": ["tls", "tls", "plain"],
      "sslmode=disable": ["plain", "refused", "plain"],
      "sslmode=allow": ["plain", "tls", "plain"],
      "sslmode=prefer": ["tls", "tls", "plain"],
      "sslmode=require": ["tls", "tls", "refused"],
      "ssl=true": ["tls", "tls", "refused"],
      [`sslmode=verify-ca&${ca}`]: ["tls", "tls", "refused"],
      [`sslmode=verify-full&${ca}`]: ["tls", "tls", "refused"],
      [`sslmode=prefer&${other}`]: ["plain", "refused"],
      [`sslmode=require&${other}`]: ["refused"],
      [`sslmode=verify-ca&${other}`]: ["refused"],
      [`sslmode=verify-ca&${ca}&host=localhost`]: ["tls"],
      [`sslmode=verify-full&${ca}&host=localhost`]: ["refused"],
      "sslmode=verify-ca": ["refused"],
      "sslmode=verify-full": ["refused"],
      "sslmode=verify-full&sslrootcert=system": ["refused"],
      "sslmode=required": ["refused"]
    }
    for (const [query, outcomes] of Object.entries(table)) {
      for (const [i, outcome] of outcomes.entries()) {
        yield* expectTransport(urlOf(`${["either", "tlsonly", "plainonly"][i]}?${query}`), outcome)
      }
    }
  })

  test("a server without TLS is used unless the URL demands it", function*() {
    const url = Redacted.value(Context.get(yield* Layer.build(Postgres.layer), Postgres).url)
    yield* expectTransport(url, "plain")
    yield* expectTransport(`${url}?sslmode=require`, "refused")
    yield* expectLasting(`${url}?sslmode=require`, /the server offers no TLS/)
  })

  test("libpq's variables and files are the defaults", function*({ asOwner, at, urlOf }) {
    asOwner("CREATE DATABASE defaults OWNER prover")
    mkdirSync(at(".postgresql"))
    copyFileSync(at("ca.crt"), at(".postgresql/root.crt"))
    for (
      const [variables, outcome] of [
        [{ PGSSLMODE: "verify-full" }, "refused"],
        [{ PGSSLMODE: "verify-full", HOME: at("") }, "tls"],
        [{ PGSSLMODE: "verify-full", HOME: at(""), PGSSLROOTCERT: at("other.crt") }, "refused"]
      ] as const
    ) {
      for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value)
      yield* expectTransport(urlOf("defaults"), outcome, variables)
    }
    yield* expectTransport(urlOf("defaults?sslmode=disable"), "plain", { PGSSLMODE: "verify-full" })
  })

  test("a client certificate replaces the password", function*({ asOwner, at, urlOf }) {
    asOwner("CREATE DATABASE certified OWNER prover")
    copyFileSync(at("client.key"), at("my.key"))
    chmodSync(at("my.key"), 0o600)
    const url = urlOf(`certified?sslcert=${at("client.crt")}&sslkey=${at("my.key")}`).replace(":secret", "")
    yield* expectTransport(url, "tls")
    yield* expectLasting(urlOf("certified"), /sslcert.*the server says: connection requires a valid client certificate/)
    chmodSync(at("my.key"), 0o644)
    yield* expectTransport(`${url}&sslmode=require`, "refused")
    yield* expectLasting(url, /other users may read sslkey .*my\.key; run chmod 600/)
  })

  test("a refusal says what is wrong with the certificates", function*({ at, urlOf }) {
    const refusals = {
      "sslmode=verify-full": /not trusted \(.+\); set sslrootcert to the file of the provider's CA/,
      "sslmode=require&channel_binding=require": /its certificate is not trusted/,
      [`sslmode=verify-full&sslrootcert=${at("ca.crt")}&host=localhost`]: /its certificate is for another host/,
      [`sslmode=verify-ca&sslrootcert=${at("none")}`]:
        /cannot read sslrootcert .*none: the file or folder does not exist/,
      [`sslmode=verify-ca&sslrootcert=${at("hba.conf")}`]: /hba\.conf holds no certificate/,
      "sslmode=prefer&sslrootcert=system": /needs sslmode=verify-full/,
      "sslmode=require&sslrootcert=system": /its certificate is not trusted/,
      "sslmode=on": /sslmode is "on", but must be one of disable, allow/
    }
    for (const [query, words] of Object.entries(refusals)) yield* expectLasting(urlOf(`postgres?${query}`), words)
  })
})

describe("a user with few rights", () => {
  test("is told which right it lacks, and needs only that one", function*({ asOwner, urlOf }) {
    asOwner("CREATE DATABASE shared")
    asOwner("REVOKE CREATE ON SCHEMA public FROM PUBLIC", "shared")
    const url = urlOf("shared")
    const { _tag, reason } = yield* databaseCheck(Redacted.make(url)).look
    assert.strictEqual(_tag, "DatabaseRefuses")
    assert.match(reason, /^the user prover may not create tables/)
    asOwner(reason.split("run: ")[1], "shared")
    assert.isUndefined(yield* databaseCheck(Redacted.make(url)).look)
    yield* Effect.provide(makeStoreTables, yield* build(url))
  })

  test("is told that another user's tables are in the way", function*({ asOwner, urlOf }) {
    asOwner("CREATE DATABASE taken OWNER prover")
    asOwner("CREATE TABLE secrets (); GRANT ALL ON SCHEMA public TO prover", "taken")
    const { read, sql } = yield* open(urlOf("taken"))
    assert.strictEqual(exitCode(yield* Effect.exit(Effect.orDie(read(sql`SELECT * FROM secrets`)))), 2)
    asOwner("CREATE TABLE jobs ()", "taken")
    yield* expectLasting(urlOf("taken"), /may not read and write the table jobs/)
  })
})

describe("faults of the server", () => {
  test("a lasting one has the server's own words", function*({ asOwner, urlOf }) {
    asOwner("CREATE DATABASE closed")
    asOwner("REVOKE CONNECT ON DATABASE closed FROM PUBLIC")
    yield* expectLasting(urlOf("closed"), /the server says: permission denied for database "closed"/)
    yield* expectLasting(urlOf("postgres").replace("secret", "x"), /password authentication failed for user "prover"/)
    yield* expectLasting(urlOf("postgres?options=-c%20colour%3Dred"), /unrecognized configuration parameter "colour"/)
  })

  test("another program on the port is a lasting one", function*({ urlOf }) {
    const web = createServer()
    yield* Effect.addFinalizer(() => Effect.sync(() => web.close()))
    yield* Effect.callback((resume) => void web.listen(0, "127.0.0.1", () => resume(Effect.void)))
    yield* expectLasting(urlOf("postgres", web.address().port), /what answers there is not Postgres/)
  })

  test("a host waits for a free connection, and for a replica to take over", function*({ asOwner, urlOf }) {
    asOwner("CREATE DATABASE busy OWNER prover CONNECTION LIMIT 0")
    assert.deepInclude(yield* refusal(urlOf("busy")), {
      isTransient: true,
      serverSays: "too many connections for database \"busy\""
    })
    asOwner("ALTER DATABASE busy CONNECTION LIMIT -1; ALTER DATABASE busy SET default_transaction_read_only = on")
    const { isTransient, reason } = yield* refusal(urlOf("busy"))
    assert.deepStrictEqual([isTransient, /read-only/.test(reason)], [true, true])
  })

  test("a running host waits while its password is refused", function*({ asOwner, server }) {
    asOwner("CREATE ROLE rotated LOGIN PASSWORD 'old'")
    asOwner("CREATE DATABASE rotated OWNER rotated")
    const { read, sql, trouble } = yield* open(`postgres://rotated:old@127.0.0.1:${server.port}/rotated`)
    asOwner("ALTER ROLE rotated PASSWORD 'new'")
    yield* Effect.andThen(server.stop, server.startAgain)
    const asking = yield* Effect.forkChild(read(sql`SELECT 1 AS one`))
    yield* Effect.repeat(Effect.delay(trouble, "20 millis"), {
      until: (why) => /password authentication failed/.test(why)
    })
    asOwner("ALTER ROLE rotated PASSWORD 'old'")
    assert.deepStrictEqual(yield* Fiber.join(asking), [{ one: 1 }])
  })
})

describe("PgBouncer", () => {
  test(
    "with its defaults, every session has lignum's settings, and news arrives",
    function*({ asOwner, pooler, urlOf }) {
      asOwner("CREATE DATABASE pooled OWNER prover")
      const url = urlOf("pooled", yield* pooler())
      assert.isUndefined(yield* databaseCheck(Redacted.make(url)).look)
      const { commit, news, sql } = yield* open(url)
      const limit = sql`SELECT current_setting('idle_in_transaction_session_timeout'), pg_sleep(0.05)::text`.values
      const limits = yield* Effect.all([limit, limit, sql.withTransaction(limit), limit], { concurrency: 4 })
      assert.deepStrictEqual(limits.map(([[value]]) => value), ["2s", "2s", "2s", "2s"])
      const heard = yield* news("roles")
      const tell = commit(Effect.succeed({ result: undefined, news: [["roles", "hello"]] }))
      yield* Effect.forkScoped(Effect.forever(Effect.delay(tell, "50 millis")))
      yield* Stream.runHead(Stream.filter(heard, (payload) => payload === "hello"))
    },
    ["pgbouncer"]
  )

  test("a mode that shares sessions is refused", function*({ asOwner, pooler, urlOf }) {
    asOwner("CREATE DATABASE multiplexed OWNER prover")
    const transactions = "pool_mode = transaction"
    for (const settings of [
      [transactions],
      [transactions, "server_round_robin = 1", "min_pool_size = 2"],
      ["pool_mode = statement"]
    ]) {
      const url = urlOf("multiplexed", yield* pooler(...settings))
      yield* expectLasting(url, /its pooler shares sessions.*set pool_mode = session/)
      assert.strictEqual(psql(url, "SHOW enable_seqscan").stdout.trim(), "on", "other clients notice nothing")
    }
  }, ["pgbouncer"])

  test("its refusals are lasting, and a full pool is not", function*({ asOwner, pooler, urlOf }) {
    asOwner("CREATE DATABASE crowded OWNER prover")
    const port = yield* pooler()
    yield* expectLasting(
      urlOf("crowded", port).replace("secret", "x"),
      /the user or the password.*authentication failed/
    )
    yield* expectLasting(urlOf("none", port), /no database of that name/)
    yield* expectLasting(urlOf("crowded?options=-c%20colour%3Dred", port), /unsupported startup parameter/)
    const full = yield* refusal(urlOf("crowded", yield* pooler("max_client_conn = 1")))
    assert.deepStrictEqual([full.isTransient, /max_client_conn/.test(full.message)], [true, true])
  }, ["pgbouncer"])
})
