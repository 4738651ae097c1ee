// @module-tag realtime
/** The operator's guide, for a rollup whose prover is a command: that of `examples/python`. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { createTestClient, http, parseEther } from "viem"
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { commandsOf, stepByStep } from "../documents/pages.ts"
import { guideShell, temporaryFolder } from "../examples/guideShell.ts"
import { hasPython } from "../../support/python.ts"
import { until } from "../../support/until.ts"
import { blocksOf } from "../documents/guideBlocks.ts"

const enter = (folder) => {
  const before = process.cwd()
  return Effect.acquireRelease(Effect.sync(() => process.chdir(folder)), () => Effect.sync(() => process.chdir(before)))
}

/** Runs a command of lignum in this process, which saves two seconds each time. */
const attempt = (command) => {
  const [, ...words] = command.match(/"[^"]*"|\S+/g).map((word) => word.replaceAll("\"", ""))
  return Effect.promise(() => lignumHere(words))
}

/** Runs commands that must succeed, and returns what they print. */
const run = Effect.fnUntraced(function*(...commands) {
  let printed = ""
  for (const command of commands) {
    const { code, stderr, stdout } = yield* attempt(command)
    assert.strictEqual(code, 0, `${command}: ${stdout}${stderr}`)
    printed += stdout
  }
  return printed
})

const fund = (url, address) => {
  const anvil = createTestClient({ mode: "anvil", transport: http(url) })
  return Effect.promise(() => anvil.setBalance({ address, value: parseEther("1000") }))
}

/** Plays the team, which never has to name its `rollup.json`. Returns the team's folder. */
const startRollup = Effect.fnUntraced(function*(l1) {
  const root = yield* temporaryFolder
  const folder = join(root, "examples", "python")
  for (const name of ["keys", "ledger.py", "rollup.json"]) {
    cpSync(join(packageRoot, "examples", "python", name), join(folder, name), { recursive: true })
  }
  for (const name of ["contracts", "node_modules"]) symlinkSync(join(packageRoot, name), join(root, name))
  yield* enter(folder)
  const [ledger, post] = yield* freePorts(2)
  const example = JSON.parse(readFileSync("rollup.json", "utf8"))
  const changes = { l1: { ...example.l1, url: l1 }, ledger: { url: `http://127.0.0.1:${ledger}` }, blockTime: "2s" }
  writeFileSync("rollup.json", JSON.stringify({ ...example, ...changes }))
  const key = generatePrivateKey()
  writeFileSync("l1.key", key, { mode: 0o600 })
  yield* fund(l1, privateKeyToAddress(key))
  writeFileSync("validator.json", yield* run("lignum validator create --key-file validator.key"))
  yield* run("lignum deploy")

  const { start } = yield* guideShell("", folder)
  yield* start(`lignum post --port ${post}`)
  const validator = "lignum validator certify --key-file validator.key"
  yield* start(`python3 ledger.py rollup.json --post http://127.0.0.1:${post} --validator "${validator}"`)
  // Users' transactions pay the prover.
  const increment = Effect.tryPromise(() => fetch(`${changes.ledger.url}/increment`, { method: "POST" }))
  yield* until("the rollup takes an input", increment, { holds: ({ ok }) => ok, every: "1 second" })
  yield* Effect.forkScoped(Effect.forever(Effect.delay(Effect.ignore(increment), "100 millis")))
  return folder
})

const followGuide = Effect.gen(function*() {
  const { url } = yield* Anvil.start({ port: 0, chainId: 31_337 })
  const team = yield* startRollup(url)
  const folder = yield* temporaryFolder
  const sent = ["join.json", "keys"]
  for (const name of sent) cpSync(join(team, name), join(folder, name), { recursive: true })
  yield* enter(folder)
  const guide = stepByStep().replaceAll("https://l1-spare.example", url.replace("127.0.0.1", "localhost"))
    .replaceAll("https://l1.example", url)
  const blocks = blocksOf("docs/prover/join.md", guide)
  const named = ["init", "price", "register", "node", "watch", "jobs", "money"]
  const [[check, init], price, register, [node], watch, ...rest] = named.map((name) => commandsOf(blocks[name]))

  yield* run(check)
  assert.include((yield* attempt(init)).stderr, "starts the program `python3 prove.py`")
  assert.sameMembers(readdirSync(folder), sent)
  const [trusting] = /--keys \w+/.exec(guide)
  yield* fund(url, /account is (0x\w{40})/.exec(yield* run(`${init} ${trusting}`))[1])
  assert.match(yield* run(...price), /expect a (profit|loss)/)
  assert.include(yield* run(...register), "is registered with a bond")

  const { said, start } = yield* guideShell("", folder)
  // The example's fees do not pay for an update, so the node would wait two minutes before it sends one.
  yield* start(`${node} --settling-patience 1s`)
  // The only prover finds no peers.
  const milestones = [...guide.matchAll(/^\| `([A-Z]\w+)` \|/gm)].map(([, code]) => code).filter((code) =>
    code !== "PeersFound"
  )
  assert.include(milestones, "RewardCredited")
  yield* until("the node has logged each milestone", said, {
    holds: (log) => milestones.every((code) => log.includes(code)),
    every: "1 second"
  })
  // On a busy machine, `doctor` may find a warning that ends by itself.
  yield* until("the status is shown", run(...watch), { every: "1 second" })
  assert.match(yield* run(...rest.flat()), /was credited 0\.\d+ ETH[^]*has claimed 0\.\d+ ETH/)
  assert.include(readFileSync("prover.json", "utf8"), "provingCost")
})

it.live.skipIf(!hasPython)(
  "by docs/prover/join.md, an operator trusts a rollup's command and earns a reward",
  () => followGuide.pipe(Effect.scoped, Effect.provide(NodeServices.layer))
)
