/** Which file of a rollup's folder supplies the deployed values. */
import * as NodeFileSystem from "@effect/platform-node/NodeFileSystem"
import { expect, it } from "@effect/vitest"
import { Duration, Effect, FileSystem, Schema } from "effect"
import { readFileSync } from "node:fs"
import { JoinFile } from "../../../src/chains/JoinFile.ts"
import { Deployment } from "../../../src/chains/l1/contracts/Deployment.ts"
import { readDeployedValues, recordOf, valuesOf, withRecord } from "../../../src/rollup/config/DeployedValues.ts"

const storedPath = new URL("../../e2e/promises/formats/3/recommended/join.json", import.meta.url)
const stored = { ...JSON.parse(readFileSync(storedPath, "utf8")), settleWithin: "7 minutes" }
const join = Schema.decodeUnknownSync(JoinFile)(stored)

/** Each file has its own `blockGas`, which shows where a result has come from. */
const fileWith = (blockGas) => ({ ...stored, rollup: { ...stored.rollup, blockGas: `${blockGas}` } })
const valuesWith = (blockGas, more = {}) => ({ ...valuesOf(join), blockGas, ...more })

const unfinished = { "deployment.json": { values: { ...fileWith(100), reserve: "1 wei" } } }
const addresses = { "addresses.json": { values: { ...fileWith(200), reserve: "2 wei" } } }
const current = { "join.json": fileWith(300) }
const damaged = { "join.json": { rollup: "damaged" } }
const deploying = { isDeploying: true }

const readFolder = Effect.fnUntraced(
  function*(files, { hasSource = false, ...place } = {}) {
    const fs = yield* FileSystem.FileSystem
    const folder = yield* fs.makeTempDirectoryScoped()
    for (const [name, json] of Object.entries(files))
      yield* fs.writeFileString(`${folder}/${name}`, JSON.stringify(json))
    return yield* readDeployedValues({ folder, ...place }, hasSource)
  },
  Effect.provide(NodeFileSystem.layer)
)

it.effect.each([
  ["an empty folder has no deployment", {}, {}, undefined],
  ["a prover's join.json has all values but the reserve", current, {}, valuesWith(300)],
  ["addresses.json adds the reserve to join.json", { ...addresses, ...current }, {}, valuesWith(300, { reserve: 2n })],
  ["`deploy` reads both files too", { ...addresses, ...current }, deploying, valuesWith(300, { reserve: 2n })],
  ["addresses.json replaces a lost join.json", addresses, {}, valuesWith(200, { reserve: 2n })],
  ["`deploy` ignores a damaged join.json", { ...addresses, ...damaged }, deploying, valuesWith(200, { reserve: 2n })],
  ["`deploy` begins anew if only join.json is left", current, deploying, undefined],
  [
    "an unfinished deployment ranks above the other files",
    { ...unfinished, ...addresses, ...current },
    {},
    valuesWith(100, { reserve: 1n })
  ],
  ["join.json may have another name", { ...current, "own.json": fileWith(400) }, { file: "own.json" }, valuesWith(400)],
  [
    "so may addresses.json",
    { "own.json": addresses["addresses.json"] },
    { file: "own.json" },
    valuesWith(200, { reserve: 2n })
  ],
  ["join.json ranks above an old release's defaults", { "addresses.json": {}, ...current }, {}, valuesWith(300)],
  [
    "a sequencer without values or a mark has the backlog term and hourly votes",
    { "addresses.json": {} },
    {},
    { price: { backlog: true }, parameters: { signalEpoch: 3_600 } }
  ],
  ["with the mark, it has only the base defaults", { "addresses.json": { defaults: 2 } }, {}, {}],
  [
    "a source without values ignores demand",
    { "addresses.json": {} },
    { hasSource: true },
    { price: { demand: false } }
  ]
])(
  "%s",
  ([, files, options, expected]) =>
    Effect.map(readFolder(files, options), (values) => expect(values).toStrictEqual(expected))
)

it.effect("a damaged join.json stops every command but `deploy`", () =>
  Effect.map(Effect.flip(readFolder({ ...addresses, ...damaged })), (error) => {
    expect(error).toMatchObject({ _tag: "ConfigurationUnusable", path: expect.stringMatching(/\/join\.json$/) })
  }))

it.effect("a folder that cannot be searched has no deployment", () =>
  Effect.map(readFolder(current, { file: "join.json/below.json" }), (values) => expect(values).toBeUndefined()))

it("a record has the terms of join.json, and a reserve only if one is given", () => {
  const terms = { rollup: join.rollup, settling: join.settling, source: join.source, settleWithin: Duration.minutes(7) }
  expect([recordOf(join), recordOf(join, 0n)]).toStrictEqual([terms, { ...terms, reserve: 0n }])
})

it.effect("addresses.json keeps a record beside the addresses", () =>
  Effect.gen(function*() {
    const deployment = Schema.decodeUnknownSync(Deployment)(stored)
    const recorded = withRecord(deployment, recordOf(join, 77n))
    expect({ ...recorded, values: undefined }).toEqual({ ...deployment })
    const values = yield* readFolder({ "addresses.json": Schema.encodeSync(Deployment)(recorded) })
    expect(values).toStrictEqual({ ...valuesOf(join), reserve: 77n })
  }))
