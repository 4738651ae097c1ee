// @module-tag realtime
/** What a team cannot deploy with real money. L1 is an anvil with Ethereum's chain id, and the verifier a stand-in. */
import { NodeServices } from "@effect/platform-node"
import { expect, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { createTestClient, createWalletClient, http, publicActions, toHex } from "viem"
import * as Anvil from "../../src/devnet/anvil/Anvil.ts"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { deployRollup } from "../../src/rollup/deploy/DeployRollup.ts"
import { temporaryFolder } from "../e2e/examples/guideShell.ts"
import { createSafe } from "../rollup/decisions/safe.ts"
import { account } from "../rollup/deploying.ts"
import { lignumHere } from "./lignum.ts"

const run = (...words) =>
  Effect.map(Effect.promise(() => lignumHere(words)), ({ code, stderr, stdout }) => ({
    code,
    text: (stdout + stderr).replaceAll(/\s+/g, " ")
  }))

const onMainnet = Effect.gen(function*() {
  const { url } = yield* Anvil.start({ port: 0, chainId: 1 })
  const folder = yield* temporaryFolder
  const at = (name) => `${folder}/${name}`
  const read = (name) => JSON.parse(readFileSync(at(name), "utf8"))
  const write = (name, json) => writeFileSync(at(name), JSON.stringify(json))
  const chain = createTestClient({ mode: "anvil", transport: http(url) }).extend(publicActions)
  const governor = yield* Effect.promise(() =>
    createSafe({ chain, wallet: createWalletClient({ account, transport: http(url) }) })
  )

  cpSync(`${packageRoot}/examples/cometbft/keys`, at("keys"), { recursive: true })
  const verifier = readFileSync(at("keys/StandInVerifier.sol"), "utf8")
  writeFileSync(
    at("keys/StandInVerifier.sol"),
    verifier.replace(/import {DevelopmentOnly.*\n/, "").replace(", DevelopmentOnly", "")
  )
  const sample = JSON.parse(readFileSync(`${packageRoot}/examples/sample-chain/keys/manifest.json`, "utf8"))
  write("keys/manifest.json", {
    ...sample,
    command: [process.execPath, "prover.mjs"],
    verifier: "StandInVerifier.sol",
    developmentOnly: false
  })
  // A stand-in for what `lignum check prover` writes.
  write("keys/measurement.json", {
    verifyingKeys: sample.verifyingKeys,
    batchGas: 60e6,
    gasPerSecond: 1_400_000,
    durations: { prove: "1 second", merge: "2 seconds", encode: "1 minute" },
    timeouts: { prove: "2 hours", encode: "4 minutes" }
  })
  writeFileSync(at("l1.key"), toHex(account.getHdKey().privateKey), { mode: 0o600 })
  const created = yield* Effect.promise(() =>
    lignumHere(["validator", "create", "--key-file", at("a.key"), "--url", "http://127.0.0.1:1"])
  )
  writeFileSync(at("a.json"), created.stdout)
  write("chain.json", { final: 3_000, gas: 15e6, seconds: 2, usage: {} })

  const source = `command:${process.execPath}\t${import.meta.dirname}/../rollup/validator/chain.mjs\t${
    at("chain.json")
  }`
  const files = [at("a.json"), "--config", at("rollup.json"), "--l1-key-file", at("l1.key"), "--keys", at("keys")]
  const configure = (price) => {
    return run(
      "configure",
      ...files,
      "--l1",
      url,
      "--source",
      source,
      "--governor",
      governor,
      "--first-peer",
      "127.0.0.1:1",
      "--price",
      price
    )
  }
  const deploy = (...more) => run("deploy", "--config", at("rollup.json"), "--source", source, ...more)
  return { at, chain, configure, deploy, read, source, write }
})

it.live("`configure` refuses a ruinous price, and an L2 whose blocks exceed the cap", () =>
  Effect.gen(function*() {
    const { at, configure, read, write } = yield* onMainnet
    expect(yield* configure("20 gwei")).toMatchObject({ code: 2, text: expect.stringContaining("state a lower price") })
    write("keys/manifest.json", { ...read("keys/manifest.json"), maxBlockGas: 25_000_000 })
    expect(yield* configure("0.001 gwei")).toMatchObject({
      code: 2,
      text: expect.stringContaining("Lower the L2's gas limit")
    })
    expect(existsSync(at("rollup.json"))).toBe(false)
  }))

it.live("no --yes and no program deploys a known loss, and the file of `configure` passes without a warning", () =>
  Effect.gen(function*() {
    const { at, chain, configure, deploy, read, source, write } = yield* onMainnet
    expect(yield* configure("0.001 gwei")).toMatchObject({ code: 0, text: expect.not.stringContaining("WARN") })
    const written = read("rollup.json")
    const sound = { ...written, l1: { ...written.l1, confirmations: 1 } }
    const sent = Effect.promise(() => chain.getTransactionCount(account))
    const before = yield* sent
    const sequenced = {
      source: undefined,
      settleWithin: undefined,
      genesis: { stateRoot: toHex(1, { size: 32 }) },
      blockGas: 1e6,
      blockTime: "12 s",
      checkpointInterval: 64
    }
    for (const [changes, cause] of [
      [{ price: undefined }, "`price.floor` is missing"],
      [{ governor: undefined }, "`governor` is missing"],
      [{ blockGas: 600e6 }, "`blockGas` is 600 million gas"],
      [{ "price.ceiling": "1 ETH" }, "the price ceiling"],
      [{ "parameters.bonusCap": "1 ETH" }, "the age bonus"],
      [{ "market.signalIdle": "1 minute" }, "`market.signalIdle`"],
      [{ "market.assignedBlocks": true }, "`market.assignedBlocks`"],
      [
        { blockGas: 30e6, blockTime: "2 s", checkpointInterval: 2, settling: { blocksPerUpdate: 2, maxBlocks: 2 } },
        "fall behind for ever"
      ],
      [{ ...sequenced, "price.backlog": true }, "`price.backlog`"]
    ]) {
      write("rollup.json", { ...sound, ...changes })
      const node = "genesis" in changes ? undefined : source
      const refusal = yield* Effect.provide(Effect.flip(deployRollup(at("rollup.json"), false, node)), [
        NodeServices.layer,
        Logger.layer([])
      ])
      expect(refusal.message).toContain(cause)
      if (node !== undefined)
        expect(yield* deploy("--yes")).toMatchObject({ code: 2, text: expect.stringContaining(cause) })
    }
    write("rollup.json", sound)
    const measurement = read("keys/measurement.json")
    rmSync(at("keys/measurement.json"))
    expect(yield* deploy("--yes")).toMatchObject({ code: 2, text: expect.stringContaining("were never measured") })
    expect(yield* sent).toBe(before)

    write("keys/measurement.json", measurement)
    expect(yield* deploy()).toMatchObject({ code: 0, text: expect.not.stringContaining("WARN") })
    rmSync(at("keys/measurement.json"))
    expect(yield* deploy(), "a deployed rollup needs no measurement").toMatchObject({ code: 0 })
    const config = ["--config", at("rollup.json")]
    expect(yield* run("check", "deployment", ...config)).toMatchObject({
      code: 0,
      text: expect.not.stringMatching(/WARN|▲/)
    })

    const change = (...flags) => run("terms", "change", ...config, "--from-batch", "5", ...flags)
    expect(yield* change("--block-gas", "600000000")).toMatchObject({
      code: 2,
      text: expect.stringContaining("at most 95000000")
    })
    expect(yield* change("--price", "20 gwei")).toMatchObject({
      code: 2,
      text: expect.stringContaining("state a lower price")
    })
    expect(yield* change("--price", "0.0001 gwei")).toMatchObject({
      code: 2,
      text: expect.stringMatching(/the age bonus.*add --accept-price/)
    })
    expect(yield* change("--price", "0.01 gwei")).toMatchObject({ code: 0 })
    expect(read("terms.json").changes).toMatchObject([{ ceiling: "40000000 wei" }])
  }))
