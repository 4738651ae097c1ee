/**
 * Runs the PostgreSQL that is installed on this machine, as a child process that ends when this process ends, even if
 * it is killed. Acknowledged data survives that, and a power failure.
 */
import { Effect, Exit, FileSystem, Redacted, Schema, Scope } from "effect"
import { spawn } from "node:child_process"
import { randomBytes } from "node:crypto"
import { existsSync, readdirSync, realpathSync } from "node:fs"
import { delimiter, dirname, join, resolve } from "node:path"
import { freePorts } from "../platform/net/FreePorts.ts"
import { runWatched } from "../platform/process/Watched.ts"
import { retry } from "../platform/telemetry/Retry.ts"

/** Postgres did not start. The message includes its output. */
export class PostgresFailed
  extends Schema.TaggedError<PostgresFailed>()("PostgresFailed", { folder: Schema.String, output: Schema.String })
{
  override get message() {
    const said = this.output.split("\n").map((line) => line.trim()).filter((line) => line !== "")
    return `Postgres did not start in ${this.folder}: ${said.slice(-3).join(" ") || "no output"}`
  }
}

/** No PostgreSQL was found on this machine. */
export class PostgresMissing extends Schema.TaggedError<PostgresMissing>()("PostgresMissing", {}) {
  override get message() {
    return "PostgreSQL is not installed: install version 14 or later, for example the package postgresql of Debian or conda-forge"
  }
}

/** A running server with one database, which is empty at first. It can be stopped and restarted on the same port. */
export interface PostgresServer {
  /** `postgres://…`, including the password. */
  readonly url: Redacted.Redacted<string>
  readonly port: number
  /** Kills the server, as in a power failure. */
  readonly crash: Effect.Effect<void>
  /** Shuts the server down cleanly, without waiting for its clients. */
  readonly stop: Effect.Effect<void>
  /** Restarts the server after a crash or a shutdown, with all acknowledged data. */
  readonly startAgain: Effect.Effect<void>
}

const superuser = "lignum"

/** Postgres refuses to run as root, so it then runs as the user `nobody`. */
const nobody = { uid: 65_534, gid: 65_534 }

const user = process.getuid?.() === 0 ? nobody : undefined

/**
 * Finds the folder with the programs of the PostgreSQL that is installed here: the one on PATH, or else the newest from
 * Debian's packages, which are not on PATH.
 */
export const postgresPrograms = (): string | undefined => {
  const debian = "/usr/lib/postgresql"
  const versions = existsSync(debian) ? readdirSync(debian).toSorted((left, right) => Number(right) - Number(left)) : []
  const folders = [
    ...(process.env.PATH ?? "").split(delimiter),
    ...versions.map((version) => join(debian, version, "bin"))
  ]
  const found = folders.map((folder) => join(folder, "postgres")).find((program) => existsSync(program))
  // A link on PATH may have no initdb beside it.
  return found === undefined ? undefined : dirname(realpathSync(found))
}

const run = (program: string, args: ReadonlyArray<string>, cwd: string) =>
  Effect.callback<string, string>((resume) => {
    const child = spawn(program, args, { ...user, cwd, env: { ...process.env, LC_ALL: "C" } })
    let output = ""
    child.stdout.on("data", (chunk: Buffer) => (output += chunk.toString()))
    child.stderr.on("data", (chunk: Buffer) => (output += chunk.toString()))
    child.once("error", (error: NodeJS.ErrnoException) =>
      resume(Effect.fail(
        error.code === "EACCES" && user !== undefined
          ? "it runs as the user nobody, who cannot enter a folder above: run chmod o+x on those folders, or choose another folder"
          : error.message
      )))
    child.once("close", (code) => resume(code === 0 ? Effect.succeed(output) : Effect.fail(output)))
  })

