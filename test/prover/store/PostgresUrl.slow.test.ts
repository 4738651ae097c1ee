// @module-tag realtime
// @module-tag postgres
/** URLs and passwords with which psql connects. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, FileSystem, Layer, Logger, Redacted, Result } from "effect"
import { startPostgres } from "../../../src/devnet/PostgresServer.ts"
import { Database } from "../../../src/prover/store/Database.ts"
import { readLibpqUrl } from "../../../src/prover/store/postgres/LibpqUrl.ts"
import { isPrivateHost, readTransports } from "../../../src/prover/store/postgres/TlsSettings.ts"
import { layer, tryConnecting } from "../../../src/prover/store/PostgresDatabase.ts"

describe("a Postgres URL", () => {
  it.each([
    ["sslmod=verify-full", "sslmode"],
    ["ssl-mode=require", "sslmode"],
    ["sslMode=require", "sslmode"],
    ["sslmode=require&ssl_root_cert=ca.crt", "sslrootcert"],
    ["channelbinding=require", "channel_binding"]
  ])("with %s is refused", (query, meant) => {
    assert.include(Result.merge(readLibpqUrl(`postgres://user@host/name?${query}`)), `did you mean ${meant}?`)
  })

  it.each([
    ["schema=public&pgbouncer=true", ["schema", "pgbouncer"]],
    ["sslsni=1&sslcertmode=allow&gssencmode=disable", ["sslsni", "sslcertmode", "gssencmode"]],
    ["pasword=secret", ["pasword"]],
    ["password=one&half", []],
    ["ssl=true&sslmode=require&connect_timeout=5", []]
  ])("with %s is taken", (query, ignored) => {
    assert.deepStrictEqual(Result.getOrThrow(readLibpqUrl(`postgres://user@host/name?${query}`)).ignored, ignored)
  })

  // Nothing connects to these addresses.
  it.each([
    ["localhost/name", [false, "plain"]],
    ["10.1.2.3/name", [false, "plain"]],
    ["[fd12::1]/name", [false, "plain"]],
    ["203.0.113.7/name", [true]],
    ["10.1.2.3/name?host=203.0.113.7", [true]],
    ["203.0.113.7/name?sslmode=disable", ["plain"]]
  ])("at %s checks the server's certificate unless the network is private", async (place, checks) => {
    const url = new URL(`postgres://user@${place}`)
    const transports = Result.getOrThrow(readTransports(url, {}, await isPrivateHost(url)))
    assert.deepStrictEqual(transports.map((tls) => tls === false ? "plain" : tls.rejectUnauthorized), checks)
  })

  it.live("reaches the server in each of libpq's forms, and warns of a parameter without effect", () =>
    Effect.gen(function*() {
      const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped()
      const settings = { fsync: "off", unix_socket_directories: folder }
      const { port, url } = yield* startPostgres({ folder, settings })
      const run = (text: string) => Effect.flatMap(Database, ({ sql }) => sql.unsafe(text))
      const passwords = { plain: "secret", signs: "a#b?c", plus: "a+b", mail: "a@b", wide: "ｓecret" }
      const roles = Object.entries(passwords).map(([user, word]) => `ROLE ${user} LOGIN SUPERUSER PASSWORD '${word}'`)
      yield* Effect.provide(Effect.forEach(roles, (role) => run(`CREATE ${role}`)), layer(url))
      const at = `127.0.0.1:${port}`
      const connect = (rest: string) => tryConnecting(Redacted.make(`postgresql://${rest}`), Duration.minutes(1))
      yield* Effect.forEach([
        `plain:secret@${at}/postgres?options=-c%20search_path%3Dpublic&connect_timeout=50`,
        `plain:secret@${at}/postgres?options=-c+search_path%3Dpublic`,
        `plain:secret@${encodeURIComponent(folder)}:${port}/postgres`,
        `/postgres?host=${folder}&port=${port}&user=plain&password=secret`,
        `plain:secret@/postgres?host=${folder}&port=${port}`,
        `signs:a#b?c@${at}/postgres`,
        `${at}/postgres?user=plus&password=a+b`,
        `mail:a@b@${at}/postgres`,
        `${at}?dbname=postgres&user=mail&password=a@b`,
        `wide:${encodeURIComponent("ｓecret")}@${at}/postgres`
      ], connect)
      const { message } = yield* Effect.flip(connect(`signs:wrong#ｓecret@${at}/postgres`))
      assert.match(message, /the user or the password is not/)
      assert.notMatch(message, /wrong|ecret/)

      const lines: Array<string> = []
      yield* Layer.build(layer(Redacted.make(`postgres://plain:secret@${at}/postgres?schema=x`))).pipe(
        Effect.provide(Logger.layer([Logger.make(({ message }) => void lines.push(String(message)))]))
      )
      assert.deepStrictEqual(lines, ["the parameter schema of the database's URL has no effect"])
    }).pipe(Effect.provide(NodeServices.layer)))
})

it("a refused URL says how to write a password with a slash", () => {
  assert.include(Result.merge(readLibpqUrl("postgres://user:se/cret@host/name")), "encode each / as %2F")
})
