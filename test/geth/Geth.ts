/** Real geth as L1: the Go module that the EVM example pins, in development mode, on loopback and without peers. */
import { Effect, Schedule } from "effect"
import { execFile, spawn } from "node:child_process"
import { once } from "node:events"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import { promisify } from "node:util"
import { createWalletClient, http, parseEther, publicActions } from "viem"
import { freePorts } from "../../src/platform/net/FreePorts.ts"
import { buildFolder, packageRoot } from "../../src/platform/process/Folders.ts"

const folder = join(buildFolder, "geth")

let built

/** Tests that run at the same time share one build. */
const build = Effect.promise(() =>
  built ??= promisify(execFile)("go", ["build", "-o", `${folder}/`, "github.com/ethereum/go-ethereum/cmd/geth"], {
    cwd: join(packageRoot, "examples/evm")
  })
)

const patiently = { schedule: Schedule.spaced("250 millis"), times: 480 }

const isRunning = (child) => child !== undefined && child.exitCode === null && child.signalCode === null

/** Runs geth until the scope closes. It makes a block each second. */
export const startGeth = Effect.fnUntraced(function*(rules: ReadonlyArray<string> = []) {
  yield* build
  const data = yield* Effect.acquireRelease(
    Effect.sync(() => mkdtempSync(join(tmpdir(), "lignum-geth-"))),
    (data) => Effect.sync(() => rmSync(data, { recursive: true }))
  )
  const [port] = yield* freePorts(1)
  const url = `http://127.0.0.1:${port}`
  const client = createWalletClient({ transport: http(url, { timeout: 60_000 }), cacheTime: 0, pollingInterval: 200 }).extend(publicActions)
  let child
  let log = ""

  const stop = Effect.promise(async () => {
    if (isRunning(child)) await Promise.all([once(child, "exit"), child.kill("SIGINT")])
  })

  /** Starts geth with its data so far. `flags` hold until the next start. */
  const start = Effect.fnUntraced(function*(flags: ReadonlyArray<string> = []) {
    const chain = ["--dev", "--dev.period=1", "--dev.gaslimit=60000000", `--datadir=${data}`, "--cache=128", ...rules]
    const network = ["--nodiscover", "--maxpeers=0", "--ipcdisable", "--http", "--http.addr=127.0.0.1", `--http.port=${port}`]
    // The limit ends a geth whose test was killed.
    child = spawn("timeout", ["1800", join(folder, "geth"), ...chain, ...network, "--http.api=eth,net,web3,txpool", ...flags])
    child.stderr.on("data", (text) => log = (log + text).slice(-4_000))
    yield* Effect.tryPromise(() => client.getChainId()).pipe(
      Effect.retry({ while: () => isRunning(child), ...patiently }),
      Effect.catch(() => Effect.die(new Error(`geth did not start: ${log}`)))
    )
  })

  /** Sends 100 ETH from geth's own account. */
  const fund = Effect.fnUntraced(function*(to) {
    const [account] = yield* Effect.promise(() => client.getAddresses())
    const hash = yield* Effect.promise(() => client.sendTransaction({ account, chain: null, to, value: parseEther("100") }))
    yield* Effect.orDie(Effect.retry(Effect.tryPromise(() => client.getTransactionReceipt({ hash })), patiently))
  })

  yield* Effect.addFinalizer(() => stop)
  yield* start()
  return { url, chainId: 1_337, client, start, stop, fund }
})
