/**
 * `npm run -s zkvm`: installs the prover of `examples/zkvm` by its README, and tests it alone and behind two nodes.
 * The first build takes minutes, so neither `npm test` nor CI runs this.
 */
import { spawnSync } from "node:child_process"
import { delimiter, join, resolve } from "node:path"
import { buildFolder, packageRoot } from "../../src/platform/process/Folders.ts"
import { blocksIn, textOf } from "../documents/pages.ts"

const [install] = blocksIn(textOf("examples/zkvm/README.md")).filter(({ language }) => language === "sh")
const target = resolve(process.env["CARGO_TARGET_DIR"] ?? join(buildFolder, "zkvm"))
// The program goes beside its build, and not into the user's home.
process.env["PATH"] = [join(target, "bin"), process.env["PATH"]].join(delimiter)
const env = { ...process.env, CARGO_TARGET_DIR: target, CARGO_INSTALL_ROOT: target }

const { status } = spawnSync("sh", ["-ec", install!.text], { cwd: join(packageRoot, "examples/zkvm"), env, stdio: "inherit" })
if (status === 127) console.error("cannot run cargo: install Rust 1.95 or newer")
if (status !== 0) process.exit(1)

await import("./proofs.ts")
await import("./nodes.ts")
