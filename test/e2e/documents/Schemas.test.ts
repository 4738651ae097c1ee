/** The files in `schemas/`. `npm run -s units -- test/e2e/documents -u` writes them again. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Ajv } from "ajv"
import { Effect, Schema } from "effect"
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { describe, expect, it } from "vitest"
import { readJoinFile, writeJoinFile } from "../../../src/chains/JoinFile.ts"
import { Scenario } from "../../../src/laboratory/market/ScenarioFile.ts"
import { complete } from "../../../src/platform/config/ConfigurationFields.ts"
import { readConfigurationFile } from "../../../src/platform/config/ConfigurationFile.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { readKeyFolder } from "../../../src/proofs/KeyFolder.ts"
import { NodeConfig, readNodeConfig } from "../../../src/prover/node/NodeConfig.ts"
import { readRollupFile } from "../../../src/rollup/config/readRollupFile.ts"
import { lignumHere } from "../../cli/lignum.ts"
import { commandManifest, enterOperatorFolder, writtenConfig } from "../../cli/operatorFolder.ts"
import { least } from "../../prover/node/configurations.ts"
import { jsonSchemas } from "./jsonSchemas.ts"
import { optionTypes } from "./optionTypes.ts"
import { textOf } from "./pages.ts"

const names = Object.keys(jsonSchemas)
const fileText = (name) => `${JSON.stringify(jsonSchemas[name], undefined, 2)}\n`
const ajv = new Ajv({ schemas: Object.fromEntries(names.map((name) => [name, JSON.parse(fileText(name))])) })
const faultsOf = (name, json) => ajv.validate(name, JSON.parse(JSON.stringify(json))) ? [] : ajv.errors
const run = (effect) => Effect.runPromise(Effect.provide(effect, NodeServices.layer))

const samples = {
  prover: least,
  rollup: { ...JSON.parse(textOf("examples/python/rollup.json")), $schema: undefined },
  manifest: commandManifest,
  scenario: {}
}

/** Reads a file as lignum's commands do, in the working directory. */
const read = async (name, json) => {
  const file = `${name}.json`
  writeFileSync(file, JSON.stringify(json))
  if (name === "manifest") return run(readKeyFolder("."))
  if (name === "prover") return run(readNodeConfig(file))
  if (name === "scenario") return run(readConfigurationFile(Scenario, file))
  rmSync("join.json", { force: true })
  writeFileSync("validator.json", (await lignumHere(["validator", "create", "--key-file", "validator.key"])).stdout)
  return run(readRollupFile(file))
}

/** The fields that have no description, and are in no section that has one. */
const undescribed = (schema, path = "") =>
  Object.entries(schema.properties).flatMap(([name, field]) => {
    if (field.description !== undefined) return []
    return field.properties === undefined ? [path + name] : undescribed(field, `${path}${name}.`)
  })

describe.each(names)("schemas/%s.schema.json", (name) => {
  it("is current", () => expect(fileText(name)).toMatchFileSnapshot(`../../../schemas/${name}.schema.json`))

  it("describes each field", () => expect(undescribed(jsonSchemas[name])).toEqual([]))

  it("can be named in a file, which changes nothing that lignum reads", async () => {
    enterOperatorFolder(commandManifest)
    const named = { ...samples[name], $schema: `${name}.schema.json` }
    expect(faultsOf(name, named)).toEqual([])
    expect(await read(name, named)).toEqual(await read(name, samples[name]))
  })
})

it("schemas/options.d.ts is current", () => expect(optionTypes).toMatchFileSnapshot("../../../schemas/options.d.ts"))

it.each([
  ["prover", "examples/*/node.json"],
  ["rollup", "examples/*/rollup.json"],
  ["manifest", "examples/*/keys/manifest.json"]
])("the schema of a %s accepts %s", (name, pattern) => {
  const files = globSync(pattern, { cwd: packageRoot })
  expect(files.length).toBeGreaterThan(2)
  for (const file of files) expect(faultsOf(name, JSON.parse(textOf(file))), file).toEqual([])
})

it("the schemas accept what `init` writes, and all defaults", async () => {
  enterOperatorFolder(commandManifest)
  const flags = "--l1 https://a.example,https://b.example --proving-keys keys --highest-base-fee 9gwei"
  await lignumHere(`init --join join.json --proving-cost 1gwei ${flags}`.split(" "))
  expect(faultsOf("prover", writtenConfig())).toEqual([])
  expect(faultsOf("prover", Schema.encodeSync(NodeConfig)(await run(readNodeConfig("prover.json"))))).toEqual([])
  expect(faultsOf("scenario", Schema.encodeSync(Scenario)(await read("scenario", {})))).toEqual([])
})

it("lignum writes no $schema into join.json, because nodes of 0.2.0 would refuse the file", async () => {
  enterOperatorFolder(commandManifest, { $schema: "any" })
  await run(writeJoinFile("join.json", await run(readJoinFile("join.json"))))
  expect(readFileSync("join.json", "utf8")).not.toContain("$schema")
})

it.each([
  ["prover", { setling: {} }],
  ["prover", { l1: { url: "wss://l1.example" } }],
  ["prover", { l1: { earnings: "0x12" } }],
  ["prover", { proving: { workers: 0 } }],
  ["prover", { api: { port: 70_000 } }],
  ["prover", { settling: { dailyBudget: "0.1" } }],
  ["prover", { settling: { dailyBudget: 0.1 } }],
  ["prover", { settling: { patience: "120" } }],
  ["prover", { work: { strategy: "fastest" } }],
  ["rollup", { blockTime: undefined }],
  ["rollup", { genesis: undefined }],
  ["rollup", { source: { kind: "evm" } }],
  ["rollup", { validators: [] }],
  ["rollup", { parameters: { bond: "1" } }],
  ["rollup", { parameters: { signalCap: "20" } }],
  ["manifest", { memory: { prove: "20 GB" } }],
  ["manifest", { protocol: 3 }],
  ["manifest", { verifyingKeys: "0x12" }],
  ["scenario", { provers: [{ player: "saint" }] }],
  ["scenario", { shocks: [{ demand: 2 }] }],
  ["scenario", { demand: { spread: 2 } }]
])("lignum and the schema both refuse a %s with %o", async (name, mistake) => {
  enterOperatorFolder(commandManifest)
  const json = complete(mistake, samples[name])
  expect(faultsOf(name, json)).not.toEqual([])
  await expect(read(name, json)).rejects.toThrow(Object.keys(mistake)[0])
})
