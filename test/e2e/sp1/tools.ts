/** Where the SP1 example is built, and how its programs are run. */
import { spawnSync } from "node:child_process"
import { delimiter, join, resolve } from "node:path"
import { buildFolder, packageRoot } from "../../../src/platform/process/Folders.ts"

export const build = resolve(process.env.SP1_BUILD ?? join(buildFolder, "sp1"))
export const bin = join(build, "bin")

// Nodes find `lignum-sp1` on their PATH.
Object.assign(process.env, { SP1_BUILD: build, PATH: bin + delimiter + process.env.PATH })

export const say = (line) => console.error(`${new Date().toISOString().slice(11, 19)} ${line}`)

/** Runs a program to its end. Standard output is kept free for the report. */
export const run = (program, ...words) => {
  const { error, status } = spawnSync(program, words, { stdio: ["ignore", 2, 2] })
  if (status !== 0) throw new Error(`${program} ${error === undefined ? "has failed" : "is not installed"}`)
}

/** With `LIGNUM_TEST_BUILT`, the tests use the programs that are there. */
export const buildSp1 = (...more) => {
  if (process.env.LIGNUM_TEST_BUILT !== undefined) return
  say("building lignum-sp1 and its programs")
  run(join(packageRoot, "examples/sp1/build.sh"), "prover", "programs", ...more)
}

export const makeKeys = (folder, program, ...options) =>
  run("lignum-sp1", "keys", folder, "--program", join(bin, `${program}.elf`), ...options)

export const count = (id, value, limit) => ({ id, value, unit: "", ...limit })
