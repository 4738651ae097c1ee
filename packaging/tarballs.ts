/** `npm run tarballs`, after the build: writes both tarballs, and prints their hashes as `sha256sum` does. */
import { hash } from "node:crypto"
import { readFileSync, renameSync, rmSync } from "node:fs"
import manifest from "../package.json" with { type: "json" }
import { writeLean } from "./lean.ts"
import { pack, repack } from "./pack.ts"

const [full, lean] = ["lignum", "lignum-lean"].map((name) => `${name}-${manifest.version}.tgz`) as [string, string]
// An interrupted run must leave neither an older tarball, nor one that is not repacked.
for (const name of [full, lean]) rmSync(name, { force: true })
const unfinished = `unfinished-${full}`
renameSync(pack("."), unfinished)
repack(unfinished, full)
rmSync(unfinished)
writeLean(full, lean)
for (const name of [full, lean]) console.log(`${hash("sha256", readFileSync(name))}  ${name}`)
