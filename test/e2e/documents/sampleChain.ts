/** Takes the sample chain of `docs/rollup/costs.md` through the commands of the guides, with geth as L1. */
import { expect } from "@effect/vitest"
import { Effect } from "effect"
import { once } from "node:events"
import { mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { createServer } from "node:http"
import { text } from "node:stream/consumers"
import { toHex } from "viem"
import { privateKeyToAddress } from "viem/accounts"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import measured from "../../../examples/sp1/programs/evm/schedule-amsterdam.json" with { type: "json" }
import manifest from "../../../examples/sample-chain/keys/manifest.json" with { type: "json" }
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { lignum, lignumHere, loggedBy } from "../../cli/lignum.ts"
import { addSchedule } from "../evm/signedBatches.ts"
import { temporaryFolder } from "../examples/guideShell.ts"
import { startGeth } from "../geth/Geth.ts"
import { freePort } from "../guides/lifecycle/Machines.ts"

/** A fixed key fixes the contracts' addresses, and so the gas that `deploy` measures. This one is anvil's first. */
const key = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80"

const sepolia = 11_155_111

/** The base fee of an idle geth falls, so this proxy reports 1 gwei, and a priority fee of 0.1 gwei. */
const withSteadyFees = Effect.fnUntraced(function*(url) {
  const proxy = createServer(async (request, response) => {
    const body = await text(request)
    const answer = await fetch(url, { method: "POST", body, headers: { "content-type": "application/json" } })
    const reply = await answer.json()
    if (reply.result?.baseFeePerGas) reply.result.baseFeePerGas = toHex(1e9)
    if (body.includes("eth_maxPriorityFeePerGas")) reply.result = toHex(1e8)
    response.setHeader("content-type", "application/json").end(JSON.stringify(reply))
  })
  yield* Effect.addFinalizer(() => Effect.sync(() => proxy.close()))
  yield* Effect.promise(() => once(proxy.listen(0, "127.0.0.1"), "listening"))
  return `http://127.0.0.1:${proxy.address().port}`
})

const run = async (...words) => {
  const { code, stderr, stdout } = await lignumHere(words)
  expect(code, stderr).toBe(0)
  return stderr + stdout
}

/** Returns what each command has printed, and the files that they have written. */
export const followGuides = Effect.gen(function*() {
  const folder = yield* temporaryFolder
  const geth = yield* startGeth("Amsterdam")
  yield* geth.fund(privateKeyToAddress(key))
  const l1 = yield* withSteadyFees(geth.url)
  // On a development chain, `init` writes far larger budgets. It reads nothing else from this L1.
  const publicL1 = yield* Anvil.start({ port: 0, chainId: sepolia })
  const port = yield* Effect.promise(freePort)

  const at = (name) => `${folder}/${name}`
  const jsonOf = (name) => JSON.parse(readFileSync(at(name), "utf8"))
  const chainScript = `${import.meta.dirname}/../../rollup/validator/chain.mjs`
  const source = ["--source", `command:${process.execPath}\t${chainScript}\t${at("chain.json")}`]
  const usage = Object.fromEntries(Object.keys(measured.surcharges).map((counter) => [counter, 0]))
  const makeChain = (final, gas) => writeFileSync(at("chain.json"), JSON.stringify({ final, gas, seconds: 2, usage }))

  const { maxBlockGas, maxBlocks, maxHeaders, merges, timeouts } = manifest
  writeStandIn(at("keys"), { merges, manifest: { maxBlocks, maxHeaders, maxBlockGas, timeouts } })
  addSchedule(at("keys"), measured)
  writeFileSync(at("l1.key"), key, { mode: 0o600 })

  const configure = (file, gas, ...more) => {
    makeChain(300, gas)
    const files = [at("a.json"), "--config", at(file), "--l1-key-file", at("l1.key"), "--keys", at("keys")]
    const answers = ["--price", "0.001 gwei", "--recommended", "--governor", `0x${"11".repeat(20)}`]
    return run("configure", ...files, ...source, "--l1", l1, ...answers, ...more)
  }

  const init = (name, providers, ...more) => {
    mkdirSync(at(name))
    writeFileSync(at(`${name}/join.json`), JSON.stringify({ ...jsonOf("join.json"), chainId: sepolia }))
    const urls = providers.map((host) => publicL1.url.replace("127.0.0.1", host)).join()
    const files = ["--join", at(`${name}/join.json`), "--config", at(`${name}/prover.json`)]
    return run("init", ...files, "--l1", urls, "--l1-key-file", at(`${name}/l1.key`), "--keys", at("keys"), ...more)
  }

  return yield* Effect.promise(async () => {
    const keyFile = ["--key-file", at("a.key")]
    const created = await lignumHere(["validator", "create", ...keyFile, "--url", `http://127.0.0.1:${port}`])
    writeFileSync(at("a.json"), created.stdout)
    const config = ["--config", at("rollup.json")]
    const join = ["--join", at("join.json")]
    const allFigures = ["--log-level", "debug"]
    const printed = {
      quiet: await configure("quiet.json", 1e6, ...allFigures),
      patient: await configure("patient.json", 1e6, "--settle-within", "2 hours", ...allFigures),
      hurried: await configure("hurried.json", 15e6, "--settle-within", "40 minutes", ...allFigures),
      race: await configure("race.json", 15e6, "--strangers", "no", ...allFigures),
      configure: await configure("long.json", 15e6, ...allFigures),
      briefConfigure: await configure("rollup.json", 15e6),
      deploy: await run("deploy", ...config, ...source, "--dry-run"),
      briefDeploy: await run("deploy", ...config, ...source),
      init: await init("usual", ["127.0.0.1", "localhost"], ...allFigures),
      cautious: await init("cautious", ["127.0.0.1", "localhost"], "--highest-base-fee", "20 gwei", ...allFigures),
      oneProvider: await init("alone", ["127.0.0.1"])
    }

    makeChain(2_820, 15e6)
    const served = ["--data", at("a"), "--l1", l1, "--port", `${port}`]
    const validator = lignum(["validator", "run", ...join, ...source, ...keyFile, ...served])
    try {
      await loggedBy(validator, /batch 420 has/)
      const machine = ["--cost-per-hour", "0.008 ETH", "--workers", "4", "--gas-per-second", "1400000"]
      const price = ["price", ...join, "--l1", l1, "--proving-keys", at("keys"), ...machine]
      printed.price = await run(...price)
      printed.rivals = await run(...price, "--other-provers", "2")
      const change = ["--price", "0.01 gwei", "--in", "2 hours"]
      printed.terms = await run("terms", "change", ...config, ...change)
      printed.termsShown = await run("terms", "show", ...config)
    } finally {
      validator.killAll()
    }
    const { rollup: { leaderProofTime, parameters: { bond, market } }, settling } = jsonOf("join.json")
    const deployed = { leaderProofTime, bond: `${bond / 1e18} ETH`, signalIdle: `${market.signalIdle / 60} minutes` }
    return { deployed, printed, settling, rollup: jsonOf("rollup.json"), prover: jsonOf("usual/prover.json") }
  })
})
