// @module-tag realtime
// @module-tag postgres
// @module-tag openssl
/** What a running process does when its database's address leads somewhere else, or the server changes. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Context, Duration, Effect, Fiber, Layer, ManagedRuntime, Redacted, Stream } from "effect"
import { afterAll } from "vitest"
import { currentFormat } from "../../../src/platform/formats/Format.ts"
import * as SharedConfig from "../../../src/prover/cluster/SharedConfig.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import * as PostgresDatabase from "../../../src/prover/store/PostgresDatabase.ts"
import { until } from "../../support/until.ts"
import { Managed, psql } from "./managed.ts"
import { movingAddress } from "../../support/movingAddress.ts"
import { switchingPostgres } from "./switchover.ts"

const runtime = ManagedRuntime.make(Layer.merge(Managed.layer, NodeServices.layer))
afterAll(() => runtime.dispose())

const test = (name: string, body, tags: Array<string> = []) =>
  it(name, { tags }, () => runtime.runPromise(Effect.scoped(Effect.flatMap(Managed, Effect.fnUntraced(body)))))

const open = Effect.fnUntraced(function*(url: string) {
  const context = yield* Layer.build(Layer.fresh(PostgresDatabase.layer(Redacted.make(url))))
  const database = Context.get(context, Database)
  const { commit, news, sql, trouble } = database
  yield* sql`CREATE TABLE written (n INTEGER)`
  const write = commit(
    Effect.as(sql`INSERT INTO written VALUES (1)`, { result: undefined, news: [["roles", "written"]] as const })
  )
  /** Starts a write, and waits until it waits for this reason. Returns what waits for its end. */
  const waitsBecause = Effect.fnUntraced(function*(reason: RegExp) {
    const writing = yield* Effect.forkScoped(write)
    yield* until(`a write waits because of ${reason}`, trouble, {
      holds: (why) => reason.test(why),
      every: "20 millis",
      within: "1 minute"
    })
    return Effect.timeout(Fiber.join(writing), "1 minute")
  })
  const hearsNews = Effect.gen(function*() {
    const heard = yield* news("roles")
    yield* Effect.forkScoped(Effect.forever(Effect.delay(write, "50 millis")))
    yield* Effect.timeout(Stream.runHead(Stream.filter(heard, (payload) => payload === "written")), "1 minute")
  }).pipe(Effect.scoped)
  return { ...database, context, hearsNews, waitsBecause, write }
})

const hangUpOn = (name: string) =>
  `SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE datname = '${name}'`

