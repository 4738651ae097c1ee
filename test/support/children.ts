/** Finds a process's children in /proc, because slim images have no `ps`. */
import { readdirSync, readFileSync } from "node:fs"

const statOf = (pid: string) => {
  try {
    const [, name, parent] = /\((.*)\) \S (\d+)/s.exec(readFileSync(`/proc/${pid}/stat`, "utf8"))!
    return [{ pid: Number(pid), name, parent: Number(parent) }]
  } catch {
    // The process has just ended.
    return []
  }
}

export const childrenOf = (pid: number) => {
  return readdirSync("/proc").filter((name) => /^\d+$/.test(name)).flatMap(statOf).filter(({ parent }) => parent === pid)
}
