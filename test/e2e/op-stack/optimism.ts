/**
 * Optimism's own programs and contracts. Its package on npm ends before Jovian. So the two contracts that Jovian has
 * changed are compiled from the sources in op-node's Go module.
 */
import { Effect } from "effect"
import assert from "node:assert/strict"
import { existsSync, mkdirSync, readFileSync } from "node:fs"
import { createRequire } from "node:module"
import { join } from "node:path"
import { encodeFunctionData, maxUint128, pad, zeroAddress } from "viem"
import { l1Account } from "../../../src/devnet/Chain.ts"
import { buildFolder } from "../../../src/platform/process/Folders.ts"
import { example, readJson, write } from "./tools.ts"

/** Has the programs, the packages, and the logs of the last run. */
export const built = join(buildFolder, "op-stack")
export const withdrawalDelay = 7 * 86_400
export const l2Id = 4601
export const gasLimit = 30_000_000
export const batcher = l1Account(7)
export const batchInbox = pad("0xba7c", { size: 20 })

const goModule = "github.com/ethereum-optimism/optimism"
const programs = {
  "op-geth": "github.com/ethereum/go-ethereum/cmd/geth",
  "op-node": `${goModule}/op-node/cmd`,
  "op-batcher": `${goModule}/op-batcher/cmd`
}

const bedrock = "@eth-optimism/contracts-bedrock"
const packages = { [bedrock]: "0.17.3", "@openzeppelin/contracts-upgradeable": "4.7.3", solc: "0.8.15" }
const installed = (...path) => join(built, "node_modules", ...path)

const sources = { SystemConfig: "src/L1/SystemConfig.sol", L1Block: "src/L2/L1Block.sol" }
const compiledFile = (name) => join(built, `${name}.json`)

const compile = (folder, name) => {
  const read = (path) => readFileSync(path.startsWith("@") ? installed(path) : join(folder, path), "utf8")
  const path = sources[name]
  const outputSelection = { [path]: { [name]: ["abi", "evm.bytecode.object", "evm.deployedBytecode.object"] } }
  const settings = { optimizer: { enabled: true }, outputSelection }
  const input = JSON.stringify({ language: "Solidity", sources: { [path]: { content: read(path) } }, settings })
  const solc = createRequire(import.meta.url)(installed("solc"))
  const { contracts, errors } = JSON.parse(solc.compile(input, { import: (other) => ({ contents: read(other) }) }))
  assert.ok(contracts, JSON.stringify(errors))
  const { abi, evm } = contracts[path][name]
  write(compiledFile(name), { abi, bytecode: `0x${evm.bytecode.object}`, code: `0x${evm.deployedBytecode.object}` })
}

export const install = Effect.fnUntraced(function*({ run }) {
  mkdirSync(built, { recursive: true })
  for (const [name, path] of Object.entries(programs))
    yield* run(`go build -C "${example}" -o "${built}/${name}" ${path}`)
  if (!Object.keys(packages).every((name) => existsSync(installed(name)))) {
    const versions = Object.entries(packages).map((entry) => entry.join("@")).join(" ")
    yield* run(`npm install --prefix "${built}" --ignore-scripts --no-audit --save-exact ${versions}`)
  }
  const { stdout } = yield* run(`go list -C "${example}" -m -f '{{.Dir}}' ${goModule}`)
  for (const name of Object.keys(sources)) {
    if (!existsSync(compiledFile(name))) compile(join(stdout.trim(), "packages/contracts-bedrock"), name)
  }
})

/** `bytecode` creates the contract, and `code` is what it then has. */
export const contractOf = (name) => {
  if (name in sources) return readJson(compiledFile(name))
  const { abi, bytecode, deployedBytecode } = readJson(installed(bedrock, `forge-artifacts/${name}.sol/${name}.json`))
  return { abi, bytecode: bytecode.object, code: deployedBytecode.object }
}

/** One account is owner and guardian. The portal respects the game type 0. */
export const deployOptimism = Effect.fnUntraced(function*(owner) {
  const { address } = owner.account
  const create = (name, ...args) => owner.create(contractOf(name), ...args)
  const proxied = Effect.fnUntraced(function*(logic, ...args) {
    const proxy = yield* create("Proxy", address)
    const initialize = encodeFunctionData({ abi: logic.abi, functionName: "initialize", args })
    yield* owner.send(proxy, "upgradeToAndCall", logic.address, initialize)
    return { ...logic, address: proxy.address }
  })
  const depositGas = {
    maxResourceLimit: 20_000_000,
    elasticityMultiplier: 10,
    baseFeeMaxChangeDenominator: 8,
    minimumBaseFee: 1e9,
    systemTxMaxGas: 1_000_000,
    maximumBaseFee: maxUint128
  }
  const superchain = yield* proxied(yield* create("SuperchainConfig"), address, false)
  const settings = [address, 1, 1, pad(batcher.account.address), gasLimit, address, depositGas, batchInbox]
  const related = [Array(7).fill(zeroAddress), l2Id, superchain.address]
  const system = yield* proxied(yield* create("SystemConfig"), ...settings, ...related)
  const factory = yield* proxied(yield* create("DisputeGameFactory"), address)
  const portalLogic = yield* create("OptimismPortal2", withdrawalDelay, withdrawalDelay / 2)
  const portal = yield* proxied(portalLogic, factory.address, system.address, superchain.address, 0)
  return { factory, portal, system }
})
