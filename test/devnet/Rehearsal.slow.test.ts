// @module-tag realtime
import { NodeServices } from "@effect/platform-node"
import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Result } from "effect"
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs"
import { privateKeyToAddress } from "viem/accounts"
import * as Anvil from "../../src/devnet/anvil/Anvil.ts"
import { writeMockKeys } from "../../src/devnet/MockKeys.ts"
import { rulesForRun } from "../../src/devnet/rehearsal/ChainRules.ts"
import { inEditedFile, readChoices, writeRun } from "../../src/devnet/rehearsal/Files.ts"
import { makeProcessRunner } from "../../src/platform/process/Programs.ts"
import { waitOf, waitText } from "../../src/devnet/rehearsal/NextStepText.ts"
import { builtInSystems } from "../../src/domain/BuiltInSystems.ts"
import { draftOf } from "../../src/laboratory/market/Draft.ts"
import { documentOf } from "../../src/platform/config/ConfigurationFile.ts"
import { draftWarnings } from "../../src/rollup/config/Incentives.ts"
import { withMarketRules } from "../../src/rollup/config/MarketTerms.ts"
import { sharingWarnings } from "../../src/rollup/deploy/MarketSummary.ts"
import { idleWarnings } from "../../src/rollup/forecast/VoteTime.ts"
import { temporaryFolder } from "../e2e/examples/guideShell.ts"
import { until } from "../support/until.ts"

const choicesOf = Effect.fnUntraced(function*(files, data = "") {
  const folder = yield* temporaryFolder
  for (const [name, json] of Object.entries(files))
    writeFileSync(`${folder}/${name}.json`, JSON.stringify(json, null, 2))
  return yield* readChoices({ folder: folder + data, source: "command:true" })
}, Effect.provide(NodeServices.layer))

it.live("a mistake is named in the team's own file", () =>
  Effect.gen(function*() {
    for (const [files, reason, data] of [
      [{ rollup: { blocktme: "1s" } }, /rollup.json: blocktme: .*`blockTime`\? \(line 2\)$/],
      [{ rollup: { checkpointInterval: 0 } }, /rollup.json: checkpointInterval: Expected/],
      [{ prover: { setling: {} } }, /prover.json: setling: there is no such field/],
      [{ prover: { settling: { patience: "soon" } } }, /prover.json: settling.patience: .*\(line 3\)$/],
      [{ rollup: {} }, /name a folder with --data/, "/rollup.json"]
    ]) expect((yield* Effect.flip(choicesOf(files, data))).message).toMatch(reason)
  }))

it.live.each([
  ["deploy", "rollup", "rollup", {
    source: { kind: "evm" },
    blockGas: 100,
    blockTime: "1 second",
    checkpointInterval: 1
  }],
  ["register", "prover-2", "prover", { l1: {} }]
])("so is a field that only `%s` misses", ([command, copy, edited, json]) =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const config = `${folder}/run-1/${copy}.json`
    mkdirSync(`${folder}/run-1`)
    writeFileSync(config, JSON.stringify(json, null, 2))
    const programs = makeProcessRunner(`${folder}/run-1`, "command:true", inEditedFile)
    const { message } = yield* Effect.flip(programs.run(command, [command, "--config", config]))
    expect(message).toContain(`cannot use ${folder}/${edited}.json:`)
    expect(message).toContain("missing")
    expect(message).not.toMatch(/run-1|\(line/)
  }))

it.live("real files lose their accounts, servers and ports", () =>
  Effect.gen(function*() {
    const rollup = { source: { kind: "evm" }, settleWithin: "1 hour" }
    const prover = { settling: { maxBlocks: 8 } }
    const real = {
      rollup: { ...rollup, "l1.chainId": 1, validators: ["alice.json"] },
      prover: { ...prover, quotePort: 7_000, "rpc.port": 7_001, telemetry: { otlp: "https://traces.example" } }
    }
    expect(yield* choicesOf(real)).toEqual({ prover, rollup })
  }))

const nextRun = Effect.fnUntraced(function*(folder) {
  const config = { folder, source: "command:true", validators: 1, provers: 1 }
  const run = yield* writeRun(config, yield* readChoices(config), {}, "http://127.0.0.1:8545")
  return JSON.parse(readFileSync(`${run.folder}/rollup.json`, "utf8"))
}, Effect.provide(NodeServices.layer))

