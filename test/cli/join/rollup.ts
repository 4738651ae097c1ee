/** A deployed rollup with one validator's key and a governor, on anvil. Its proofs are mocks. */
import { expect } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { writeFileSync } from "node:fs"
import { createTestClient, http, parseEther, publicActions } from "viem"
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts"
import { JoinFile } from "../../../src/chains/JoinFile.ts"
import { proverRegistryAbi } from "../../../src/chains/l1/contracts/abi.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { mineEvery } from "../../../src/devnet/Chain.ts"
import { writeMockKeys } from "../../../src/devnet/MockKeys.ts"
import { linkOf } from "../../../src/rollup/link/Link.ts"
import { serve } from "../../chains/link/servers.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { textOf } from "../../e2e/documents/pages.ts"
import { lignumHere } from "../lignum.ts"
import { hoodi, machineIn, startL2 } from "../up/team.ts"

export const ok = Effect.fnUntraced(function*(...words: ReadonlyArray<string>) {
  const { code, stderr, stdout } = yield* Effect.promise(() => lignumHere(words))
  expect(code, stderr + stdout).toBe(0)
  return stdout
})

/**
 * @param url of the validator
 * @param run runs the commands that make the key and deploy, and returns their standard output
 * @param fields of `rollup.json` that replace the usual ones
 */
export const deployedRollup = Effect.fnUntraced(function*(url: string, run = ok, fields = {}) {
  const l1 = (yield* Anvil.start({ port: 0, chainId: hoodi })).url
  const chain = createTestClient({ mode: "anvil", transport: http(l1), cacheTime: 0 }).extend(publicActions)
  yield* Effect.forkScoped(mineEvery(l1, "500 millis"))
  const l2 = yield* startL2
  const team = machineIn(yield* temporaryFolder)
  const fund = (address: string, ether: string) => {
    return Effect.promise(() => chain.setBalance({ address, value: parseEther(ether) }))
  }
  const key = generatePrivateKey()
  writeFileSync(team.at("l1.key"), key, { mode: 0o600 })
  yield* fund(privateKeyToAddress(key), "100")
  yield* writeMockKeys(team.at("mock"))
  writeFileSync(team.at("a.json"), yield* run("validator", "create", "--key-file", team.at("a.key"), "--url", url))
  const file = {
    l1: { url: l1, chainId: hoodi, keyFile: "l1.key", confirmations: 1 },
    source: { kind: "evm", finality: "latest", witnesses: false },
    validators: ["a.json"],
    governor: "none",
    developmentKeys: true,
    proofSystems: [{ keys: "mock" }],
    price: { floor: "0.001 gwei" },
    parameters: { successionDelay: "30 seconds" },
    market: {
      ledRuns: true,
      leadTime: "3 minutes",
      minPot: "0.001 ETH",
      highestBaseFee: "20 gwei",
      verifierGas: { update: 280_000 }
    },
    blockGas: 30_000_000,
    blockTime: "6 seconds",
    checkpointInterval: 1,
    settling: { blocksPerUpdate: 1, maxBlocks: 8 },
    ...fields
  }
  const configure = (changes: object = {}): void => {
    writeFileSync(team.at("rollup.json"), JSON.stringify({ ...file, ...changes }))
  }
  configure()
  const config = ["--config", team.at("rollup.json")]
  yield* run("deploy", ...config, "--source", l2)
  const json = team.json("join.json")
  const link = linkOf(Schema.decodeSync(JoinFile)(json))
  const registered = { address: json.provers, abi: proverRegistryAbi, eventName: "ProverRegistered", fromBlock: 0n }
  const bonds = Effect.promise(async () => (await chain.getContractEvents(registered)).length)

  // The manual's command, with the consent that a terminal would ask for.
  const providers = `${l1},${l1.replace("127.0.0.1", "localhost")}`
  const [, ...typed] = /^lignum join .*/m.exec(textOf("docs/prover/join.md"))[0].split(" ")
  const words = typed.map((word) => word === "LINK" ? link : word.includes("l1.example") ? providers : word)
  const join = [...words, "--development-keys", "--gossip-listen", "127.0.0.1:0"]
  return { bonds, chain, config, configure, file, fund, join, json, l1, l2, link, team }
})

/** The same, with a server that gives out its file in the place of a validator. */
export const servedRollup = Effect.gen(function*() {
  const server = yield* serve()
  const rollup = yield* deployedRollup(server.url)
  server.answers["/join.json"] = rollup.json
  return { ...rollup, server }
})

export const newMachine = Effect.map(temporaryFolder, (folder) => {
  return machineIn(folder, undefined, { ...process.env, LIGNUM_API_PORT: "0" })
})

export const askedAmount = /send ([\d.]+) ETH to (0x\w{40})/
