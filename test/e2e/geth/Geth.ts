/** Real geth as L1: the Go module that the EVM example pins, in development mode, on loopback and without peers. */
import { Cause, Effect, Schedule } from "effect"
import { execFile, spawn } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { promisify } from "node:util"
import { createWalletClient, http, parseEther, publicActions, toHex } from "viem"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { buildFolder, packageRoot } from "../../../src/platform/process/Folders.ts"
import { until } from "../../support/until.ts"

const folder = join(buildFolder, "geth")

/** The account that geth unlocks in development mode. */
const developer = "0x71562b71999873DB5b286dF957af199Ec94617F7"

let built

/** Tests that run at the same time share one build. */
const build = Effect.promise(() =>
  built ??= promisify(execFile)("go", ["build", "-o", `${folder}/`, "github.com/ethereum/go-ethereum/cmd/geth"], {
    cwd: join(packageRoot, "examples/evm")
  })
)

const patiently = { schedule: Schedule.spaced("250 millis"), times: 480 }

const isRunning = (child) => child !== undefined && child.exitCode === null && child.signalCode === null

const geth = (...args) => promisify(execFile)(join(folder, "geth"), args)

/** The genesis of geth's development chain, without the forks that Ethereum does not have yet. geth must be built. */
export const genesisAt = async (fork: "Osaka" | "Amsterdam") => {
  const genesis = JSON.parse((await geth("--dev", "dumpgenesis")).stdout)
  return {
    ...genesis,
    config: { ...genesis.config, amsterdamTime: fork === "Amsterdam" ? 0 : undefined, bogotaTime: undefined }
  }
}

const initAt = async (fork, data, chainId) => {
  const genesis = await genesisAt(fork)
  const alloc = { ...genesis.alloc, [developer]: { balance: toHex(parseEther("1000000")) } }
  const config = { ...genesis.config, chainId }
  writeFileSync(join(data, "genesis.json"), JSON.stringify({ ...genesis, alloc, config, gasLimit: toHex(60_000_000) }))
  await geth("init", `--datadir=${data}`, join(data, "genesis.json"))
}

/** Runs geth until the scope closes. It makes a block each second. */
export const startGeth = Effect.fnUntraced(function*(fork: "Osaka" | "Amsterdam", chainId: number = 1_337) {
  yield* build
  const data = yield* Effect.acquireRelease(
    Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-geth-"))),
    (data) => Effect.sync(() => rmSync(data, { recursive: true }))
  )
  yield* Effect.promise(() => initAt(fork, data, chainId))
  const [port] = yield* freePorts(1)
  const url = `http://127.0.0.1:${port}`
  const client = createWalletClient({ transport: http(url, { timeout: 60_000 }), cacheTime: 0, pollingInterval: 200 })
    .extend(publicActions)
  let child
  let log = ""

  const stop = Effect.promise(async () => {
    if (isRunning(child)) await Promise.all([once(child, "exit"), child.kill("SIGINT")])
  })

  /** Starts geth with its data so far. `flags` hold until the next start. */
  const start = Effect.fnUntraced(function*(flags: ReadonlyArray<string> = []) {
    const chain = ["--dev", "--dev.period=1", "--dev.gaslimit=60000000", `--datadir=${data}`, "--cache=128"]
    const network = [
      "--nodiscover",
      "--maxpeers=0",
      "--ipcdisable",
      "--http",
      "--http.addr=127.0.0.1",
      `--http.port=${port}`
    ]
    // On a busy machine, queries of logs can time out after a restart, and simulations after 5 seconds.
    const patience = ["--history.logs.disable", "--rpc.evmtimeout=60s"]
    // The limit ends a geth whose test was killed.
    child = spawn("timeout", [
      "1800",
      join(folder, "geth"),
      ...chain,
      ...network,
      ...patience,
      "--http.api=eth,net,web3,txpool",
      ...flags
    ])
    child.stderr.on("data", (text) => log = (log + text).slice(-4_000))
    yield* Effect.tryPromise(() => client.getChainId()).pipe(
      Effect.retry({ while: () => isRunning(child), ...patiently }),
      Effect.catch(() => Effect.die(new (isRunning(child) ? Cause.TimeoutError : Error)(`geth did not start: ${log}`)))
    )
  })

  /** Sends ether from geth's own account. */
  const fund = Effect.fnUntraced(function*(to, value = parseEther("100")) {
    const [account] = yield* Effect.promise(() => client.getAddresses())
    const hash = yield* Effect.promise(() => client.sendTransaction({ account, chain: null, to, value }))
    yield* Effect.orDie(Effect.retry(Effect.tryPromise(() => client.getTransactionReceipt({ hash })), patiently))
  })

  /** Restarts geth, so that its next block has the rules of Amsterdam. */
  const activateAmsterdam = Effect.gen(function*() {
    yield* stop
    const time = Math.ceil(Date.now() / 1_000) + 2
    yield* Effect.sleep("3 seconds")
    yield* start([`--override.amsterdam=${time}`])
    yield* until("L1 has forked", async () => "blockAccessListHash" in await client.getBlock())
  })

  /** The account's transactions in geth's pool. */
  const pendingOf = (account) =>
    Effect.promise(async () =>
      Object.values((await client.request({ method: "txpool_contentFrom", params: [account] })).pending)
    )

  yield* Effect.addFinalizer(() => stop)
  yield* start()
  return { url, chainId, client, start, stop, fund, activateAmsterdam, pendingOf }
})
