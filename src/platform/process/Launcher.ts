/**
 * A program's connection to the `lignum up` that has started it: lines of JSON on a file descriptor.
 *
 * The launcher sends the health of the machine's other programs, and this program answers each line with its own. A
 * pipe needs no port and no file, so it also works on a full disk, and no other process can answer in its place.
 */
import { Context, Effect } from "effect"
import { Socket } from "node:net"
import { createInterface } from "node:readline"
import type { Health } from "../monitor/Health.ts"

export const launcherVariable = "LIGNUM_LAUNCHER_FD"

export interface LauncherConnection {
  /** The health of the machine's other programs, as the launcher has last sent it. */
  others: Health
  /** What this program answers. */
  own: Effect.Effect<Health>
}

/** The connection to the launcher. Undefined in a program that runs by itself. */
export const Launcher = Context.Reference<LauncherConnection | undefined>("lignum/Launcher", {
  defaultValue: () => undefined
})

/** Opens the connection, if there is one. It removes the variable, because child processes lack the descriptor. */
export const connectToLauncher = (): LauncherConnection | undefined => {
  const descriptor = process.env[launcherVariable]
  if (descriptor === undefined) return undefined
  delete process.env[launcherVariable]
  const connection: LauncherConnection = {
    others: { starting: undefined, alarms: [] },
    own: Effect.succeed({ starting: "it is starting", alarms: [] })
  }
  const socket = new Socket({ fd: Number(descriptor) }).unref()
  const answer = (line: string): void => {
    connection.others = JSON.parse(line)
    Effect.runFork(Effect.map(connection.own, (health) => socket.write(`${JSON.stringify(health)}\n`)))
  }
  // A launcher that has ended stops this program by a signal.
  createInterface({ input: socket }).on("line", answer).on("error", () => {})
  socket.on("error", () => {})
  return connection
}