/** Creates the database's folder. A new random password is stored beside it. */
const initialise = Effect.fnUntraced(function*(folder: string, programs: string) {
  const fs = yield* FileSystem.FileSystem
  const passwordFile = join(folder, "password")
  if (!existsSync(join(folder, "data", "PG_VERSION"))) {
    yield* Effect.orDie(fs.writeFileString(passwordFile, randomBytes(16).toString("hex"), { mode: 0o600 }))
    if (user !== undefined) yield* Effect.orDie(fs.chown(passwordFile, user.uid, user.gid))
    const flags = [
      "-D",
      join(folder, "data"),
      "-U",
      superuser,
      `--pwfile=${passwordFile}`,
      "--auth=scram-sha-256",
      "--encoding=UTF8",
      "--locale=C"
    ]
    yield* Effect.mapError(
      run(join(programs, "initdb"), flags, folder),
      (output) => new PostgresFailed({ folder, output })
    )
  }
  return (yield* Effect.orDie(fs.readFileString(passwordFile))).trim()
})

/** Runs the server until the scope closes. */
const runServer = Effect.fnUntraced(function*(
  folder: string,
  command: readonly [string, ...Array<string>]
): Effect.fn.Return<void, PostgresFailed, Scope.Scope> {
  // SIGINT is Postgres's fast shutdown, which does not wait for clients.
  const child = yield* runWatched(command, { signal: "INT", user, env: { ...process.env, LC_ALL: "C" } })
  yield* Effect.callback<void, PostgresFailed>((resume) => {
    let output = ""
    child.stdout.resume()
    child.stderr.on("data", (chunk: Buffer) => {
      output = (output + chunk.toString()).slice(-4_096)
      if (!output.includes("database system is ready to accept connections")) return
      child.stderr.removeAllListeners("data").resume()
      resume(Effect.void)
    })
    child.once("exit", () => resume(Effect.fail(new PostgresFailed({ folder, output }))))
  })
})

/**
 * Starts a server, and stops it when the scope closes. It listens on loopback only.
 *
 * @param options.folder the server's folder. An existing database in it is used again. If this process runs as root,
 * other users must be able to enter all folders above it.
 * @param options.settings settings of postgresql.conf, by name
 */
export const startPostgres = Effect.fnUntraced(function*(options: {
  readonly folder: string
  readonly settings?: Readonly<Record<string, string>>
}): Effect.fn.Return<PostgresServer, PostgresFailed | PostgresMissing, FileSystem.FileSystem | Scope.Scope> {
  const fs = yield* FileSystem.FileSystem
  const folder = resolve(options.folder)
  const programs = postgresPrograms()
  if (programs === undefined) return yield* new PostgresMissing()
  yield* Effect.orDie(fs.makeDirectory(folder, { recursive: true }))
  if (user !== undefined) {
    yield* Effect.orDie(Effect.andThen(fs.chown(folder, user.uid, user.gid), fs.chmod(folder, 0o755)))
  }
  const password = yield* initialise(folder, programs)
  const port = (yield* freePorts(1))[0]!
  const settings = {
    listen_addresses: "127.0.0.1",
    port: `${port}`,
    unix_socket_directories: "",
    timezone: "UTC",
    ...options.settings
  }
  const data = join(folder, "data")
  const flags = Object.entries(settings).flatMap(([name, value]) => ["-c", `${name}=${value}`])
  const outer = yield* Effect.scope
  let life = yield* Scope.fork(outer)
  const run = Effect.suspend(() =>
    Scope.provide(runServer(folder, [join(programs, "postgres"), "-D", data, ...flags]), life)
  )
  yield* run
  const pid = Effect.map(
    Effect.orDie(fs.readFileString(join(data, "postmaster.pid"))),
    (text) => Number(text.split("\n", 1)[0])
  )
  const stop = Effect.suspend(() => Scope.close(life, Exit.void))
  return {
    url: Redacted.make(`postgres://${superuser}:${password}@127.0.0.1:${port}/postgres`),
    port,
    crash: Effect.andThen(Effect.flatMap(pid, (number) => Effect.sync(() => process.kill(number, "SIGKILL"))), stop),
    stop,
    startAgain: Effect.gen(function*() {
      life = yield* Scope.fork(outer)
      // After a crash, the remaining processes of the old server must end first.
      yield* Effect.orDie(retry(run, { what: "start Postgres again", pause: "200 millis", times: 100 }))
    })
  }
})
