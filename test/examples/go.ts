/** Whether this machine can build the example in Go. */
import { spawnSync } from "node:child_process"

export const hasGo = spawnSync("go", ["version"]).status === 0
if (!hasGo) console.warn("The EVM example is not tested, because this machine has no go.")
