/** Builds the programs of both EVM examples that run without SP1. */
import { execFileSync } from "node:child_process"
import { join } from "node:path"
import { buildFolder, packageRoot } from "../../../src/platform/process/Folders.ts"

const stdio = ["ignore", 2, 2]

const built = new Set()

/** Builds a package or a file with the Go modules of `examples/evm`, and returns the program's path. */
export const buildGo = (name, source) => {
  const program = join(buildFolder, "geth", name)
  if (built.has(name)) return program
  execFileSync("go", ["build", "-o", program, source], { cwd: join(packageRoot, "examples/evm"), stdio })
  built.add(name)
  return program
}

export const buildGeth = () => buildGo("geth", "github.com/ethereum/go-ethereum/cmd/geth")

/** As in SP1, arithmetic wraps around. More optimisation would cost more time than it saves. */
const profile = ["opt-level=1", "debug=false", "debug-assertions=false", "overflow-checks=false", "incremental=false"]

/** Builds the example of a dry run's crate in `examples/sp1`, which takes minutes the first time. */
export const buildJudge = (crate = "evm-dry-run", example = "judge") => {
  const target = process.env.CARGO_TARGET_DIR ?? join(buildFolder, "sp1/judge")
  const settings = profile.flatMap((setting) => ["--config", `profile.dev.${setting}`])
  const words = ["build", "--locked", "--quiet", "--package", crate, "--example", example, ...settings]
  execFileSync("cargo", [...words, "--target-dir", target], { cwd: join(packageRoot, "examples/sp1"), stdio })
  return join(target, "debug/examples", example)
}
