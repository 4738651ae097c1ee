/**
 * Starts a new L1, a new L2 and the bridge between them, and runs them until Ctrl-C.
 */
import { randomBytes } from "node:crypto"
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join, resolve } from "node:path"
import { parseArgs } from "node:util"
import { type Address, getAddress, parseEther, toHex } from "viem"
import { generatePrivateKey, mnemonicToAccount } from "viem/accounts"
import { type Client, clientOf, inData, l2Bridge, main, openBridge, readData, repeat, reserve } from "./bridge.ts"
import { checkStart, l1Creation, l2Code } from "./check.ts"
import { play } from "./play.ts"
import { binary, buildGeth, evmExample, findAnvil, keep, lignum, reservePorts, run, script } from "./programs.ts"

const usage = "usage: node start.ts [--play] [--keys FOLDER] [--l1-port 8545] [--l2-port 9545]"

/** What the relayer gets for the L2's gas. L1's bridge starts with as much. */
const relayerFunds = parseEther("100")

const urlOf = (port: number | undefined): string => `http://127.0.0.1:${port}`

const write = (name: string, content: string | object): void => {
  writeFileSync(inData(name), typeof content === "string" ? content : JSON.stringify(content, null, 2), { mode: 0o600 })
}

/** Waits without a word, because each program needs a moment to start. */
const until = (holds: () => Promise<unknown>): Promise<void> => repeat(() => holds().then(Boolean, () => false))

/** After an earlier devnet's end, another program may have its port, or its process id. So both must be in use. */
const isRunning = async (): Promise<boolean> => {
  try {
    process.kill(Number(readData("l1.pid")), 0)
    await fetch(readData("l1.url"))
    return true
  } catch {
    return false
  }
}

const emptyData = async (): Promise<void> => {
  if (await isRunning()) {
    throw new Error("this folder's devnet is running. Stop it, or start from another copy of the folder")
  }
  rmSync(inData(), { recursive: true, force: true })
  mkdirSync(inData("blocks"), { recursive: true })
  // anvil funds the accounts of this public phrase.
  const phrase = "test test test test test test test test test test test junk"
  for (const [addressIndex, name] of ["l1", "prover-1", "prover-2", "user"].entries()) {
    write(`${name}.key`, toHex(mnemonicToAccount(phrase, { addressIndex }).getHdKey().privateKey!))
  }
  for (const name of ["relayer", "friend"]) write(`${name}.key`, generatePrivateKey())
  write("jwt.key", randomBytes(32).toString("hex"))
}

const startL1 = async (port: number): Promise<Client> => {
  write("l1.url", urlOf(port))
  // A block is finalized after eight more.
  const flags = `--port ${port} --block-time 1 --slots-in-an-epoch 4 --prune-history 256 --silent`
  keep("l1", [findAnvil(), ...flags.split(" ")], () => {
    console.error(`anvil has ended, and has forgotten L1. Its log is ${inData("l1.log")}`)
    process.exit(1)
  })
  const l1 = clientOf(urlOf(port), "l1.key")
  await until(() => l1.getChainId())
  return l1
}

/** geth's development chain, up to Amsterdam. It keeps the system contracts, but none of its ether. */
const writeGenesis = async (l1: Client, relayer: Address): Promise<void> => {
  const usual = JSON.parse(await run([binary("geth"), "--dev", "dumpgenesis"]))
  const contracts = Object.entries<{ code?: string }>(usual.alloc).filter(([, { code }]) => code !== undefined)
  const alloc = {
    ...Object.fromEntries(contracts.map(([address, account]) => [address, { ...account, balance: "0x0" }])),
    [l2Bridge.address]: { code: await l2Code(l1, relayer), nonce: "0x1", balance: toHex(reserve) },
    [relayer]: { balance: toHex(relayerFunds) }
  }
  const config = { ...usual.config, amsterdamTime: 0, bogotaTime: undefined }
  write("genesis.json", { ...usual, config, alloc, gasLimit: toHex(30_000_000) })
}

/** Starts a geth without peers, which keeps all states. Returns the URL of its Engine API. */
const startGeth = async (name: string, port: number, enginePort: number): Promise<string> => {
  const geth = [binary("geth"), "--datadir", name, "--state.scheme", "hash"]
  await run([...geth, "init", "genesis.json"])
  write("geth.toml", `[Node.P2P]\nListenAddr = ""\n`)
  const flags = `--config geth.toml --networkid 1337 --syncmode full --gcmode archive --cache 64 --miner.gasprice 1
    --nodiscover --maxpeers 0 --nat none --ipcdisable --authrpc.port ${enginePort} --authrpc.jwtsecret jwt.key
    --http --http.port ${port} --http.api eth,net,web3${name === "follower-geth" ? ",debug" : ""}`
  keep(name, [...geth, ...flags.split(/\s+/)])
  await until(() => clientOf(urlOf(port)).getChainId())
  return urlOf(enginePort)
}

const writeMockKeys = (): string => {
  cpSync(join(evmExample, "keys"), inData("keys"), { recursive: true })
  const command = [binary("prover"), "dev-amsterdam", "--withdrawals=refuse"]
  write("keys/manifest.json", { ...JSON.parse(readData("keys/manifest.json")), command })
  return inData("keys")
}

