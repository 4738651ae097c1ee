/** Whether this machine can build the example in Go. */
import { spawnSync } from "node:child_process"

const version = spawnSync("go", ["env", "GOVERSION"], { encoding: "utf8" }).stdout ?? ""

export const hasGo = Number(/^go1\.(\d+)/.exec(version)?.[1]) >= 27
if (!hasGo)
  console.warn(
    "The examples with geth and CometBFT, and geth as L1, are not tested, because this machine has no Go 1.27."
  )
