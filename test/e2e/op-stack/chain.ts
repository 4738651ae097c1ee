/**
 * A real OP Stack chain on loopback, without peers: Optimism's contracts on anvil, a sequencer, its batcher, and a
 * replica that derives the chain from L1. The genesis is a STAND-IN, whose only predeploy is the message passer.
 */
import { Effect } from "effect"
import { existsSync, mkdirSync } from "node:fs"
import { join } from "node:path"
import { concat, encodeFunctionData, keccak256, maxUint128, pad, toHex, zeroAddress, zeroHash } from "viem"
import { chainConfig } from "viem/op-stack"
import { multicall3Bytecode } from "../../../node_modules/viem/_esm/constants/contracts.js"
import { l1Account } from "../../../src/devnet/Chain.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { buildFolder } from "../../../src/platform/process/Folders.ts"
import { until } from "../../support/until.ts"
import { guideShell, temporaryFolder } from "../examples/guideShell.ts"
import { connect, eip2935, example, keyOf, readJson, wait, write } from "./tools.ts"

/** Has the programs, Optimism's package, and the logs of the last run. */
export const built = join(buildFolder, "op-stack")
export const withdrawalDelay = 7 * 86_400

const bedrock = "@eth-optimism/contracts-bedrock"
const programs = {
  "op-geth": "github.com/ethereum/go-ethereum/cmd/geth",
  "op-node": "github.com/ethereum-optimism/optimism/op-node/cmd",
  "op-batcher": "github.com/ethereum-optimism/optimism/op-batcher/cmd"
}

const l1Id = 31337
const l2Id = 4601
const blockSeconds = 4
const gasLimit = 30_000_000
const batcher = l1Account(7)
const batchInbox = pad("0xba7c", { size: 20 })
const feeMarket = { eip1559Elasticity: 6, eip1559Denominator: 50, eip1559DenominatorCanyon: 250 }

const atGenesis = (suffix, forks) => Object.fromEntries(forks.map((fork) => [fork + suffix, 0]))
const opForks = ["regolith", "canyon", "ecotone", "fjord", "granite", "holocene", "isthmus", "jovian"]
const ethereumForks = {
  ...atGenesis("Block", ["homestead", "eip150", "eip155", "eip158", "byzantium", "constantinople", "petersburg"]),
  ...atGenesis("Block", ["istanbul", "berlin", "london", "mergeNetsplit"]),
  ...atGenesis("Time", ["shanghai", "cancun", "prague"]),
  terminalTotalDifficulty: 0
}

const install = Effect.fnUntraced(function*({ run }) {
  mkdirSync(built, { recursive: true })
  for (const [name, path] of Object.entries(programs)) yield* run(`go build -C "${example}" -o "${built}/${name}" ${path}`)
  if (existsSync(join(built, "node_modules/.package-lock.json"))) return
  yield* run(`npm install --prefix "${built}" --ignore-scripts --no-audit --save-exact ${bedrock}@0.17.3`)
})

const artifactOf = (name) => readJson(join(built, "node_modules", bedrock, `forge-artifacts/${name}.sol/${name}.json`))

/** One account is owner and guardian. The portal respects the game type 0. */
const deployOptimism = Effect.fnUntraced(function*(owner) {
  const { address } = owner.account
  const create = (name, ...args) => {
    const { abi, bytecode } = artifactOf(name)
    return owner.create({ abi, bytecode: bytecode.object }, ...args)
  }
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
  const settings = [address, 1, 1, pad(batcher.account.address), gasLimit, address, depositGas, batchInbox]
  const system = yield* proxied(yield* create("SystemConfig"), ...settings, Array(7).fill(zeroAddress))
  const superchain = yield* proxied(yield* create("SuperchainConfig"), address, false)
  const factory = yield* proxied(yield* create("DisputeGameFactory"), address)
  const portalLogic = yield* create("OptimismPortal2", withdrawalDelay, withdrawalDelay / 2)
  const portal = yield* proxied(portalLogic, factory.address, system.address, superchain.address, 0)
  return { factory, portal, system }
})

const genesisOf = (origin, historyCode) => ({
  config: { chainId: l2Id, ...ethereumForks, bedrockBlock: 0, ...atGenesis("Time", opForks), optimism: feeMarket },
  timestamp: toHex(origin.timestamp),
  // Jovian's form: a version, the fee market's denominator and elasticity, and the lowest base fee.
  extraData: concat(["0x01", toHex(250, { size: 4 }), toHex(6, { size: 4 }), toHex(0, { size: 8 })]),
  gasLimit: toHex(gasLimit),
  difficulty: "0x0",
  alloc: {
    [eip2935]: { balance: "0x0", nonce: "0x1", code: historyCode },
    [chainConfig.contracts.l2ToL1MessagePasser.address]: {
      balance: "0x0",
      code: artifactOf("L2ToL1MessagePasser").deployedBytecode.object,
      // The messages' nonce starts at 1, because an empty storage root is invalid since Isthmus.
      storage: { [pad("0x01")]: pad("0x01") }
    }
  }
})

