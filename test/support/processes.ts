/** Looks at other processes. Slim images of Linux have no `ps`, and macOS has no /proc. */
import { spawnSync } from "node:child_process"
import { readdirSync, readFileSync } from "node:fs"
import { basename } from "node:path"

const fromProc = {
  ids: () => readdirSync("/proc").filter((name) => /^\d+$/.test(name)).map(Number),
  describe: (pids) =>
    pids.flatMap((pid) => {
      try {
        const [, name, state, parent] = /\((.*)\) (\S) (\d+)/s.exec(readFileSync(`/proc/${pid}/stat`, "utf8"))!
        return [{ pid, name, state, parent: Number(parent) }]
      } catch {
        // The process has ended.
        return []
      }
    }),
  commandOf: (pid) => ["cmdline", "environ"].map((file) => readFileSync(`/proc/${pid}/${file}`, "utf8")).join("")
}

const ps = (...words) => {
  const { error, stdout } = spawnSync("ps", words, { encoding: "utf8" })
  if (error) throw error
  return stdout
}

const fromPs = {
  ids: () => ps("-A", "-o", "pid=").trim().split(/\s+/).map(Number),
  describe: (pids) => {
    const table = ps("-o", "pid=", "-o", "ppid=", "-o", "state=", "-o", "comm=", "-p", pids.join())
    return [...table.matchAll(/^ *(\d+) +(\d+) +(\S)\S* +(.*)$/gm)].map(([, pid, parent, state, path]) => {
      return { pid: Number(pid), name: basename(path), state, parent: Number(parent) }
    })
  },
  commandOf: (pid) => ps("eww", "-p", String(pid))
}

const system = () => process.platform === "linux" ? fromProc : fromPs

export const childrenOf = (pid: number) => system().describe(system().ids()).filter(({ parent }) => parent === pid)

/** Whether a process runs. One that ended and whose parent has not noticed yet does not. */
export const isRunning = (pid: number): boolean => system().describe([pid]).some(({ state }) => state !== "Z")

/** A process's arguments and environment. */
export const commandOf = (pid: number): string => system().commandOf(pid)
