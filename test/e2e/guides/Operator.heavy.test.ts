// @module-tag realtime
/** The commands of the pages that an operator looks things up in. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, beforeAll, it } from "@effect/vitest"
import { Effect, Exit, Layer, Redacted, Scope } from "effect"
import { once } from "node:events"
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { createServer } from "node:http"
import { join } from "node:path"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import { postgresPrograms } from "../../../src/devnet/PostgresServer.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { blocksIn, textOf } from "../documents/pages.ts"
import { guideShell, temporaryFolder } from "../examples/guideShell.ts"
import { freshDatabase, Postgres } from "../../support/postgres.ts"
import { startDevnet } from "./devnet.ts"
import { until } from "../../support/until.ts"
import { blocksOf } from "../documents/guideBlocks.ts"

let rollup, folder

beforeAll(async () => {
  const scope = Scope.makeUnsafe()
  await Effect.runPromise(
    Effect.gen(function*() {
      rollup = yield* startDevnet("stand-ins")
      folder = yield* temporaryFolder
      rollup.sendFiles(folder)
      const { run } = yield* guideShell("", folder)
      yield* rollup.fund((yield* run("lignum init --join join.json --proving-keys keys")).stdout)
    }).pipe(Scope.provide(scope))
  )
  return () => Effect.runPromise(Scope.close(scope, Exit.void))
})

const live = (name, test, options = {}) =>
  it.live(name, () => Effect.gen(test).pipe(Effect.scoped, Effect.provide(NodeServices.layer)), options)

/** Waits until the programs of a shell have printed a text so many times. */
const logged = ({ said }, text, times = 1) =>
  until(`the log has "${text}"`, said, { holds: (log) => log.split(text).length > times, every: "1 second" })

live("the requests of docs/reference/api.md get their answers", function*() {
  const [port, quotePort] = yield* freePorts(2)
  const node = yield* guideShell("", folder)
  yield* node.start(`lignum node --api-port ${port} --quote-port ${quotePort}`)
  const ask = (path) => Effect.promise(async () => (await fetch(`http://127.0.0.1:${port}/api/v1/${path}`)).json())
  const [{ to }] = (yield* until("the node knows an update", ask("state"), {
    holds: ({ forest }) => forest?.updates.length > 0,
    every: "1 second"
  })).forest.updates

  const guide = textOf("docs/reference/api.md").replaceAll(":7710", `:${port}`).replaceAll(":7700", `:${quotePort}`)
    .replaceAll("jobs/JOB", "jobs/$job").replace("updates/120", `updates/${to}`)
  const { read, follow, act, quote } = blocksOf("docs/reference/api.md", guide)
  const { run } = yield* guideShell(guide, folder)
  const withCurl = (curl, commands) => run(`curl() { ${curl}; }\n${read.split("\n")[0]}\n${commands}`)
  // A node forgets a job when its block is settled, so each attempt takes the newest one.
  const withJob = (commands) =>
    until(
      "the requests for a job succeed",
      Effect.flatMap(ask("jobs"), ([{ id }]) => withCurl(`command curl --fail "$@"`, `job=${id}\n${commands}`)),
      {
        every: "1 second"
      }
    )
  yield* withJob(read)
  // A stream has no end.
  const { stdout } = yield* withCurl(`command curl --max-time 3 "$@" || test $? = 28`, follow)
  assert.lengthOf(stdout.match(/^event: state$/gm), 2)
  assert.match((yield* run(quote)).stdout, /"Success".*"maxProverFee"/)
  yield* withJob(act)
})

live("the commands of docs/prover/money.md print a forecast and a table of rewards", function*() {
  const guide = textOf("docs/prover/money.md").replace("https://archive.example", rollup.l1)
  const { price, rewards } = blocksOf("docs/prover/money.md", guide)
  const { run } = yield* guideShell(guide, folder)
  assert.match(
    (yield* run(price)).stdout,
    /^Assumptions:[^]*workers +4 [^]*sample is too small[^]*expect a (profit|loss)/
  )
  assert.match((yield* run(rewards)).stdout, /^\w+,\w+,/)
})