describe("a process that uses Postgres", () => {
  test(
    "leaves a primary that was made read-only in place, with its locks and its listener",
    function*({ asOwner, server, urlOf }) {
      asOwner("CREATE DATABASE frozen OWNER prover")
      const { hearsNews, sql, waitsBecause } = yield* open(urlOf("frozen"))
      yield* (yield* sql.reserve).executeRaw("SELECT pg_advisory_lock(1)", [])
      const ask = (query: string) => psql(Redacted.value(server.url), query).stdout.trim()
      const makeReadOnly = Effect.fnUntraced(function*(value: string) {
        asOwner(`ALTER SYSTEM SET default_transaction_read_only = ${value}`)
        asOwner("SELECT pg_reload_conf()")
        yield* until("the setting holds", () => ask("SHOW transaction_read_only") === value)
      })
      yield* makeReadOnly("on")
      const written = yield* waitsBecause(/default_transaction_read_only is on/)
      yield* until("the lock is free", () => ask("SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'") === "0")
      yield* makeReadOnly("off")
      yield* Effect.andThen(written, hearsNews)
    }
  )

  test("closes its sessions on a server that still works, once a new one leads to another", function*({ server }) {
    const { address, first } = yield* switchingPostgres
    for (const { url } of [first, server])
      psql(Redacted.value(url), "CREATE ROLE mover LOGIN SUPERUSER PASSWORD 'secret'")
    const { read, sql } = yield* open(`postgres://mover:secret@127.0.0.1:${address.port}/postgres`)
    address.to = server.port
    const port = read(sql`SELECT current_setting('port') AS port, pg_sleep(0.1)::text`)
    yield* Effect.all([port, port, port, port], { concurrency: 4 })
    const sessions = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'lignum'"
    yield* until(
      "the old server has no session",
      () => psql(Redacted.value(first.url), sessions).stdout.trim() === "0",
      { within: "20 seconds" }
    )
    assert.strictEqual((yield* port)[0].port, String(server.port))
  })

  test("waits while the database has a newer format, or is not its cluster's", function*({ asOwner, urlOf }) {
    asOwner("CREATE DATABASE replaced OWNER prover")
    const { context, waitsBecause } = yield* open(urlOf("replaced"))
    const own = { deployment: { chainId: 1, registry: `0x${"1".repeat(40)}` }, secret: "01" }
    const publish = (config: object) =>
      `DELETE FROM operator_config; INSERT INTO operator_config VALUES ('${JSON.stringify(config)}')`
    const create = `CREATE TABLE operator_config (body TEXT); ${publish(own)}`
    const change = (statement: string) => assert.strictEqual(psql(urlOf("replaced"), statement).status, 0)
    change(create)
    yield* Effect.provideContext(SharedConfig.stayWith({ ...own, secret: Uint8Array.of(1) } as any), context)
    for (
      const [fault, reason, cure] of [
        [
          `CREATE TABLE lignum_format AS SELECT ${currentFormat + 1} AS format`,
          /a newer version/,
          "DROP TABLE lignum_format"
        ],
        [publish({ ...own, deployment: { ...own.deployment, chainId: 2 } }), /data of another rollup/, publish(own)],
        [publish({ ...own, secret: "02" }), /data of another cluster/, publish(own)],
        ["DROP TABLE operator_config", /no operator's configuration/, create]
      ] as const
    ) {
      change(fault)
      asOwner(hangUpOn("replaced"))
      const written = yield* waitsBecause(reason)
      change(cure)
      yield* written
    }
  })

  test("repeats a whole transaction whose connection breaks during a read in it", function*({ asOwner, urlOf }) {
    asOwner("CREATE DATABASE nested OWNER prover")
    const { commit, read, sql } = yield* open(urlOf("nested"))
    let attempts = 0
    const work = Effect.suspend(() => {
      if (attempts++ === 0) asOwner(hangUpOn("nested"))
      return Effect.as(read(sql`SELECT 1`), { result: undefined, news: [] })
    })
    yield* Effect.timeout(commit(work), "20 seconds")
    assert.strictEqual(attempts, 2)
  })

  test("waits while a pooler shares sessions", function*({ asOwner, pooler, server, urlOf }) {
    asOwner("CREATE DATABASE shared OWNER prover")
    const address = yield* movingAddress(server.port)
    const { hearsNews, waitsBecause } = yield* open(urlOf("shared", address.port))
    address.to = yield* pooler("pool_mode = transaction")
    asOwner(hangUpOn("shared"))
    const written = yield* waitsBecause(/its pooler shares sessions/)
    address.to = yield* pooler()
    yield* Effect.andThen(written, hearsNews)
  }, ["pgbouncer"])

  test("refuses an address that leads to several poolers that share sessions", function*({ asOwner, pooler, urlOf }) {
    asOwner("CREATE DATABASE balanced OWNER prover")
    const ports = [yield* pooler("pool_mode = transaction"), yield* pooler("pool_mode = transaction")]
    const address = yield* movingAddress(ports[0])
    Object.defineProperty(address, "to", { get: () => ports.reverse()[0] })
    const url = Redacted.make(`${urlOf("balanced", address.port)}?sslmode=disable`)
    for (let attempt = 0; attempt < 2; attempt++) {
      const refusal = yield* Effect.flip(PostgresDatabase.tryConnecting(url, Duration.minutes(1)))
      assert.match(refusal.message, /its pooler shares sessions/)
    }
  }, ["pgbouncer"])

  test("makes a pooler give up its read-only connections", function*({ asOwner, pooler, urlOf }) {
    asOwner("CREATE DATABASE kept OWNER prover")
    const { waitsBecause } = yield* open(urlOf("kept", yield* pooler()))
    // A session keeps this setting for life, as it keeps its server.
    asOwner("ALTER DATABASE kept SET default_transaction_read_only = on")
    asOwner(hangUpOn("kept"))
    const written = yield* waitsBecause(/read-only/)
    asOwner("ALTER DATABASE kept RESET default_transaction_read_only")
    yield* written
  }, ["pgbouncer"])
})
