/** A deployed rollup, and the files that its operators give to containers. Its chain and its proofs are STAND-INS. */
import { Effect } from "effect"
import { cpSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { parseEther } from "viem"
import { generatePrivateKey, privateKeyToAddress } from "viem/accounts"
import { writeStandIn } from "../../../bench/rig/StandIn.ts"
import { provePossession } from "../../../src/domain/QuorumCertificate.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { deployRollup } from "../../../src/rollup/deploy/DeployRollup.ts"
import { provideValidatorKey } from "../../../src/rollup/ValidatorKeyFile.ts"
import { setting } from "../../rollup/deploying.ts"

const L1_URL = "http://l1.example"

const writeKeys = (folder) => {
  writeStandIn(folder, {
    seconds: { prove: 0.5 },
    manifest: { command: ["node", "prover.mts"], memory: { prove: 64 } }
  })
}

/** The proving-key folder will be read-only, so the stand-in logs to the container's /tmp. */
const moveLog = (file) => {
  rmSync(file)
  symlinkSync("/tmp/requests.log", file)
}

export const deployed = Effect.gen(function*() {
  const { at, chain, configuration, configure, url } = yield* setting
  const read = (...names) => Object.fromEntries(names.map((name) => [name, readFileSync(at(name), "utf8")]))
  const growTo = (batch) => {
    writeFileSync(at("chain/next.json"), JSON.stringify({ final: 100 + 2 * batch }))
    renameSync(at("chain/next.json"), at("chain/state.json"))
  }
  cpSync(join(packageRoot, "test/rollup/validator/chain.mjs"), at("chain/chain.mjs"))
  growTo(0)
  writeKeys(at("keys"))
  const pair = yield* provideValidatorKey(at("validator.key"))
  const entry = { publicKey: pair.publicKey, possession: provePossession(pair), url: "http://validator.example" }
  writeFileSync(at("validator.json"), JSON.stringify(entry))
  const unused = { genesis: undefined, ledger: undefined, bootstrap: undefined }
  const proofSystems = [{ keys: "keys" }]
  const file = { ...unused, source: { kind: "command" }, validators: ["validator.json"], proofSystems }
  configure(file)
  yield* deployRollup(at("rollup.json"), false, `node '${at("chain/chain.mjs")}' '${at("chain/state.json")}'`)
  configure({ ...file, l1: { ...configuration.l1, url: L1_URL, dailyBudget: "1 ETH" } })
  moveLog(at("keys/requests.log"))

  const key = generatePrivateKey()
  yield* Effect.promise(() => chain.setBalance({ address: privateKeyToAddress(key), value: parseEther("10") }))
  yield* Effect.promise(() => chain.setIntervalMining({ interval: 1 }))
  const prover = {
    join: "join.json",
    data: "prover",
    l1: { url: L1_URL, keyFile: "l1.key" },
    proving: { keys: "keys", allowWrite: ["/tmp"] },
    settling: { patience: "1 second" }
  }
  return {
    growTo,
    l1Port: Number(new URL(url).port),
    keys: at("keys"),
    chainMount: `${at("chain")}:/chain:ro`,
    urls: { L1_URL, SOURCE_URL: "node /chain/chain.mjs /chain/state.json" },
    join: readFileSync(at("join.json")),
    files: {
      node: { "prover.json": JSON.stringify(prover), "l1.key": key },
      post: read("rollup.json", "deployer.key", "validator.json"),
      validator: read("validator.key")
    }
  }
})
