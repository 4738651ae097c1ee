/** Whether this machine can build the example in Go. */
import { spawnSync } from "node:child_process"

export const hasGo = spawnSync("go", ["version"]).status === 0
if (!hasGo)
  console.warn("The examples with geth and CometBFT, and geth as L1, are not tested, because this machine has no go.")