it.live("a new folder has the recommended configuration, with one governor for all runs", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const first = yield* nextRun(folder)
    const second = yield* nextRun(folder)
    const governor = privateKeyToAddress(readFileSync(`${folder}/governor.key`, "utf8").trim())
    for (const json of [first, second]) expect(json).toMatchObject({ governor, market: { fork: "Amsterdam" } })
    const { terms } = yield* draftOf(documentOf("rollup.json", first), {
      system: Result.succeed(builtInSystems.ultrahonk),
      speed: {}
    })
    const { parameters } = withMarketRules(terms, builtInSystems.ultrahonk)
    expect(terms).toMatchObject({ market: { ledRuns: true }, price: { ceiling: 4_000_000n } })
    expect(sharingWarnings(withMarketRules(terms, builtInSystems.ultrahonk))).toEqual([])
    expect([...draftWarnings({ ...terms, source: {} }), ...idleWarnings({ parameters })]).toEqual([])
  }))

it.live("a new folder's batches keep the cap of an EVM chain, also with mock proofs", () =>
  Effect.gen(function*() {
    const { url: source } = yield* Anvil.start({ port: 0, chainId: 8_453 })
    const { rollup } = yield* readChoices({ folder: yield* temporaryFolder, source })
    expect(rollup).toMatchObject({ blockGas: 95_000_000 })
  }).pipe(Effect.provide(NodeServices.layer)))

it.live("a new folder's batches keep the cap of the team's proving-key folder", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const keys = yield* writeMockKeys(`${folder}/keys`)
    const manifest = JSON.parse(readFileSync(`${keys}/manifest.json`, "utf8"))
    writeFileSync(`${keys}/manifest.json`, JSON.stringify({ ...manifest, maxBlockGas: 95_000_000 }))
    const config = { folder, source: "command:true" }
    expect((yield* readChoices({ ...config, keys })).rollup.blockGas).toBe(95_000_000)
    expect((yield* readChoices(config)).rollup.blockGas).toBe(1_000_000_000)
  }).pipe(Effect.provide(NodeServices.layer)))

it.live("an existing folder keeps its rules, and gets no governor", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const stored = JSON.parse(
      readFileSync(`${import.meta.dirname}/../e2e/promises/formats/3/rehearsal/rollup.json`, "utf8")
    )
    writeFileSync(`${folder}/rollup.json`, JSON.stringify({ ...stored, governor: `0x${"5a".repeat(20)}` }))
    const json = yield* nextRun(folder)
    expect([json.governor, json.market, json.blockTime]).toEqual([undefined, stored.market, "12 seconds"])
    expect(existsSync(`${folder}/governor.key`)).toBe(false)
  }))

it.live("a command that is killed has not succeeded", () =>
  Effect.gen(function*() {
    const folder = yield* temporaryFolder
    const silent = "command:cat > /dev/null"
    const running = yield* Effect.forkScoped(
      makeProcessRunner(folder, silent).run("check", ["devnet", "--source", silent])
    )
    const pid = () => existsSync(`${folder}/check.pid`) ? Number(readFileSync(`${folder}/check.pid`, "utf8")) : 0
    yield* until("the command runs", () => pid() > 0)
    process.kill(pid(), "SIGKILL")
    expect((yield* Effect.flip(Fiber.join(running))).message).toContain("has stopped with exit code 137")
  }))

it.live("it follows the newest block of a development chain, unless the file or the flag says otherwise", () =>
  Effect.gen(function*() {
    const { url: source } = yield* Anvil.start({ port: 0, chainId: 8_453 })
    const evm = { kind: "evm" }
    expect(yield* rulesForRun({ source }, evm)).toEqual({ finality: "latest", witnesses: false })
    expect(yield* rulesForRun({ source, keys: "keys" }, { ...evm, finality: "safe" })).toEqual({})
    expect(yield* rulesForRun({ source, keys: "keys", finality: 3 }, { ...evm, finality: "safe" })).toEqual({
      finality: 3
    })
    const refusal = yield* Effect.flip(rulesForRun({ source, finality: "latest" }, { kind: "cometbft" }))
    expect(refusal.message).toMatch(/--finality.*only its final blocks/)
  }).pipe(Effect.provide(NodeServices.layer)))

it.each([
  [{ chain: { newest: 7, final: 7 } }, /the chain to make block 8\. Send a transaction/],
  [
    { chain: { newest: 12, final: 0 } },
    /block 8 to become final.*has block 12, and its "finalized" one is 0.*--finality/
  ],
  [{ chain: { newest: 12, final: 9 } }, /the validators to sign a batch with block 8/],
  [{ chain: { newest: 12, final: 9 }, checkpointedBatch: 3 }, /the provers to settle batch 3/],
  [{ chain: undefined }, /the L2 node to answer/]
])("it says what it waits for (%#)", (progress, text) => {
  expect(waitText(waitOf({ settledHeight: 7, settledBatch: 2, checkpointedBatch: 2, ...progress }))).toMatch(text)
})
