/** A Postgres as providers offer it: TLS under a CA of its own, a user without special rights, and PgBouncer. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Context, Effect, FileSystem, Layer, Redacted } from "effect"
import { execFileSync, spawnSync } from "node:child_process"
import { chmodSync, chownSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { postgresPrograms, startPostgres } from "../../../src/devnet/PostgresServer.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { runWatched } from "../../../src/platform/process/Watched.ts"
import { pgbouncerProgram } from "../../support/programs.ts"

/** Neither server runs as root. */
const user = process.getuid() === 0 ? { uid: 65_534, gid: 65_534 } : undefined

const makeCertificates = (folder: string) => {
  const make = (name: string, subject: string, ...flags: Array<string>) =>
    execFileSync("openssl", [
      ...`req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${name}.key -out ${name}.crt`.split(" "),
      "-subj",
      `/CN=${subject}`,
      ...flags
    ], { cwd: folder, stdio: "pipe", ...user })
  const signed = "-CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE".split(" ")
  make("ca", "provider")
  make("other", "another provider")
  make("server", "db", ...signed, "-addext", "subjectAltName=IP:127.0.0.1")
  make("client", "prover", ...signed)
}

/** A database's name says how it can be reached. */
const access = `
  hostnossl tlsonly all all reject
  hostssl plainonly all all reject
  hostssl certified all all cert
  hostnossl certified all all reject
  host all all 127.0.0.1/32 scram-sha-256
`

export const psql = (url: string, statement: string, env: object = {}) =>
  spawnSync(join(postgresPrograms(), "psql"), ["-XAtw", url, "-c", statement], {
    encoding: "utf8",
    env: { PATH: process.env.PATH, HOME: process.env.HOME, ...env }
  })

const startPooler = Effect.fnUntraced(function*(folder: string, postgres: number, settings: ReadonlyArray<string>) {
  const [port] = yield* freePorts(1)
  const file = join(folder, `${port}.ini`)
  const users = join(folder, "users")
  writeFileSync(users, `"prover" "secret"\n`, { mode: 0o644 })
  const ini = `[databases]
* = host=127.0.0.1 port=${postgres}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = ${users}
${settings.join("\n")}
`
  writeFileSync(file, ini, { mode: 0o644 })
  const { stderr } = yield* runWatched([pgbouncerProgram(), file], { user })
  yield* Effect.callback((resume) => {
    let log = ""
    stderr.on("data", (chunk) => /process up/.test(log += chunk) && resume(Effect.void))
    stderr.once("end", () => resume(Effect.die(new Error(log))))
  })
  return port
})

const start = Effect.gen(function*() {
  const folder = yield* (yield* FileSystem.FileSystem).makeTempDirectoryScoped({ prefix: "lignum-managed-" })
  const at = (name: string) => join(folder, name)
  chmodSync(folder, 0o755)
  if (user !== undefined) chownSync(folder, user.uid, user.gid)
  makeCertificates(folder)
  writeFileSync(at("hba.conf"), access, { mode: 0o644 })
  const tls = { ssl: "on", ssl_cert_file: at("server.crt"), ssl_key_file: at("server.key"), ssl_ca_file: at("ca.crt") }
  const server = yield* startPostgres({ folder, settings: { ...tls, hba_file: at("hba.conf"), fsync: "off" } })
  const asOwner = (statement: string, database = "postgres") => {
    const { status, stderr } = psql(Redacted.value(server.url).replace(/postgres$/, database), statement)
    if (status !== 0) throw new Error(stderr)
  }
  asOwner("CREATE ROLE prover LOGIN PASSWORD 'secret'")
  return {
    server,
    at,
    asOwner,
    /** The URL of the user `prover`. `rest` is the database's name, and may have a query. */
    urlOf: (rest: string, port = server.port) => `postgres://prover:secret@127.0.0.1:${port}/${rest}`,
    /** Starts a PgBouncer with its defaults and these settings, and returns its port. */
    pooler: (...settings: Array<string>) => startPooler(folder, server.port, settings)
  }
})

export class Managed extends Context.Service<Managed, Effect.Success<typeof start>>()("test/Managed") {
  static readonly layer = Layer.effect(Managed, start).pipe(Layer.provide(NodeServices.layer), Layer.orDie)
}
