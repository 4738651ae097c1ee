/**
 * Finds, builds and runs the programs of the devnet. They work in the folder `data`, and end with this process.
 */
import { type ChildProcess, execFile, spawn, spawnSync } from "node:child_process"
import { once } from "node:events"
import { existsSync, openSync, writeFileSync } from "node:fs"
import { createRequire } from "node:module"
import { type AddressInfo, createServer } from "node:net"
import { extname, join } from "node:path"
import { fileURLToPath } from "node:url"
import { promisify } from "node:util"
import { inData } from "./bridge.ts"

type Command = ReadonlyArray<string>

const entryPoint = fileURLToPath(import.meta.resolve("lignum/rollup"))

/** It has geth's version, the mock prover and the rollup's settings. */
export const evmExample = join(entryPoint, "../../../examples/evm")

export const binary = (name: string): string => join(import.meta.dirname, "bin", name)

/** No word of the line has a space. */
export const lignum = (line: string): Command => {
  return [process.execPath, join(entryPoint, `../../main${extname(entryPoint)}`), ...line.split(" ")]
}

export const script = (name: string, ...words: Command): Command => {
  // The scripts run in another folder.
  const options = process.execArgv.map((word) => word.startsWith("./") ? join(process.cwd(), word) : word)
  return [process.execPath, ...options, join(import.meta.dirname, name), ...words]
}

/** The anvil that came with lignum, or else the one in PATH. */
export const findAnvil = (): string => {
  const name = `@foundry-rs/anvil-${process.platform}-${process.arch === "x64" ? "amd64" : process.arch}`
  const places = createRequire(entryPoint).resolve.paths(name)!.map((modules) => join(modules, name, "bin/anvil"))
  return places.find(existsSync) ?? "anvil"
}

export const buildGeth = async (): Promise<void> => {
  if (existsSync(binary("geth")) && existsSync(binary("prover"))) return
  console.log("Building geth and the mock prover. The first build needs some minutes.")
  const packages = ["./prover", "github.com/ethereum/go-ethereum/cmd/geth"]
  const go = spawn("go", ["build", "-v", "-buildvcs=false", "-o", `${binary("")}/`, ...packages], { cwd: evmExample })
  let output = ""
  go.stderr.on("data", (chunk) => output += chunk)
  const progress = setInterval(() => console.log(`  ${output.trim().split("\n").at(-1) || "linking"}`), 10_000)
  const [code] = await once(go, "close").catch(() => [-1])
  clearInterval(progress)
  if (code !== 0) throw new Error(`cannot build geth, which needs Go 1.25 or newer in PATH\n${output.slice(-2_000)}`)
}

/** Returns the ports, with a free one in the place of each 0. Fails if one is in use. */
export const reservePorts = async (...wanted: ReadonlyArray<number>): Promise<Array<number>> => {
  const servers = wanted.map((port) => createServer().listen(port, "127.0.0.1"))
  await Promise.all(servers.map((server) => once(server, "listening"))).catch(({ port }) => {
    throw new Error(`port ${port} is in use. Stop its program, or choose another with --l1-port or --l2-port`)
  })
  const ports = servers.map((server) => (server.address() as AddressInfo).port)
  await Promise.all(servers.map((server) => once(server.close(), "close")))
  return ports
}

/** Runs a command to its end, and returns its output. */
export const run = async ([program, ...words]: Command): Promise<string> => {
  return (await promisify(execFile)(program!, words, { cwd: inData() })).stdout
}

/** On Linux, even `kill -9` of this process ends its children. */
const setpriv = ["--pdeathsig", "KILL"]
const tether = spawnSync("setpriv", [...setpriv, "true"]).status === 0 ? ["setpriv", ...setpriv] : []

const children = new Set<ChildProcess>()
process.on("exit", () => children.forEach((child) => child.kill("SIGKILL")))
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => process.exit(0))

/** Runs a program, with the files NAME.log and NAME.pid. By default, it is started again whenever it ends. */
export const keep = (name: string, command: Command, onEnd?: () => void): void => {
  const [program, ...words] = [...tether, ...command]
  const log = openSync(inData(`${name}.log`), "a")
  const restart = (): void => {
    console.log(`${name} has ended, and starts again. Its log is ${inData(`${name}.log`)}`)
    setTimeout(start, 2_000)
  }
  const start = (): void => {
    const child = spawn(program!, words, { cwd: inData(), stdio: ["ignore", log, log] })
    children.add(child)
    writeFileSync(inData(`${name}.pid`), `${child.pid}\n`)
    child.on("error", ({ message }) => console.error(message))
    child.on("close", () => children.delete(child)).on("close", onEnd ?? restart)
  }
  start()
}
