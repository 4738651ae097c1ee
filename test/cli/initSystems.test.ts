// @module-tag realtime
/** `lignum init` without a terminal, for each kind of proof system. It either finishes or writes nothing. */
import { Effect, Schema } from "effect"
import { describe, expect, it, onTestFinished, vi } from "vitest"
import { BlockProgram, devnetParameters } from "../../src/proofs/circom/CircuitParameters.ts"
import { readKeyFolder } from "../../src/proofs/KeyFolder.ts"
import { devnetKeysDirectory } from "../../src/proofs/keys/CircuitManifest.ts"
import { leastJoin } from "../prover/node/configurations.ts"
import { lignumHere } from "./lignum.ts"
import { commandManifest, enterOperatorFolder, newFiles, verifyingKeys, writtenConfig } from "./operatorFolder.ts"

const init = (...flags) => lignumHere(["init", "--join", "join.json", "--l1", "https://l1.example", ...flags])
const trusting = ["--proving-keys", "keys"]

/** Expects both files, and a configuration that other commands accept. Returns what `init` printed. */
const expectReady = async (...flags) => {
  const { code, stderr, stdout } = await init(...flags)
  expect([code, stderr, newFiles()]).toEqual([0, "", ["l1.key", "prover.json"]])
  expect(stdout).toMatch(/account is 0x\w{40}\.\nBack up l1\.key/)
  expect(await lignumHere(["config", "show"])).toMatchObject({ code: 0, stderr: "" })
  return stdout
}

const expectRefusal = async (reason, ...flags) => {
  const { code, stderr, stdout } = await init(...flags)
  expect([code, stdout, stderr, newFiles()]).toEqual([2, "", expect.stringMatching(reason), []])
}

const setVariable = (name, value) => {
  vi.stubEnv(name, value)
  onTestFinished(() => void vi.unstubAllEnvs())
}

describe("for a command", () => {
  it("shows the command, and trusts it only with the flag that the refusal names", async () => {
    enterOperatorFolder(commandManifest)
    await expectRefusal(/starts the program `touch '\.\.\/has run'`.*add `--keys \S+keys`\. Nothing was/)
    const printed = await expectReady(...trusting)
    expect(printed).toContain("starts the program `touch")
    expect(printed).not.toContain("Fix this")
    expect(writtenConfig().proving).toEqual({ keys: ["keys"] })
  })

  it("leaves the trust to a variable that names the keys", async () => {
    enterOperatorFolder(commandManifest)
    setVariable("LIGNUM_PROVING_KEYS", "keys")
    await expectReady()
    expect(writtenConfig().proving).toBeUndefined()
  })

  it("shows characters that would hide a part of the command", async () => {
    enterOperatorFolder({ ...commandManifest, command: ["one\r\u001b[K\u202etwo"] })
    await expectRefusal(/one\\u\{d\}\\u\{1b\}\[K\\u\{202e\}two/)
  })

  it("says that the program is not installed", async () => {
    enterOperatorFolder({ ...commandManifest, command: ["./absent"] })
    expect(await expectReady(...trusting)).toMatch(/needs the program \.\/absent.*\nFix this before you register/)
  })
})

it("for a library, says how to start the node", async () => {
  enterOperatorFolder({ ...commandManifest, command: undefined })
  expect(await expectReady()).toContain("start the node with `runNode`")
})

it("for Groth16, needs no flag and trusts no folder", async () => {
  const { verifyingKeys } = await Effect.runPromise(readKeyFolder(devnetKeysDirectory))
  const proofSystems = { groth16: { id: 1, verifier: leastJoin.vault, verifyingKeys } }
  enterOperatorFolder(commandManifest, { chainId: 31_337, proofSystems, proving: { keys: [devnetKeysDirectory] } })
  expect(await expectReady()).not.toContain("Fix this")
  expect(writtenConfig().proving).toBeUndefined()
})

it("for UltraHonk, says how to get the setup's points", async () => {
  // A stand-in: real keys take minutes to build, and `init` reads only their manifest.
  const sha256 = "3".repeat(64)
  const file = { file: "stand-in", bytes: 1, sha256, storedBytes: 1, storedSha256: sha256 }
  const circuit = { program: file, verifyingKey: file, keyHash: sha256 }
  enterOperatorFolder({
    version: 3,
    system: "ultrahonk",
    developmentOnly: false,
    parameters: Schema.encodeSync(Schema.toCodecJson(BlockProgram))(devnetParameters.block),
    blockGates: 1,
    maxHeaders: 1,
    maxAppended: 0,
    circuits: { block: circuit, merge: circuit, settle: circuit },
    verifier: file,
    verifyingKeysHash: verifyingKeys
  })
  setVariable("CRS_PATH", undefined)
  expect(await expectReady()).toMatch(/merges need 2097152 points.*lignum crs fetch/)
})

it("takes the ledger's address, if join.json has none", async () => {
  enterOperatorFolder(commandManifest, { ledger: undefined })
  await expectRefusal(/--ledger\b/, ...trusting)
  await expectReady(...trusting, "--ledger-url", "https://ledger.example")
  expect(writtenConfig().ledger).toEqual({ url: "https://ledger.example" })
})

it.each([
  ["a peer's address is wrong", { bootstrap: ["nowhere"] }, trusting, /bootstrap/],
  ["a second proving-key folder is missing", { proving: { keys: ["keys", "later"] } }, [], /later\/manifest\.json/],
  ["the named proving-key folder is missing", {}, ["--proving-keys", "kyes"], /kyes\/manifest\.json/],
  ["the password's file is missing", {}, [...trusting, "--l1-password-file", "none"], /file with the password/],
  ["the key's folder is missing", {}, [...trusting, "--l1-key-file", "none/l1.key"], /none\/l1\.key/],
  ["the configuration's folder is a file", {}, [...trusting, "--config", "join.json/a.json"], /join\.json/],
  ["both files have one name", {}, [...trusting, "--l1-key-file", "./prover.json"], /the same file/]
])("writes nothing if %s", async (_, changesOfJoin, flags, reason) => {
  enterOperatorFolder(commandManifest, changesOfJoin)
  await expectRefusal(reason, ...flags)
})

it("writes nothing if a variable is misspelt", async () => {
  enterOperatorFolder(commandManifest)
  setVariable("LIGNUM_API_PROT", "0")
  await expectRefusal(/LIGNUM_API_PORT/, ...trusting)
})
