/**
 * Runs a command in the project's folder with a time limit. The limit also ends the processes that the command started.
 */
import { spawn } from "node:child_process"
import { once } from "node:events"
import { setTimeout as sleep } from "node:timers/promises"
import { fileURLToPath } from "node:url"

const root = fileURLToPath(new URL("../..", import.meta.url))

/** The terminal's signals do not reach another process group. */
const passedOn = ["SIGINT", "SIGTERM", "SIGHUP"] as const

/** Answers whether the group still had a process. */
const signalGroup = (group: number, signal: NodeJS.Signals | 0): boolean => {
  try {
    return process.kill(-group, signal)
  } catch {
    return false
  }
}

/** Gives the group 20 seconds to stop its chains and databases. */
const endGroup = async (group: number) => {
  signalGroup(group, "SIGTERM")
  for (let tries = 0; tries < 200 && signalGroup(group, 0); tries++) await sleep(100)
  signalGroup(group, "SIGKILL")
}

export const runWithin = async (milliseconds: number, command: string, args: ReadonlyArray<string>, env = {}) => {
  const child = spawn(command, args, {
    cwd: root,
    env: { ...process.env, ...env },
    detached: true,
    stdio: ["ignore", "inherit", "inherit"]
  })
  const { promise: cutShort, resolve: cut } = Promise.withResolvers<"late" | "interrupted">()
  const timer = setTimeout(() => cut("late"), milliseconds)
  const interrupt = () => cut("interrupted")
  for (const signal of passedOn) process.on(signal, interrupt)
  const exited = once(child, "exit").then(([code]) => code === 0 ? "succeeded" as const : "failed" as const)
  const ending = await Promise.race([exited, cutShort])
  clearTimeout(timer)
  await endGroup(child.pid!)
  for (const signal of passedOn) process.off(signal, interrupt)
  return ending
}
