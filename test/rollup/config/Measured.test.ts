/** Which figures of a proving-key folder count, and which folders `deploy` takes for measured. */
import { Duration } from "effect"
import { rmSync } from "node:fs"
import { beforeEach, describe, expect, it } from "vitest"
import { limitsForMeasuring } from "../../../src/cli/check/MeteredCommand.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { readFigures } from "../../../src/proofs/command/Measurement.ts"
import { likelyMistakes } from "../../../src/rollup/config/Mistakes.ts"
import { readSpeed, speedFact } from "../../../src/rollup/config/Workload.ts"
import { run, useFolder } from "../../support/files.ts"

const { at, write } = useFolder()
const verifyingKeys = toHex32(1n)
const manifest = {
  system: "own",
  command: ["prove"],
  verifier: "verifier.hex",
  verifyingKeys,
  developmentOnly: false,
  memory: { prove: 9_000 },
  timeouts: { encode: "3 hours" }
}
const stated = { gasPerSecond: 9e6, durations: { prove: "9 minutes", encode: "9 minutes" } }
const measurement = {
  verifyingKeys,
  batchGas: 16e6,
  gasPerSecond: 200_000,
  durations: { prove: "20 seconds", encode: "5 minutes" },
  timeouts: { prove: "8 hours", encode: "20 minutes" },
  memory: { prove: 4_000, encode: 7_000 }
}
const { gasPerSecond: _, ...withoutRate } = measurement
const ownFile = `data/measurement-${verifyingKeys}.json`

const writeFolder = (changes, teams?, own?) => {
  write("keys/manifest.json", { ...manifest, ...changes })
  write("keys/verifier.hex", "0x6000")
  if (teams) write("keys/measurement.json", teams)
  if (own) write(ownFile, own)
}
beforeEach(() => ["keys", "data"].forEach((name) => rmSync(at(name), { recursive: true, force: true })))

describe("the speed", () => {
  const own = { ...measurement, gasPerSecond: 50_000, durations: { prove: "1 minute", encode: "7 minutes" } }
  const { gasPerSecond: _, ...ownWithoutRate } = own

  it.each([
    ["assumed", [{}], [undefined, undefined, undefined]],
    ["stated", [stated], [9e6, undefined, 540_000]],
    ["measured", [stated, measurement], [200_000, 20_000, 300_000]],
    ["measured", [stated, measurement, own], [50_000, 60_000, 420_000]],
    ["assumed", [{}, withoutRate], [undefined, 20_000, 300_000]],
    ["stated", [stated, { ...measurement, verifyingKeys: toHex32(2n) }], [9e6, undefined, 540_000]],
    ["stated", [stated, "{ \"verifyingKeys\": "], [9e6, undefined, 540_000]]
  ])("is %s: case %#", async (label, files, figures) => {
    writeFolder(...files)
    const speed = await run(readSpeed(at("keys"), at("data")))
    expect([speedFact(speed)[1], speed.gasPerSecond, speed.fixedTime, speed.encodeTime]).toEqual([label, ...figures])
  })

  it("has the team's rate and time limit for a prover that could not measure a rate", async () => {
    writeFolder({}, measurement, { ...ownWithoutRate, timeouts: { prove: "4 minutes", encode: "28 minutes" } })
    const expected = { gasPerSecond: 200_000, fixedTime: 0, encodeTime: 420_000, timeLimit: 8 * 3_600_000 }
    expect(await run(readSpeed(at("keys"), at("data")))).toMatchObject(expected)
  })
})

it("the measuring lifts only the time limits that the manifest does not state", async () => {
  writeFolder({})
  expect(await run(limitsForMeasuring(at("keys")))).toEqual({ prove: Duration.days(1), merge: Duration.days(1) })
})

it("a measurement raises time limits and memory, and lowers neither", async () => {
  writeFolder({}, measurement)
  const { memory, timeouts } = await run(readFigures(at("keys")))
  expect([timeouts.prove, timeouts.encode].map(Duration.toHours)).toEqual([8, 3])
  expect(memory).toEqual({ prove: 9_000, encode: 7_000 })
})

it.each([
  ["never measured", [{}], {}, /keys were never measured.*lignum check prover keys --source URL/],
  ["only stated", [stated], {}, /never measured/],
  ["measured for other keys", [{}, { ...measurement, verifyingKeys: toHex32(2n) }], {}, /never measured/],
  ["of a sequencer", [{}], { source: undefined }, /check prover keys --witnesses FILE/],
  ["measured with tiny batches", [{}, withoutRate], {}, /at most 16 million gas, which was too little/],
  ["a library without figures", [{ command: undefined }], {}, /cannot measure a library/],
  ["a library with figures", [{ ...stated, command: undefined }], {}],
  ["measured", [{}, measurement], {}],
  ["as fast with nearly full batches", [{}, withoutRate], { blockGas: 24e6 }],
  ["measured with half-full batches", [{}, withoutRate], { blockGas: 32e6 }, /which was too little/],
  ["on a development chain", [{}], { l1: { chainId: 31_337, url: "https://a.example" } }]
])("with real money, `deploy` judges a zkVM that is %s", async (_, files, changes, ...expected) => {
  writeFolder(...files)
  const file = {
    l1: { chainId: 1, url: "https://a.example" },
    source: { kind: "evm" },
    blockGas: 95e6,
    price: { floor: 10n ** 6n },
    proofSystems: [{ keys: "keys" }],
    ...changes
  }
  expect((await run(likelyMistakes(file, at))).grave).toEqual(expected.map((text) => expect.stringMatching(text)))
})
