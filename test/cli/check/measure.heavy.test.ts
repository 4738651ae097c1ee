// @module-tag realtime
/** `lignum check prover` measures a STAND-IN of known speed, on a mock of an L2 whose blocks have 30 to 60 million gas. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { afterAll, expect, it } from "@effect/vitest"
import { Duration, Effect, Schema } from "effect"
import { readdirSync, readFileSync } from "node:fs"
import { serveChain } from "../../../bench/busy/BaseLike.ts"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { pureEngine } from "../../../src/laboratory/market/PureEngine.ts"
import { Scenario } from "../../../src/laboratory/market/ScenarioFile.ts"
import { readStudy } from "../../../src/laboratory/market/Study.ts"
import { readFigures } from "../../../src/proofs/command/Measurement.ts"
import { leastJoin } from "../../prover/node/configurations.ts"
import { run, useFolder } from "../../support/files.ts"
import { lignumHere } from "../lignum.ts"

const { at, write } = useFolder()
const { server, url } = await serveChain(1)
afterAll(() => void server.close())

const manifest = { witnesses: false, maxBlocks: 64 }
const check = (keys) => lignumHere(["check", "prover", at(keys), "--source", url])
const expectNear = (found, truth) => expect(Math.abs(found / truth - 1), `${found} for ${truth}`).toBeLessThan(0.2)

it("finds the true speed, and the forecast from it meets the played latency", async () => {
  const truth = { gasPerSecond: 40e6, fixedTime: 2_000, mergeTime: 1_500, encodeTime: 3_000 }
  const seconds = { start: 1, prove: 2, merge: 1.5, encode: 3 }
  writeStandIn(at("keys"), { merges: true, manifest, seconds, gasPerSecond: truth.gasPerSecond })
  const before = readFileSync(at("keys/manifest.json"), "utf8")
  const { code, stdout } = await check("keys")
  expect([code, readFileSync(at("keys/manifest.json"), "utf8")]).toEqual([0, before])
  expect(stdout).toMatch(
    /✓ the speed: a batch .*, plus 1 s for each[^]*✓ the measurement: saved in .*measurement\.json/
  )
  const { durations, gasPerSecond, measurement: { verifierGas }, memory } = await run(readFigures(at("keys")))
  expectNear(gasPerSecond, truth.gasPerSecond)
  for (const request of ["prove", "merge", "encode"]) {
    expectNear(Duration.toSeconds(durations[request]), seconds[request])
    if (process.platform === "linux")
      expect(memory[request]).toSatisfy((mebibytes) => mebibytes > 30 && mebibytes < 600)
  }
  expect(verifierGas.update).toSatisfy((gas) => gas > 3_000 && gas < 50_000)

  const file = write("rollup.json", {
    source: { kind: "evm", witnesses: false, traffic: { blockTime: "2 seconds", gas: 45e6 } },
    proofSystems: [{ keys: "keys" }],
    market: { verifierGas },
    price: { floor: "0.001 gwei" },
    settleWithin: "10 minutes"
  })
  const scenario = Schema.decodeSync(Scenario)({ duration: "2 hours", l1: { baseFees: ["1 gwei"] } })
  const { setting } = (await run(readStudy(file, scenario))).cases[0]
  const played = await run(pureEngine(marketOf({ ...setting, source: { ...setting.source, speed: truth } })))
  expectNear(marketOf(setting).sizing.usual.wait, 1_000 * played.longestWait)
})

it("says that batches are too small, and how to get larger ones", async () => {
  writeStandIn(at("small"), { manifest: { ...manifest, maxBlockGas: 60e6 }, seconds: { prove: 1 } })
  const { code, stdout } = await check("small")
  expect(stdout).toMatch(/▲ the speed: batches from .* are too small[^]*Send more traffic to the L2/)
  const { gasPerSecond, measurement: { verifierGas } } = await run(readFigures(at("small")))
  expect([code, gasPerSecond]).toEqual([0, undefined])
  expect(verifierGas.block, "without merges, each block costs gas").toBeGreaterThan(0)
})

it.live("keeps a prover's own measurement in its data folder", () =>
  Effect.gen(function*() {
    const l1 = { url: (yield* Anvil.start({ port: 0, chainId: 31_337 })).url, keyFile: "l1.key" }
    writeStandIn(at("prover/keys"), { merges: true, manifest: { ...manifest, maxBlockGas: 60e6 } })
    write("prover/join.json", { ...leastJoin, chainId: 31_337 })
    write("prover/prover.json", { join: "join.json", data: "data", l1, proving: { keys: "keys" } })
    const files = readdirSync(at("prover/keys"))
    const { stderr, stdout } = yield* Effect.promise(() => check("prover/keys"))
    expect(stdout, stderr).toMatch(/saved in .*data.measurement-0x0+1\.json, for this prover/)
    expect(readdirSync(at("prover/keys"))).toEqual(files)
    expect((yield* readFigures(at("prover/keys"), at("prover/data"))).measurement.verifierGas).toBeDefined()
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