const rollupConfigOf = (origin, genesis, { portal, system }) => ({
  l1_chain_id: l1Id,
  l2_chain_id: l2Id,
  genesis: {
    l1: { number: Number(origin.number), hash: origin.hash },
    l2: { number: 0, hash: genesis.hash },
    l2_time: Number(genesis.timestamp),
    system_config: {
      batcherAddr: batcher.account.address,
      gasLimit,
      overhead: zeroHash,
      scalar: concat(["0x01", toHex(1, { size: 27 }), toHex(1, { size: 4 })])
    }
  },
  ...atGenesis("_time", [...opForks, "delta"]),
  batch_inbox_address: batchInbox,
  block_time: blockSeconds,
  chain_op_config: feeMarket,
  channel_timeout: 300,
  deposit_contract_address: portal.address,
  l1_system_config_address: system.address,
  max_sequencer_drift: 1_800,
  seq_window_size: 3_600
})

const portOf = (url) => new URL(url).port
export const freeUrl = Effect.map(freePorts(1), ([port]) => `http://127.0.0.1:${port}`)

/** Runs the chain until the scope closes. The URLs are those of L1, and of the sequencer's two programs. */
export const startChain = Effect.fnUntraced(function*(l1Url, executionUrl, opNodeUrl) {
  const folder = yield* temporaryFolder
  const shell = yield* guideShell("", folder)
  const start = (log, ...words) => shell.start(`${words.join(" ")} > "${built}/${log}.log" 2>&1`)
  yield* install(shell)

  yield* start("anvil", `anvil --host 127.0.0.1 --port ${portOf(l1Url)} --hardfork osaka --slots-in-an-epoch 1 --silent`)
  const owner = connect(l1Url, 8)
  yield* until("anvil answers", () => owner.getChainId())
  const multicall3 = yield* owner.create({ abi: [], bytecode: multicall3Bytecode })
  const contracts = yield* deployOptimism(owner)
  const origin = yield* wait(owner.getBlock())
  yield* owner.rpc("evm_setIntervalMining", blockSeconds)

  const blobs = { target: 6, max: 9, baseFeeUpdateFraction: 5_007_716 }
  write(join(folder, "l1.json"), { chainId: l1Id, ...ethereumForks, blobSchedule: { cancun: blobs, prague: blobs } })
  write(join(folder, "genesis.json"), genesisOf(origin, yield* owner.rpc("eth_getCode", eip2935, "latest")))
  write(join(folder, "no-peers.toml"), `[Node.P2P]\nListenAddr = ""\nNoDial = true\nNoDiscovery = true\n`)
  write(join(folder, "jwt"), keccak256(toHex(folder)))

  const startNode = Effect.fnUntraced(function*(name, execution, opNode) {
    const engine = yield* freeUrl
    yield* shell.run(`"${built}/op-geth" init --datadir ${name} --state.scheme hash genesis.json`)
    yield* start(
      `${name}-geth`,
      `"${built}/op-geth" --datadir ${name} --networkid ${l2Id} --syncmode full --gcmode archive --cache 128`,
      "--config no-peers.toml --nodiscover --maxpeers 0 --nat none --ipcdisable",
      `--http --http.addr 127.0.0.1 --http.port ${portOf(execution)} --http.api eth,debug,miner`,
      `--authrpc.addr 127.0.0.1 --authrpc.port ${portOf(engine)} --authrpc.jwtsecret jwt`
    )
    const genesis = yield* until("op-geth answers", connect(execution, 0).rpc("eth_getBlockByNumber", "0x0", false))
    write(join(folder, `${name}.json`), rollupConfigOf(origin, genesis, contracts))
    yield* start(
      `${name}-node`,
      `"${built}/op-node" --rollup.config ${name}.json --rollup.l1-chain-config l1.json --safedb.path ${name}/safedb`,
      `--l1 ${l1Url} --l1.beacon.ignore --l1.http-poll-interval 2s --l1.epoch-poll-interval 4s`,
      `--l2 ${engine} --l2.jwt-secret jwt --l2.enginekind geth`,
      `--p2p.disable --rpc.addr 127.0.0.1 --rpc.port ${portOf(opNode)}`,
      name === "sequencer" ? "--sequencer.enabled --sequencer.l1-confs 0" : ""
    )
    yield* until("op-node answers", connect(opNode, 0).rpc("optimism_syncStatus"))
    return { execution, opNode }
  })
  const sequencer = yield* startNode("sequencer", executionUrl, opNodeUrl)
  yield* start(
    "batcher",
    `"${built}/op-batcher" --l1-eth-rpc ${l1Url} --l2-eth-rpc ${executionUrl} --rollup-rpc ${opNodeUrl}`,
    `--private-key ${keyOf(batcher)} --rpc.addr 127.0.0.1 --rpc.port ${portOf(yield* freeUrl)}`,
    "--data-availability-type calldata --batch-type 1 --max-channel-duration 3",
    "--poll-interval 2s --num-confirmations 1 --txmgr.receipt-query-interval 2s"
  )
  const replica = yield* startNode("replica", yield* freeUrl, yield* freeUrl)

  const onL1 = { portal: { [l1Id]: contracts.portal }, disputeGameFactory: { [l1Id]: contracts.factory } }
  const l1Chain = { id: l1Id, contracts: { multicall3 } }
  const l2Chain = { ...chainConfig, id: l2Id, sourceId: l1Id, contracts: { ...chainConfig.contracts, ...onL1 } }
  return { ...contracts, l1Chain, l2Chain, owner, replica, sequencer }
})
