/**
 * Runs lignum with the Node that npm installed with it, if the machine's own Node is too old. This module must run on
 * old versions, so it imports no package.
 */
import { spawn } from "node:child_process"
import { existsSync, readFileSync } from "node:fs"
import { createRequire } from "node:module"
import { constants } from "node:os"
import { join } from "node:path"
import { fileURLToPath } from "node:url"

/** Whether lignum runs on a version of Node, like `22.19.0`. */
export const isRecentNode = (version: string): boolean => {
  const [major, minor] = version.split(".").map(Number) as [number, number]
  return major > 22 || (major === 22 && minor >= 19)
}

/** The path of the bundled Node. Undefined on a Mac, or if optional packages were omitted. */
export const findBundledNode = (): string | undefined => {
  const name = `node-${process.platform}-${process.arch}`
  const folder = createRequire(import.meta.url).resolve.paths(name)!
    .map((modules) => join(modules, name))
    .find((place) => existsSync(join(place, "package.json")))
  if (folder === undefined) return undefined
  // It may be another project's package of that name.
  const { version } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8")) as { readonly version: string }
  return isRecentNode(version) ? join(folder, "bin", "node") : undefined
}

/** A terminal sends these to both processes. The commands ignore such a copy: `cli/support/signals.ts`. */
const passedOn: ReadonlyArray<NodeJS.Signals> = ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"]

const endBy = (signal: NodeJS.Signals): void => {
  // In case that this process survives the signal, as the first process of a container does.
  process.exitCode = 128 + constants.signals[signal]
  process.removeAllListeners(signal)
  process.kill(process.pid, signal)
}

/**
 * Runs a script with another Node and this process's arguments. Passes signals on to it, and ends as it ends.
 *
 * @param onFailure is called if that Node cannot be started
 */
export const restartWith = (node: string, script: URL, onFailure: (error: Error) => void): void => {
  const args = [fileURLToPath(script), ...process.argv.slice(2)]
  for (const signal of passedOn) process.on(signal, () => child.kill(signal))
  // The channel carries no messages. It closes when this process is killed.
  const child = spawn(node, args, { stdio: ["inherit", "inherit", "inherit", "ipc"] })
  child.once("error", onFailure)
  child.once("exit", (code, signal) => signal === null ? process.exit(code) : endBy(signal))
}

/** Kills a restarted process when its parent is killed, because SIGKILL cannot be passed on. */
export const endWithParent = (): void => {
  const end = (): void => void process.kill(process.pid, "SIGKILL")
  if (!process.connected) end()
  process.once("disconnect", end)
  process.channel?.unref()
}
