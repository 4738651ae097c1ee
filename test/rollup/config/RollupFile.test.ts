/** A rollup's configuration as people type and save it. */
import { beforeEach, expect, it } from "vitest"
import { provePossession, validatorKeyPairFrom } from "../../../src/domain/QuorumCertificate.ts"
import { readRollup } from "../../../src/rollup/deploy/ConfiguredRollup.ts"
import { readRollupFile } from "../../../src/rollup/config/readRollupFile.ts"
import { encodings, refusal, run, useFolder } from "../../support/files.ts"

const { at, write } = useFolder()

const pair = validatorKeyPairFrom("only for tests")
const validator = { publicKey: pair.publicKey, possession: provePossession(pair) }
beforeEach(() => void write("validator.json", validator))

const clean = {
  l1: { url: "http://127.0.0.1:8545", chainId: 31_337, keyFile: "deployer.key", maxFeePerGas: "20 gwei" },
  genesis: { stateRoot: `0x${"0c".repeat(32)}`, proverPrice: "1000000000", timestamp: "1700000000" },
  validators: ["validator.json"],
  proofSystems: [{ keys: "keys" }],
  parameters: { bond: "1 ETH", idleFallback: "5 hours", signalCap: "20 %", signalStep: 1.25, designation: "open" },
  blockGas: 1_000,
  blockTime: "2 seconds",
  checkpointInterval: 2
}

const read = (content) => run(readRollupFile(write("rollup.json", content)))

it("ordinary forms give the result of the clean file", async () => {
  const expected = await read(clean)
  write("home/validator.json", encodings["UTF-16 of PowerShell"](JSON.stringify(validator)))
  expect(
    await read({
      ...clean,
      l1: { ...clean.l1, chainId: "31337", maxFeePerGas: "20Gwei" },
      genesis: { stateRoot: "0C".repeat(32), proverPrice: "1 gwei", timestamp: 1_700_000_000 },
      validators: ["~/validator.json"],
      parameters: { idleFallback: "5 Hours", signalCap: "20%", signalStep: "1.25", designation: "Open" },
      "parameters.bond": "1 ether",
      blockTime: "2 sec"
    })
  ).toEqual(expected)
  expect(expected.parameters.bond).toBe(10n ** 18n)
})

it("a path may begin with the home folder", async () => {
  expect((await read({ ...clean, proofSystems: [{ keys: "~/keys" }] })).proofSystems[0].keys).toBe(at("home/keys"))
})

it("an amount needs its unit", async () => {
  const message = await refusal(readRollupFile(write("rollup.json", { ...clean, parameters: { bond: 1 } })))
  expect(message).toMatch(
    /rollup\.json: parameters\.bond: Expected an amount with its unit.*the unit is missing \(line \d+\)$/
  )
})

it("a mistake of a validator is named in that validator's file", async () => {
  write("validator.json", { ...validator, publicKey: validator.publicKey.slice(0, -2) })
  expect(await refusal(readRollupFile(write("rollup.json", clean)))).toMatch(
    /validator\.json: publicKey: Expected 0x and 40 .*\(line 2\)$/
  )
})

it("what no prover could use stops a deployment, but not the sequencer", async () => {
  const path = write("rollup.json", {
    bootstrap: ["127.0.0.1"],
    settling: { blocksPerUpdate: 32, maxBlocks: 16 },
    ...clean
  })
  const message = await refusal(readRollup(path))
  expect(message).toMatch(/rollup\.json: \n  bootstrap\[0\]: Expected a multiaddress like .*\(line 3\)\n/)
  expect(message).toMatch(/settling: Expected a `blocksPerUpdate` of at most `maxBlocks` \(line 5\)$/)
  expect((await run(readRollupFile(path))).blockGas).toBe(1_000)
})
