import { readFileSync } from "node:fs"

/** Whether a process runs. One that ended and whose parent has not noticed yet does not. */
export const isRunning = (pid: number): boolean => {
  try {
    return !readFileSync(`/proc/${pid}/stat`, "utf8").replace(/^.*\) /, "").startsWith("Z")
  } catch {
    return false
  }
}
