// @module-tag realtime
/** A project that has installed the tarball embeds nodes, follows them, and tests them. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, beforeAll, it } from "@effect/vitest"
import { Effect, Fiber, Redacted, Stream } from "effect"
import { chmodSync, copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { dirname, join } from "node:path"
import manifest from "../../../package.json" with { type: "json" }
import { operatorAccount } from "../../../src/devnet/Chain.ts"
import { startDevnet } from "../../../src/devnet/Devnet.ts"
import { defaultDevnet, defaultPolicy } from "../../../src/devnet/DevnetConfig.ts"
import { joinFile } from "../../../src/devnet/Joining.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { until } from "../../support/until.ts"
import { libraryPrograms, packClone, shellIn, strictly, strictlyInPlace } from "./user.ts"

const folder = mkdtempSync(join(tmpdir(), "lignum-embed-"))
const project = join(folder, "project")
const shell = shellIn(project, { programs: [dirname(process.execPath)] })

beforeAll(async () => {
  const { tarball } = await packClone(join(folder, "clone"))
  const versions = { ...manifest.dependencies, ...manifest.devDependencies }
  const tools = ["effect", "vitest", "@effect/vitest", "typescript"].map((name) => `${name}@${versions[name]}`)
  await shell.run(`npm init --yes && npm pkg set type=module && npm install ../clone/${tarball} ${tools.join(" ")}`)
  return () => rmSync(folder, { recursive: true })
})

it("the example passes, and a strict compiler finds no error in any declaration", async () => {
  await shell.run(`cp node_modules/lignum/examples/testing/setting.test.ts .
    npx tsc ${strictly.join(" ")} --noEmit setting.test.ts`)
  const { stderr, stdout } = await shell.attempt("npx vitest run --no-color setting")
  assert.match(stdout, /Tests +6 passed \(6\)/, stderr)
})

/** It calls no `process.exit`, so it ends only if the nodes have left nothing open. */
const twoNodes = (ports: ReadonlyArray<number>): string => `
import { Context, Effect, Layer, Stream } from "effect"
import { Prover } from "lignum/prover"

const addresses = ${JSON.stringify(ports.map((port) => `/ip4/127.0.0.1/tcp/${port}`))}
const nodeOf = (i: number) =>
  Prover.layer({
    join: "join.json",
    data: \`data-\${i}\`,
    l1: { keyFile: \`\${i}.key\` },
    api: { port: 0 },
    gossip: { listen: [addresses[i]], bootstrap: [addresses[1 - i]] }
  })

const summary = await Effect.runPromise(Effect.scoped(Effect.gen(function*() {
  const provers = (yield* Effect.forEach([0, 1], (i) => Layer.build(nodeOf(i)))).map(Context.get(Prover))
  for (const { earnings, events } of provers) {
    yield* Stream.runHead(Stream.filterEffect(events, () => Effect.map(earnings, ({ credited }) => credited > 0n)))
  }
  const all = yield* Effect.forEach(provers, ({ status }) => status)
  return all.map(({ chain, peers }) => ({ tip: chain?.tip.number, peers: peers?.connected.length }))
})))
console.log(JSON.stringify(summary))
`

it.live("two nodes in one process settle a devnet's blocks, and the process ends; then the manual's node earns", () =>
  Effect.gen(function*() {
    const devnet = yield* startDevnet({ ...defaultDevnet, operators: [] })
    copyFileSync(joinFile(devnet.folder), join(project, "join.json"))
    for (const [i, name] of ["0.key", "1.key", "l1.key"].entries()) {
      writeFileSync(join(project, name), Redacted.value(operatorAccount(i).privateKey), { mode: 0o600 })
    }
    // Without bonds, the nodes ignore each other's hints, and the first one wins every block.
    yield* Effect.promise(() =>
      shell.run("for i in 0 1; do npx lignum register --join join.json --data data-$i --l1-key-file $i.key; done")
    )
    writeFileSync(join(project, "two.mts"), twoNodes(yield* freePorts(2)))
    const nodes = JSON.parse(yield* Effect.promise(() => shell.run("node two.mts")))
    assert.deepStrictEqual(nodes.map(({ peers, tip }) => [peers, tip > 0]), [[1, true], [1, true]])

    writeFileSync(join(project, "prover.mts"), libraryPrograms()[0])
    const { code, stderr, stdout } = yield* Effect.promise(() => shell.attempt("node prover.mts"))
    assert.strictEqual(code, 0, stderr)
    assert.match(stdout, /0x\w{40} has earned [1-9]\d* wei/)
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

it.live(
  "the manual's tool follows a cluster through a failover, then an embedded node, and a prover in virtual time",
  () =>
    Effect.gen(function*() {
      const [, tool, start, test] = libraryPrograms()
      const embedded = start.replace("connectToNode,", "Prover,").replace("followTo(24)", "followTo(28)").replace(
        /connectToNode\(.*?\)/,
        `Prover.layer({ join: "devnet/join.json", data: "data-tool", l1: { keyFile: "tool.key" }, api: { port: 0 } })`
      )
      const files = { "follow.mts": tool, "start.mts": start, "embedded.mts": embedded, "manual.test.mts": test }
      for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text)
      writeFileSync(join(project, "tool.key"), Redacted.value(operatorAccount(1).privateKey), { mode: 0o600 })
      const run = (commands) => Effect.promise(() => shell.run(commands))
      yield* run(`npx tsc ${strictlyInPlace.join(" ")} ${Object.keys(files).join(" ")} && npx vitest run manual`)

      // Postgres runs as another user than root.
      chmodSync(folder, 0o711)
      const devnet = yield* startDevnet({
        ...defaultDevnet,
        operators: [defaultPolicy],
        hosts: 2,
        data: join(project, "devnet")
      })
      const [{ hosts, shared }] = devnet.operators
      const holderOf = (role) =>
        Effect.flatMap(Stream.runHead(Stream.filter(shared.holder(role), Boolean)), Effect.fromOption)
      const settled = () => Number(readFileSync(join(project, "log"), "utf8").match(/(?<=settled )\d+/g)?.at(-1) ?? 0)
      const following = yield* Effect.forkChild(run("node start.mts > log"))

      // Each kill takes the host that serves the tool, or the one with the settler. The devnet starts it again.
      for (const role of ["node", "settler"]) {
        const before = yield* until("the tool runs", settled, { holds: () => true })
        yield* until("the tool sees an update", settled, { holds: (block) => block > before })
        const { host } = yield* holderOf(role)
        yield* Effect.scoped(Effect.gen(function*() {
          yield* hosts.find(({ name }) => name.endsWith(host)).takeDown("SIGKILL")
          yield* until(`another host has the ${role}`, holderOf(role), { holds: (holder) => holder.host !== host })
        }))
      }
      assert.isBelow(settled(), 24)
      yield* Fiber.join(following)
      assert.isAtLeast(settled(), 24)

      yield* run("node embedded.mts > log")
      assert.isAtLeast(settled(), 28)
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)),
  { tags: ["postgres"] }
)