live("with the variables of docs/prover/providers.md, a node asks the proxy for its provider", function*() {
  const asked = []
  const proxy = createServer().on("connect", ({ url }, socket) => {
    asked.push(url)
    socket.end("HTTP/1.1 502 Bad Gateway\r\n\r\n")
  })
  yield* Effect.acquireRelease(
    Effect.promise(() => once(proxy.listen(0, "127.0.0.1"), "listening")),
    () => Effect.sync(() => proxy.close())
  )
  const { port } = proxy.address()
  const guide = textOf("docs/prover/providers.md").replace("proxy.example:3128", `127.0.0.1:${port}`)
    .replace("\nNODE_USE_ENV_PROXY", "\nenv NODE_USE_ENV_PROXY")
  const { node } = blocksOf("docs/prover/providers.md", guide)
  const { start } = yield* guideShell(guide, folder)
  // `NO_PROXY` does not name this address of the loopback interface.
  yield* start(`${node} --l1-url https://127.0.0.2:${port}`)
  yield* until("the proxy is asked", () => asked.includes(`127.0.0.2:${port}`), { every: "1 second" })
})

live("the check of docs/rollup/proof-systems.md proves a ledger's blocks with a stand-in prover", function*() {
  const own = yield* temporaryFolder
  const keys = join(own, "keys")
  mkdirSync(keys)
  writeStandIn(keys, { protocol: 1 })
  const { text } = blocksIn(textOf("docs/rollup/proof-systems.md")).find(({ text }) =>
    text.startsWith("lignum check prover")
  )
  const { run } = yield* guideShell("", own)
  assert.include(
    (yield* run(text.replace("http://127.0.0.1:4600", rollup.ledger))).stdout,
    "verify refuses another prover"
  )
})

live("by docs/prover/hosts.md, hosts join, and join a restored database, too", function*() {
  const database = Redacted.value(yield* Effect.provide(freshDatabase, yield* Layer.build(Postgres.layer)))
  const useDatabase = (url) => writeFileSync(join(folder, "database.url"), url, { mode: 0o600 })
  useDatabase(database)
  const cluster = { database: "database.url", name: "first", listen: { host: "127.0.0.1", port: 0 } }
  const config = JSON.parse(readFileSync(join(folder, "prover.json"), "utf8"))
  writeFileSync(join(folder, "first.json"), JSON.stringify({ ...config, data: "first", cluster }), { mode: 0o600 })
  const [aboutHosts, aboutPostgres] = textOf("docs/prover/hosts.md").split("\n## Postgres\n")
  // test/devnet/demo/Cluster.heavy.test.ts runs the guide's first command.
  const hostsGuide = aboutHosts.slice(aboutHosts.indexOf("## 1. ")).replaceAll("0.0.0.0:4600", "127.0.0.1:0")
    .replaceAll(/--advertise [\w-]+\.example/g, "--advertise 127.0.0.1").replace("--workers 4", "--workers 1")

  const { hostname, password, port, username } = new URL(database)
  const restored = Object.assign(new URL(database), { pathname: "/name" }).href
  const guide = aboutPostgres
    .replace("lignum.dump postgres://user@host/name", `lignum.dump ${database}`)
    .replace("--host=host --username=user", `--host=${hostname} --username=${username}`)
    .replace("--dbname=postgres://user@host/name", `--dbname=${restored}`)
  const { dump, restore } = blocksOf("docs/prover/hosts.md", guide)
  const { run } = yield* guideShell(guide, folder)
  const variables = `export PATH="${postgresPrograms()}:$PATH" PGPORT=${port} PGPASSWORD=${password}\n`

  const [, control] = yield* Effect.scoped(Effect.gen(function*() {
    const hosts = yield* guideShell(hostsGuide, folder)
    const lines = blocksOf("docs/prover/hosts.md", hostsGuide).addHosts.split("\n")
    yield* hosts.start("lignum node --config first.json")
    yield* logged(hosts, "other hosts reach it")
    for (const line of lines) yield* hosts.start(line)
    yield* logged(hosts, "other hosts reach it", 3)
    yield* run(variables + dump)
    return lines
  }))
  yield* run(variables + restore)

  // Only the dump can tell this host the operator's configuration.
  useDatabase(restored)
  const again = yield* guideShell("", folder)
  yield* again.start(control)
  yield* logged(again, "other hosts reach it")
}, { tags: "postgres" })
