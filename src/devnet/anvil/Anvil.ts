/**
 * Runs a real EVM chain on this machine: anvil as a child process that ends when this process ends, even if it is
 * killed.
 */
import { Effect, Schema, type Scope } from "effect"
import { existsSync } from "node:fs"
import { createRequire } from "node:module"
import { delimiter, join } from "node:path"
import { runWatched } from "../../platform/process/Watched.ts"

/** A program that lignum needs was not found. Install it, or set the variable to its path. */
export class BinaryMissing extends Schema.TaggedError<BinaryMissing>()("BinaryMissing", {
  binary: Schema.String,
  variable: Schema.String
}) {
  override get message() {
    return `${this.binary} was not found: install lignum's full package without --omit=optional, ` +
      `or install Foundry and set ${this.variable} to the program's path`
  }
}

/** The devnet's L1, anvil, did not start: its port is taken, its saved chain is damaged, or its output says why. */
export class AnvilFailed extends Schema.TaggedError<AnvilFailed>()("AnvilFailed", {
  port: Schema.Int,
  output: Schema.String
}) {
  override get message() {
    if (/address already in use/i.test(this.output)) {
      return `port ${this.port} is in use: stop the process that uses it, or choose another port with --l1-port (0 picks a free one)`
    }
    const said = this.output.split("\n").map((line) => line.trim()).filter((line) => line !== "")
    if (said.some((line) => line.includes("--load-state"))) {
      return `the saved chain is damaged (${said[0]}): restore the file, or use another data folder`
    }
    return `anvil did not start: ${said.slice(-3).join(" ") || "it printed nothing"}`
  }
}

/** A running chain. */
export interface Anvil {
  readonly url: string
}

/** The folders in which npm puts a program of Foundry. pnpm leaves no link to it in `.bin`. */
const installedPrograms = (binary: string): ReadonlyArray<string> => {
  const name = `@foundry-rs/${binary}-${process.platform}-${process.arch === "x64" ? "amd64" : process.arch}`
  return createRequire(import.meta.url).resolve.paths(name)!.flatMap((
    modules
  ) => [join(modules, ".bin"), join(modules, name, "bin")])
}

/** Finds a program: by the environment variable, then among the installed packages, then in PATH. */
export const findBinary = (binary: string, variable: string): Effect.Effect<string, BinaryMissing> =>
  Effect.suspend(() => {
    const named = process.env[variable]
    const candidates = named === undefined
      ? [...installedPrograms(binary), ...(process.env.PATH ?? "").split(delimiter)].map((folder) =>
        join(folder, binary)
      )
      : [named]
    const found = candidates.find((path) => existsSync(path))
    return found === undefined ? Effect.fail(new BinaryMissing({ binary, variable })) : Effect.succeed(found)
  })

/** Number of recent blocks whose state anvil keeps. */
const statesKept = 256

/**
 * Starts a chain and stops it when the scope closes.
 *
 * @param options.port 0 picks a free one
 * @param options.hardfork the upgrade of Ethereum whose rules the chain has
 * @param options.state a snapshot of `SavedChain.ts`. If it exists, the chain continues from it.
 */
export const start = Effect.fnUntraced(function*(options: {
  readonly port: number
  readonly chainId: number
  readonly hardfork?: "osaka" | "cancun"
  readonly state?: string
}): Effect.fn.Return<Anvil, BinaryMissing | AnvilFailed, Scope.Scope> {
  const binary = yield* findBinary("anvil", "LIGNUM_ANVIL")
  const flags = [
    "--host",
    "127.0.0.1",
    "--port",
    `${options.port}`,
    "--chain-id",
    `${options.chainId}`,
    "--hardfork",
    options.hardfork ?? "osaka",
    "--enable-tx-gas-limit"
  ]
  // Without this flag, anvil writes the states of older blocks to the user's home folder.
  flags.push("--prune-history", `${statesKept}`)
  if (options.state !== undefined && existsSync(options.state)) flags.push("--load-state", options.state)
  const child = yield* runWatched([binary, ...flags])
  const url = yield* Effect.callback<string, AnvilFailed>((resume) => {
    let output = ""
    const read = (chunk: Buffer) => {
      output += chunk.toString()
      const listening = /Listening on ([\d.]+:\d+)/.exec(output)
      if (listening !== null) {
        child.stdout.removeAllListeners("data").resume()
        child.stderr.removeAllListeners("data").resume()
        resume(Effect.succeed(`http://${listening[1]}`))
      }
    }
    child.stdout.on("data", read)
    child.stderr.on("data", read)
    child.once("exit", () => resume(Effect.fail(new AnvilFailed({ port: options.port, output }))))
  })
  return { url }
})
