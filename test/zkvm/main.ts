/**
 * `npm run -s zkvm`: builds the prover of `examples/zkvm`, and tests it alone and behind two nodes.
 * The first build takes minutes, so neither `npm test` nor CI runs this.
 */
import { spawnSync } from "node:child_process"
import { delimiter, join, resolve } from "node:path"
import { buildFolder, packageRoot } from "../../src/platform/process/Folders.ts"

const target = resolve(process.env["CARGO_TARGET_DIR"] ?? join(buildFolder, "zkvm"))
const cwd = join(packageRoot, "examples/zkvm/prover")
const build = spawnSync("cargo", ["build", "--release", "--locked", "--target-dir", target], { cwd, stdio: "inherit" })
if (build.error !== undefined) console.error(`cannot run cargo (${build.error.message}): install Rust 1.95 or newer`)
if (build.status !== 0) process.exit(1)

process.env["PATH"] = [join(target, "release"), process.env["PATH"]].join(delimiter)
await import("./proofs.ts")
await import("./nodes.ts")
