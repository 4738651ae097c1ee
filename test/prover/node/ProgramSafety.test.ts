import { Effect, Logger } from "effect"
import { afterEach, expect, it, vi } from "vitest"
import { findObstacle, MaxLandlockVersion } from "../../../src/platform/process/confinement/Confinement.ts"
import { expectSafeProgram, surroundingsOf } from "../../../src/prover/node/ProgramSafety.ts"
import { run, useFolder } from "../../support/files.ts"

const obstacle = await Effect.runPromise(findObstacle)
const { at, write } = useFolder()
afterEach(() => vi.restoreAllMocks())

it("closes the data folder and each configured secret file, and no other file", () => {
  const l1 = { addressesFile: "addresses.json", keyFile: "l1.key", passwordFile: "password" }
  expect(surroundingsOf({ data: "data", l1, api: { tokenFile: "token" }, proving: { keys: "keys" } }))
    .toEqual({ data: "data", secrets: ["l1.key", "password", "token"] })
})

/** The account of the private key 1. */
const sender = "0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf"
const offline = { account: `0x${"2".repeat(40)}` }
const paysWith = (keyFile) => ({ "node/rollup.json": { l1: { keyFile } } })

it.each([
  ["has no program", { files: { "keys/manifest.json": {} } }, "runs"],
  ["is on a development chain", { chainId: 31_337 }, "warns"],
  ["is on a testnet", { chainId: 560_048 }, "warns"],
  ["has the bond's key", {}, "the bond"],
  ["names its own account as the prover", { prover: { account: sender } }, "the bond"],
  ["has no settings for L1", { changes: { l1: undefined } }, "the bond"],
  ["names its keys by relative paths, and has no data folder", {
    changes: { data: undefined, l1: { keyFile: "../secrets/l1.key", prover: offline } }
  }, "warns"],
  ["has only its key for gas", { prover: offline }, "warns"],
  ["has another key in its working directory", { prover: offline, files: { "here/a.key": "" } }, "here/a.key"],
  ["has another key beside its data folder", { prover: offline, files: { "node/a.key": "" } }, "node/a.key"],
  ["has another key beside its own", { prover: offline, files: { "secrets/a.key": "" } }, "secrets/a.key"],
  ["has the key of a proving service", { prover: offline, files: { "node/service.key": "" } }, "warns"],
  ["shares its key with a rollup", { prover: offline, files: paysWith("../secrets/l1.key") }, "secrets/l1.key"],
  ["is beside a rollup that pays through a signer", {
    prover: offline,
    files: { "node/rollup.json": { l1: { signer: { url: "http://127.0.0.1:9000" } } } }
  }, "the rollup's ether"],
  ["has a rollup.json whose key is on another machine", { prover: offline, files: paysWith("gone.key") }, "warns"]
])("without Landlock, a node that %s", async (_, { chainId = 1, changes, files, prover }, expected) => {
  vi.spyOn(process, "platform", "get").mockReturnValue("darwin")
  vi.spyOn(process, "cwd").mockReturnValue(at("here"))
  vi.stubEnv("SP1_KEY_FILE", "../node/service.key")
  const keyFile = write("secrets/l1.key", `0x${"1".padStart(64, "0")}`)
  for (const entry of Object.entries({ "keys/manifest.json": { command: ["prove"] }, ...files })) write(...entry)
  const node = { data: at("node/data"), l1: { keyFile, prover }, proving: { keys: at("keys") }, ...changes }
  const levels = []
  const outcome = await run(
    expectSafeProgram(node, chainId).pipe(
      Effect.match({
        onSuccess: () => levels.includes("Warn") ? "warns" : "runs",
        onFailure: ({ reason }) => /could take (.*?)\. Use Linux/.exec(reason)[1].replace(at("/"), "")
      }),
      Effect.provide(Logger.layer([Logger.make(({ logLevel }) => levels.push(logLevel))]))
    )
  )
  expect(outcome).toBe(expected)
})

const signer = { url: "https://signer.internal", account: sender }

it.skipIf(obstacle !== undefined).each([
  ["with a signer, and no open port", { l1: { signer } }, undefined],
  ["as root", { userId: 0 }, "as root"],
  ["with its signer's port open", { l1: { signer }, allowPorts: [443] }, "port 443"],
  ["with the port of the rollup's signer open", { rollup: { l1: { signer } }, allowPorts: [443] }, "port 443"],
  ["with a port that its kernel cannot single out", { version: 3, allowPorts: [443] }, "cannot close"]
])("with Landlock and real money, a node %s", async (_, { allowPorts, l1, rollup, userId, version }, problem) => {
  vi.spyOn(process, "geteuid").mockReturnValue(userId ?? 54_321)
  for (const name of ["HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy"]) vi.stubEnv(name, undefined)
  write("keys/manifest.json", { command: ["prove"] })
  write("node/rollup.json", rollup ?? {})
  const node = { data: at("node/data"), l1, proving: { keys: at("keys"), allowPorts } }
  const judging = Effect.provideService(expectSafeProgram(node, 1), MaxLandlockVersion, version ?? 99)
  const refusal = await run(Effect.match(judging, { onSuccess: () => undefined, onFailure: ({ reason }) => reason }))
  expect(refusal).toEqual(problem && expect.stringMatching(`${problem}.*could take the bond`))
})