const deployRollup = async (urls: Record<"l1" | "follower" | "ledger", string>, keys: string): Promise<Address> => {
  const usual = JSON.parse(readFileSync(join(evmExample, "rollup.json"), "utf8"))
  write("rollup.json", {
    ...usual,
    $schema: undefined,
    l1: { ...usual.l1, url: urls.l1 },
    source: { kind: "evm", finality: "finalized" },
    proofSystems: [{ keys }],
    price: { floor: "0.001 gwei" },
    blockGas: 60_000_000,
    blockTime: "6 seconds",
    settling: { blocksPerUpdate: 1, maxBlocks: 8 }
  })
  write("validator.json", await run(lignum(`validator create --key-file validator.key --url ${urls.ledger}`)))
  await run(lignum(`deploy --config rollup.json --source ${urls.follower}`))
  return JSON.parse(readData("join.json")).registry
}

const startProver = async (name: string, url: string, keys: string, ports: ReadonlyArray<number>): Promise<void> => {
  const [listen, ...bootstrap] = ports.map((port) => `/ip4/127.0.0.1/tcp/${port}`)
  write(`${name}.json`, {
    join: "join.json",
    data: name,
    l1: { url, keyFile: `${name}.key` },
    proving: { keys },
    gossip: { listen: [listen], bootstrap, startedWithin: "2 minutes" },
    api: { port: 0 },
    settling: { patience: "2 seconds", dailyBudget: "1000 ETH" }
  })
  await run(lignum(`register --config ${name}.json`))
  keep(name, lignum(`node --config ${name}.json`))
}

const readOptions = () => {
  const text = { type: "string" } as const
  const options = { play: { type: "boolean" }, keys: text, "l1-port": text, "l2-port": text } as const
  try {
    const { values } = parseArgs({ options })
    const ports = [values["l1-port"] ?? "8545", values["l2-port"] ?? "9545"]
    if (!ports.every((port) => /^\d+$/.test(port) && Number(port) < 2 ** 16)) throw new Error("a port is 0 to 65535")
    const keys = values.keys === undefined ? undefined : resolve(values.keys)
    if (keys && !existsSync(join(keys, "manifest.json"))) throw new Error(`${keys} has no manifest.json`)
    if (keys?.startsWith(join(inData(), "/"))) throw new Error("each start empties `data`, so move the key folder out")
    return { isPlayed: values.play, keys, ports: ports.map(Number) }
  } catch (error) {
    throw new Error(`${(error as Error).message}\n${usage}`)
  }
}

await main(async () => {
  const options = readOptions()
  await buildGeth()
  const [l1Port, l2Port, followerPort, ledgerPort, ...ports] = await reservePorts(...options.ports, 0, 0, 0, 0, 0, 0)
  const urls = { l1: urlOf(l1Port), l2: urlOf(l2Port), follower: urlOf(followerPort), ledger: urlOf(ledgerPort) }
  await emptyData()

  console.log("Starting L1 and the L2.")
  const l1 = await startL1(l1Port!)
  const relayer = clientOf(urls.l2, "relayer.key").account.address
  await writeGenesis(l1, relayer)
  keep("sequencer", script("sequence.ts", await startGeth("sequencer-geth", l2Port!, ports.pop()!), relayer))
  keep("follower", script("follow.ts", await startGeth("follower-geth", followerPort!, ports.pop()!)))
  await until(async () => (await clientOf(urls.follower).getBlock({ blockTag: "finalized" })).number > 0n)

  console.log("Deploying the rollup and the bridge.")
  const keys = options.keys ?? writeMockKeys()
  const registry = await deployRollup(urls, keys)
  const creation = await l1.sendTransaction({ data: await l1Creation(registry), value: relayerFunds, chain: null })
  const { blockNumber, contractAddress } = await l1.waitForTransactionReceipt({ hash: creation })
  const l1Bridge = getAddress(contractAddress!)
  write("bridge.json", { ...urls, registry, relayer, l1Bridge, creation })

  console.log("Starting the validator, `post`, two provers and the relayer.")
  const sources = `--source ${urls.follower} --l1 ${urls.l1} --port ${ledgerPort}`
  keep("validator", lignum(`validator run --join join.json --key-file validator.key ${sources}`))
  await Promise.all([ports, ports.toReversed()].map((own, i) => startProver(`prover-${i + 1}`, urls.l1, keys, own)))
  await until(async () => (await l1.getBlock({ blockTag: "finalized" })).number >= blockNumber)
  await until(async () => (await fetch(`${urls.ledger}/genesis`)).ok)
  keep("post", lignum("post --config rollup.json"))
  keep("relayer", script("relay.ts"))
  const bridge = await openBridge()
  await checkStart(bridge)

  console.log(`
The bridge runs. ${options.keys ? `Its key folder is ${keys}.` : "Its proofs are mocks."} The logs are in ${inData()}.

  L1        ${urls.l1}, chain id ${bridge.chainId}
  L2        ${urls.l2}, chain id ${await bridge.l2.getChainId()}
  Account   ${bridge.l1.account.address}, with ether on L1
  Its key   ${readData("user.key")} (public: use it only here)
  Deposit   send at least 0.001 ETH to ${l1Bridge} on L1
  Withdraw  send ether to ${l2Bridge.address} on L2, and then run
            node ${script("withdraw.ts").slice(1).join(" ")} HASH
  Rollup    ${urls.ledger}
`)
  if (!options.isPlayed) return
  await play(bridge)
  process.exit(0)
})
