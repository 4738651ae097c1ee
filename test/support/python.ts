/** Whether this machine can run the example in Python. */
import { spawnSync } from "node:child_process"

export const hasPython = spawnSync("python3", ["-c", "import sys; assert sys.version_info >= (3, 15)"]).status === 0
if (!hasPython) console.warn("The example in Python is not tested, because this machine has no Python 3.15.")
