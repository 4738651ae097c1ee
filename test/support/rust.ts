/** Whether this machine can build the native parts of the SP1 example. */
import { spawnSync } from "node:child_process"

const version = spawnSync("cargo", ["--version"], { encoding: "utf8" }).stdout ?? ""

export const hasRust = Number(/^cargo 1\.(\d+)/.exec(version)?.[1]) >= 100
if (!hasRust) console.warn("The Rust of examples/sp1 is not tested, because this machine has no Rust 1.100.")

/** SP1 and its programs also need tools from conda-forge. */
export const canBuildSp1 = () => {
  const hasMicromamba = spawnSync("micromamba", ["--version"]).status === 0
  if (!hasMicromamba)
    console.warn("The programs of examples/sp1 are not built, because this machine has no micromamba.")
  return hasRust && hasMicromamba
}
