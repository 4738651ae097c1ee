/** A rollup with a schedule on anvil, whose real validators each read a node of their own. No prover runs. */
import { assert } from "@effect/vitest"
import { Effect, Logger, Stream } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { createTestClient, http, toHex } from "viem"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { postRollup, startValidator } from "../../../src/rollup/index.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { until } from "../../support/until.ts"
import { openStage, team } from "../promises/storedRollup.ts"
import { withStatedMarket } from "../../../bench/rig/statedMarket.ts"

const run = Effect.fnUntraced(function*(...words) {
  const { code, stderr, stdout } = yield* Effect.promise(() => lignumHere(words))
  assert.strictEqual(code, 0, stdout + stderr)
  return stdout
})

/** Marks a proving-key folder of STAND-IN proofs, which accept any prover gas. */
export const addSchedule = (keys, schedule) => {
  const { verifyingKeys } = JSON.parse(readFileSync(`${keys}/manifest.json`, "utf8"))
  writeFileSync(`${keys}/schedule.json`, JSON.stringify({ verifyingKeys, ...schedule }))
}

const jsonAt = (url) => Effect.promise(async () => (await fetch(url)).json())

const batchesAt = Effect.fnUntraced(function*(url) {
  const all = []
  for (let page; (page = yield* jsonAt(`${url}/batches?from=${all.length}`)).length > 0;) all.push(...page)
  return all
})

const host = "127.0.0.1"

/** Deploys, and starts a validator beside each node. */
export const startValidators = Effect.fnUntraced(function*({ nodes, rollup, schedule }) {
  const stage = yield* openStage(undefined)
  const { addKeys, at, l1 } = stage
  addKeys(packageRoot)
  addSchedule(at("keys"), schedule)
  const ports = yield* freePorts(nodes.length)
  const urls = ports.map((port) => `http://127.0.0.1:${port}`)
  for (const [i, url] of urls.entries())
    writeFileSync(at(`v${i}.json`), yield* run("validator", "create", "--key-file", at(`v${i}.key`), "--url", url))
  writeFileSync(at("l1.key"), toHex(team.getHdKey().privateKey), { mode: 0o600 })
  writeFileSync(
    at("rollup.json"),
    JSON.stringify({
      ...withStatedMarket(rollup),
      l1: { url: l1, chainId: 31_337, keyFile: "l1.key" },
      source: { ...rollup.source, schedule: schedule.surcharges, witnesses: false },
      validators: urls.map((_, i) => `v${i}.json`),
      proofSystems: [{ keys: "keys" }],
      price: { floor: "0.001 gwei" },
      checkpointInterval: 1
    })
  )
  yield* run("deploy", "--config", at("rollup.json"), "--source", nodes[0])
  for (const source of nodes)
    assert.match(yield* run("check", "source", "--join", at("join.json"), "--source", source), /✓ surcharges/)
  const anvil = createTestClient({ mode: "anvil", transport: http(l1) })
  yield* Effect.promise(() =>
    anvil.mine({ blocks: 70, interval: 0 }).then(() => anvil.setIntervalMining({ interval: 1 }))
  )

  for (const [i, source] of nodes.entries()) {
    yield* startValidator({
      join: at("join.json"),
      source,
      l1,
      data: at(`v${i}`),
      keyFile: at(`v${i}.key`),
      listen: { host, port: ports[i] }
    })
  }
  return { ...stage, urls }
})

/**
 * Returns the batches from the start on, once all validators have them up to a height, each has signed the same
 * checkpoint, and L1 has taken a quorum's.
 */
export const signBatches = Effect.fnUntraced(function*({ height, ...options }) {
  const { at, urls } = yield* startValidators(options)
  const within = "20 minutes"
  const reached = (url) =>
    until(`${url} has block ${height}`, batchesAt(url), {
      holds: (all) => all.at(-1).height >= height,
      every: "2 seconds",
      within
    })
  const [batches, ...others] = (yield* Effect.forEach(urls, reached)).map((all) =>
    all.slice(0, all.findIndex((batch) => batch.height >= height) + 1)
  )
  for (const other of others) assert.deepStrictEqual(other, batches)

  const last = batches.length - 1
  const { view } = yield* postRollup(at("rollup.json"), { host, port: 0 })
  const covers = ({ beyond }) => beyond.some(({ checkpoint }) => checkpoint.number >= last)
  yield* until(`L1 has a checkpoint of batch ${last}`, view.present, { holds: covers, within })
  for (const url of urls) {
    const signed = Effect.map(jsonAt(`${url}/status`), ({ validator }) => validator.lastSigned)
    yield* until(`${url} has signed batch ${last}`, signed, { holds: (number) => number >= last, within: "1 minute" })
  }
  return batches
}, Effect.provide(Logger.layer([])))

/** The time for which a node and this process work, in milliseconds. */
const cpuTimeWith = (pid) => {
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(" ")
  const { system, user } = process.cpuUsage()
  return 10 * (Number(fields[13]) + Number(fields[14])) + (system + user) / 1_000
}

/** The work of counting some blocks, as a multiple of that of fetching their witnesses. */
export const countingCost = Effect.fnUntraced(function*(source, pid, blocks, schedule) {
  const timeOf = Effect.fnUntraced(function*(work) {
    const before = cpuTimeWith(pid)
    yield* Effect.forEach(blocks, work, { discard: true })
    return cpuTimeWith(pid) - before
  })
  const counting = yield* timeOf((block) => source.usage(block, Object.keys(schedule.surcharges)))
  return counting / (yield* timeOf((block) => Stream.runDrain(source.witness([block]))))
})
