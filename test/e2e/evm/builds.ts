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

/**
 * The same program without optimisation, which builds in a fraction of the time. Enough for blocks with little work.
 */
export const buildSlowJudge = () => {
  const target = join(buildFolder, "sp1/unoptimised")
  const words = ["build", "--locked", "--quiet", "--release", "--package", "evm-dry-run", "--example", "judge"]
  const env = {
    ...process.env,
    CARGO_PROFILE_RELEASE_OPT_LEVEL: "0",
    CARGO_PROFILE_RELEASE_LTO: "false",
    CARGO_PROFILE_RELEASE_CODEGEN_UNITS: "16"
  }
  execFileSync("cargo", [...words, "--target-dir", target], { cwd: join(packageRoot, "examples/sp1"), stdio, env })
  return join(target, "release/examples/judge")
}

/**
 * Builds the example of a dry run's crate in `examples/sp1`. That takes minutes, unless `build.sh` has built the dry
 * run.
 */
export const buildJudge = (crate = "evm-dry-run", example = "judge") => {
  const target = process.env.CARGO_TARGET_DIR ?? join(buildFolder, "sp1/native")
  const words = ["build", "--locked", "--quiet", "--release", "--package", crate, "--example", example]
  execFileSync("cargo", [...words, "--target-dir", target], { cwd: join(packageRoot, "examples/sp1"), stdio })
  return join(target, "release/examples", example)
}
