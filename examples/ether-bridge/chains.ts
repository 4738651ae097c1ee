/**
 * Starts the chains: the example's own L1, and the L2's two geths. A chain that exists goes on.
 *
 * No geth has an account. The Engine API, and the validator's geth with its `debug` methods, stay on loopback.
 */
import { type Address, parseEther, toHex } from "viem"
import { type Client, clientOf, l2Bridge, madeOnce, reserve, until, writeData } from "./bridge.ts"
import { l2Code } from "./check.ts"
import { catchUp, type Chain, engineAt } from "./engine.ts"
import { expectFinalBlock } from "./finality.ts"
import { binary, keep, reservePorts, run, script } from "./programs.ts"

/** What the relayer gets for the L2's gas. L1's bridge starts with as much. */
export const relayerFunds = parseEther("1")

export const urlOf = (port: number, host = "127.0.0.1"): string => `http://${host}:${port}`

/** Where the programs listen that others may call. */
export const addressFor = (host: string | undefined): string => {
  return host === undefined || host === "localhost" || host === "127.0.0.1" ? "127.0.0.1" : "0.0.0.0"
}

/** Web apps need CORS, and geth refuses host names that it was not told. */
const servedAt = (host: string | undefined): string => {
  const shared = host === undefined ? "" : `--http.vhosts localhost,${host} --http.corsdomain *`
  return `--http.addr ${addressFor(host)} --http.api eth,net,web3 ${shared}`
}

/** geth's development chain, up to Amsterdam. It keeps the system contracts, but none of its ether. */
const genesisOf = async (chainId: number, gasLimit: number, accounts: object): Promise<object> => {
  const usual = JSON.parse(await run([binary("geth"), "--dev", "dumpgenesis"]))
  const contracts = Object.entries<{ code?: string }>(usual.alloc)
    .filter(([, { code }]) => code !== undefined)
    .map(([address, account]) => [address, { ...account, balance: "0x0" }])
  const config = { ...usual.config, chainId, amsterdamTime: 0, bogotaTime: undefined }
  return { ...usual, config, alloc: { ...Object.fromEntries(contracts), ...accounts }, gasLimit: toHex(gasLimit) }
}

/** Starts a geth without peers, which keeps all states, and imports its chain. Returns the URL of its Engine API. */
const startGeth = async (name: string, chain: Chain, port: number, served: string): Promise<string> => {
  const geth = [binary("geth"), "--datadir", name, "--state.scheme", "hash"]
  const [genesis, networkId] = chain === "blocks" ? ["genesis.json", 1_337] : ["l1-genesis.json", 31_337]
  await madeOnce(`${name}.made`, () => run([...geth, "init", genesis]))
  writeData("geth.toml", `[Node.P2P]\nListenAddr = ""\n`)
  const [enginePort] = await reservePorts(0)
  const flags = `--config geth.toml --networkid ${networkId} --syncmode full --gcmode archive --cache 64
    --miner.gasprice 1 --nodiscover --maxpeers 0 --nat none --ipcdisable
    --authrpc.addr 127.0.0.1 --authrpc.port ${enginePort} --authrpc.jwtsecret jwt.key
    --http --http.port ${port} ${served}`
  keep(name, [...geth, ...flags.trim().split(/\s+/)])
  const engine = urlOf(enginePort!)
  await until(() => clientOf(urlOf(port)).getChainId())
  await until(() => engineAt(engine).request({ method: "eth_chainId" }))
  await catchUp(engineAt(engine), chain)
  return engine
}

/** The accounts of the rollup and of the user get a million ether each. */
export const startOwnL1 = async (port: number, host: string | undefined): Promise<void> => {
  const l1 = clientOf(urlOf(port))
  const rich = [l1, clientOf(urlOf(port), "l1.key")].map(({ account }) => account.address)
  const accounts = Object.fromEntries(rich.map((address) => [address, { balance: toHex(parseEther("1000000")) }]))
  await madeOnce("l1-genesis.json", () => genesisOf(31_337, 100_000_000, accounts))
  const engine = await startGeth("l1-geth", "l1-blocks", port, servedAt(host))
  // New blocks would take the place of lost ones.
  await expectFinalBlock(l1)
  keep("l1", script("mine.ts", engine))
  await until(() => l1.getBlock({ blockTag: "finalized" }))
}

/** Starts the sequencer and the validator's follower. Returns the URL of the follower's geth. */
export const startL2 = async (
  l1: Client,
  relayer: Address,
  port: number,
  host: string | undefined
): Promise<string> => {
  await madeOnce("genesis.json", async () =>
    genesisOf(1_337, 30_000_000, {
      [l2Bridge.address]: { code: await l2Code(l1, relayer), nonce: "0x1", balance: toHex(reserve) },
      [relayer]: { balance: toHex(relayerFunds) }
    }))
  keep("sequencer", script("sequence.ts", await startGeth("sequencer-geth", "blocks", port, servedAt(host)), relayer))
  const [followerPort] = await reservePorts(0)
  const engine = await startGeth("follower-geth", "blocks", followerPort!, "--http.api eth,net,web3,debug")
  keep("follower", script("follow.ts", engine))
  return urlOf(followerPort!)
}
