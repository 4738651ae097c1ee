/**
 * Turns the package's tarball into the lean one, for projects that only import the library.
 *
 * The lean package has the same name and files. Its manifest leaves out Node, Foundry, Noir and Barretenberg, which
 * npm would otherwise always install: `--omit=optional` also drops the optional packages of a project's own tools,
 * and it must be repeated at every install.
 */
import { execFileSync } from "node:child_process"
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import lock from "../package-lock.json" with { type: "json" }
import { pinsOf } from "./pins.ts"

type Manifest = Readonly<Record<string, unknown>>

/** Keeps the pins that the required dependencies need. */
const leanManifest = ({ devDependencies: _tools, scripts: _scripts, ...manifest }: Manifest): Manifest => {
  const { optionalDependencies: _programs, ...root } = lock.packages[""]
  return { ...manifest, optionalDependencies: pinsOf({ ...lock.packages, "": root }).optionalDependencies }
}

export const writeLean = (full: string, lean: string): void => {
  const folder = mkdtempSync(join(tmpdir(), "lignum-lean-"))
  try {
    execFileSync("tar", ["-xzf", full, "-C", folder])
    const file = join(folder, "package", "package.json")
    writeFileSync(file, `${JSON.stringify(leanManifest(JSON.parse(readFileSync(file, "utf8"))), null, 2)}\n`)
    execFileSync("tar", ["-czf", lean, "-C", folder, "package"])
  } finally {
    rmSync(folder, { recursive: true })
  }
}
