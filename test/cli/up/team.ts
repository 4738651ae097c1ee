/** A team at its machine, with anvil as its L2. */
import { expect } from "@effect/vitest"
import { Effect } from "effect"
import { spawn } from "node:child_process"
import { once } from "node:events"
import { existsSync, mkdirSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { stripVTControlCharacters } from "node:util"
import { createTestClient, http, parseEther, publicActions, toFunctionSelector } from "viem"
import { proverRegistryAbi } from "../../../src/chains/l1/contracts/abi.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { mineEvery } from "../../../src/devnet/Chain.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { bundledMain } from "../../support/command.ts"
import { isRunning } from "../../support/processes.ts"
import { until } from "../../support/until.ts"

export const hoodi = 560_048

export const governor = `0x${"5a".repeat(20)}`

export const anvilAt = (url: string) =>
  createTestClient({ mode: "anvil", transport: http(url), cacheTime: 0 }).extend(publicActions)

export const startL2 = Effect.gen(function*() {
  const { url } = yield* Anvil.start({ port: 0, chainId: 777 })
  yield* Effect.promise(async () => {
    await anvilAt(url).request({ method: "evm_setTime", params: [Math.floor(Date.now() / 1_000) - 140] })
    await anvilAt(url).mine({ blocks: 64, interval: 2 })
  })
  yield* Effect.forkScoped(mineEvery(url, "2 seconds"))
  return url
})

/** The flags of `configure`, for a rollup that settles within minutes. */
export const answersFor = (l1: string, l2: string): ReadonlyArray<string> =>
  [
    ["--recommended", "--source", l2, "--l1", l1, "--finality", "latest", "--keys", "mock", "--development-keys"],
    ["--price", "0.001 gwei", "--governor", governor, "--settle-within", "5 minutes"],
    ["--traffic", "100000 gas every 2 seconds"]
  ].flat()

/** @param command how this machine starts `lignum` */
export const machineIn = (folder: string, command = [process.execPath, bundledMain()], env = process.env) => {
  mkdirSync(folder, { recursive: true })
  const at = (name: string): string => join(folder, name)

  /** Runs a command until the scope closes. */
  const start = Effect.fnUntraced(function*(...words: ReadonlyArray<string>) {
    const [program, ...args] = [...command, ...words]
    const child = spawn(program, args, { cwd: folder, env: { ...env, XDG_STATE_HOME: at("state") } })
    const ended = once(child, "close").then(([code]) => code)
    const stop = (signal: NodeJS.Signals) => Effect.promise(() => (child.kill(signal), ended))
    yield* Effect.addFinalizer(() => stop("SIGTERM"))
    let output = ""
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => output += chunk)
    const text = (): string => stripVTControlCharacters(output)
    const says = (pattern: RegExp) =>
      Effect.map(
        until(`${words[0]} prints ${pattern}`, text, {
          holds: (shown) => pattern.test(shown) || void expect(child.exitCode, shown).toBeNull()
        }),
        (shown) => pattern.exec(shown)
      )
    return { child, ended: Effect.promise(() => ended), says, stop, text }
  })

  const run = Effect.fnUntraced(function*(...words: ReadonlyArray<string>) {
    const { ended, text } = yield* start(...words)
    return { code: yield* ended, text: text() }
  }, Effect.scoped)

  const read = (name: string): string => existsSync(at(name)) ? readFileSync(at(name), "utf8") : ""
  const pids = (): ReadonlyArray<number> =>
    ["validator", "post", "prover"].map((name) => Number(read(`logs/${name}.pid`)))

  /** Both have opened their keys by then. */
  const programsRun = until(
    "`post` and the prover run",
    () => [read("logs/post.log"), read("logs/prover.log")].map((log) => log.split(/^lignum [a-z]/m).at(-1)),
    {
      holds: ([post, prover]) =>
        post.includes("shows the rollup") && prover.includes("NodeRunning") && pids().every(isRunning)
    }
  )
  return { at, folder, json: (name: string) => JSON.parse(read(name)), pids, programsRun, read, run, start }
}

/** The account and the amount that `configure` has printed. */
export const askedIn = (text: string) => {
  const [, account, amount] = /account is (0x\w{40})[^]*send ([\d.]+) ETH/.exec(text) ?? expect.fail(text)
  return { account, value: parseEther(amount) }
}

export const runsLine = /The rollup runs.*?(http\S+#\w{32}(?:-\w{64})?)/

/** A folder after `configure --url`. Its L1 is anvil with Hoodi's chain id, and makes a block each half second. */
export const configuredTeam = Effect.fnUntraced(function*(prepare = (_folder: string): ReadonlyArray<string> => []) {
  const { url } = yield* Anvil.start({ port: 0, chainId: hoodi })
  const l1 = anvilAt(url)
  yield* Effect.promise(() => l1.setAutomine(false))
  // A governor that has never been used needs a consent of its own.
  yield* Effect.promise(() => l1.setNonce({ address: governor, nonce: 1 }))
  yield* Effect.forkScoped(mineEvery(url, "500 millis"))
  const l2 = yield* startL2
  const team = machineIn(yield* temporaryFolder)
  // After a kill, the programs write into the folder until they have stopped.
  yield* Effect.addFinalizer(() => until("the programs have ended", () => !team.pids().some(isRunning)))
  const [port, peerPort] = yield* freePorts(2)
  const own = ["--url", `http://127.0.0.1:${port}`, "--first-peer", `127.0.0.1:${peerPort}`, ...prepare(team.folder)]
  const { account, value } = askedIn((yield* team.run("configure", ...own, ...answersFor(url, l2))).text)
  const fund = (wei = value) => Effect.promise(() => l1.setBalance({ address: account, value: wei }))
  return { account, fund, l1, l2, team, up: ["up", "--source", l2] }
})

const sentBy = async (l1, account: string) => {
  const numbers = Array.from({ length: Number(await l1.getBlockNumber()) + 1 }, (_, i) => BigInt(i))
  const blocks = await Promise.all(
    numbers.map((blockNumber) => l1.getBlock({ blockNumber, includeTransactions: true }))
  )
  return blocks.flatMap(({ transactions }) => transactions).filter(({ from }) => from === account.toLowerCase())
}

/** The wei that the six contracts and the two payments into the funds have cost. */
export const deploymentCostOf = async (l1, account: string): Promise<bigint> => {
  let cost = 0n
  for (const { hash, value } of (await sentBy(l1, account)).slice(0, 8)) {
    const { effectiveGasPrice, gasUsed } = await l1.getTransactionReceipt({ hash })
    cost += value + gasUsed * effectiveGasPrice
  }
  return cost
}

/** What L1 has seen of a folder's rollup. */
export const paymentsOf = async (l1, account: string, { provers, vault }) => {
  const sent = await sentBy(l1, account)
  const endow = toFunctionSelector("endow()")
  const bonds = await l1.getContractEvents({
    address: provers,
    abi: proverRegistryAbi,
    eventName: "ProverRegistered",
    fromBlock: 0n
  })
  return {
    creations: sent.filter(({ to }) => to === null).length,
    reserves: sent.filter(({ input, to }) => to === vault.toLowerCase() && input === endow).length,
    transfers: sent.filter(({ input }) => input === "0x").length,
    bonds: bonds.length
  }
}

export const paidOnce = { creations: 6, reserves: 1, transfers: 1, bonds: 1 }
