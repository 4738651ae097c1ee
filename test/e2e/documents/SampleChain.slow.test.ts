// @module-tag realtime
/**
 * The manual's samples of printed output are what the commands print for the sample chain, which
 * `docs/rollup/costs.md` defines. After a failure, copy the new lines into the page, and correct the prose around them.
 */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { once } from "node:events"
import { writeFileSync } from "node:fs"
import { createServer } from "node:http"
import { text } from "node:stream/consumers"
import { toHex } from "viem"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import measured from "../../../examples/sp1/programs/evm/schedule-amsterdam.json" with { type: "json" }
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { evmWitnessCap } from "../../../src/domain/source/BatchCap.ts"
import { lignum, lignumHere, loggedBy } from "../../cli/lignum.ts"
import { addSchedule } from "../evm/signedBatches.ts"
import { temporaryFolder } from "../examples/guideShell.ts"
import { freePort } from "../guides/lifecycle/Machines.ts"
import { blocksIn, textOf } from "./pages.ts"

/** anvil has no Amsterdam, so this MOCK in front of it adds that fork's header field. It also keeps the fees steady. */
const amsterdamBefore = (anvil) =>
  createServer(async (request, response) => {
    const body = await text(request)
    const reply = await (await fetch(anvil, { method: "POST", body, headers: { "content-type": "application/json" } })).json()
    if (reply.result?.baseFeePerGas) Object.assign(reply.result, { baseFeePerGas: toHex(1e9), blockAccessListHash: reply.result.hash })
    if (body.includes("eth_maxPriorityFeePerGas")) reply.result = toHex(1e8)
    response.setHeader("content-type", "application/json").end(JSON.stringify(reply))
  })

const run = async (...words) => {
  const { code, stderr, stdout } = await lignumHere(words)
  expect(code, stderr).toBe(0)
  return stderr + stdout
}

/** Columns are as wide as the longest line of the whole output, so spaces do not count. */
const linesOf = (output) => output.split("\n").map((line) => line.replaceAll(/\s+/g, " ").trim())

const expectSamples = (page, output) => {
  const samples = blocksIn(textOf(page)).filter(({ language }) => language === "text").flatMap((block) => linesOf(block.text))
  const printed = new Set([...linesOf(output), "…"])
  expect(samples).not.toEqual([])
  expect.soft(samples.filter((line) => !printed.has(line)), `${page} is outdated. The commands print:\n${output}`).toEqual([])
}

it.live("the manual shows what the commands print for the sample chain", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const anvil = yield* Anvil.start({ port: 0, chainId: 31_337 })
    const proxy = yield* Effect.acquireRelease(Effect.sync(() => amsterdamBefore(anvil.url)), (server) => Effect.sync(() => server.close()))
    yield* Effect.promise(() => once(proxy.listen(0, "127.0.0.1"), "listening"))
    const l1 = `http://127.0.0.1:${proxy.address().port}`
    const at = (name) => `${folder}/${name}`
    const config = ["--config", at("rollup.json")]
    const source = ["--source", `command:${process.execPath}\t${import.meta.dirname}/../../rollup/validator/chain.mjs\t${at("chain.json")}`]
    const usage = Object.fromEntries(Object.keys(measured.surcharges).map((counter) => [counter, 0]))
    const growTo = (final) => writeFileSync(at("chain.json"), JSON.stringify({ final, gas: 15e6, seconds: 2, usage }))

    writeStandIn(at("keys"), { merges: true, manifest: { maxBlocks: 128, maxHeaders: 256, maxBlockGas: evmWitnessCap, timeouts: { prove: "2 hours" } } })
    addSchedule(at("keys"), measured)
    growTo(300)
    // anvil's first account. A fixed key fixes the contracts' addresses, and so the gas that `deploy` measures.
    writeFileSync(at("l1.key"), "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80", { mode: 0o600 })

    yield* Effect.promise(async () => {
      const port = await freePort()
      const url = `http://127.0.0.1:${port}`
      writeFileSync(at("a.json"), (await lignumHere(["validator", "create", "--key-file", at("a.key"), "--url", url])).stdout)
      const files = [at("a.json"), ...config, "--key-file", at("l1.key"), "--keys", at("keys")]
      const answers = ["--price", "0.001 gwei", "--recommended", "--governor", `0x${"11".repeat(20)}`]
      const forecast = await run("configure", ...files, ...source, "--l1", l1, ...answers)
      expectSamples("docs/rollup/costs.md", forecast)
      expectSamples("docs/rollup/costly-blocks.md", forecast)

      await run("deploy", ...config, ...source)

      growTo(2_400)
      const join = ["--join", at("join.json")]
      const validator = lignum(["validator", "run", ...join, ...source, "--key-file", at("a.key"), "--data", at("a"), "--l1", l1, "--port", `${port}`])
      try {
        await loggedBy(validator, /batch 420 has/)
        const price = ["--data", at("prover"), "--cost-per-hour", "0.008 ETH", "--workers", "4", "--gas-per-second", "1400000"]
        expectSamples("docs/prover/money.md", await run("price", ...join, "--l1", l1, "--proving-keys", at("keys"), ...price))
        const change = ["--price", "0.01 gwei", "--ceiling", "0.04 gwei", "--in", "2 hours"]
        expectSamples("docs/rollup/terms.md", await run("terms", "change", ...config, ...change))
      } finally {
        validator.killAll()
      }
    })
  }), 240_000)
