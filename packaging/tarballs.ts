/** `npm run tarballs`, after the build: writes both tarballs, and prints their hashes as `sha256sum` does. */
import { hash } from "node:crypto"
import { readFileSync } from "node:fs"
import manifest from "../package.json" with { type: "json" }
import { writeLean } from "./lean.ts"
import { pack, repack } from "./pack.ts"

const full = pack(".")
const lean = `lignum-lean-${manifest.version}.tgz`
repack(full, full)
writeLean(full, lean)
for (const name of [full, lean]) console.log(`${hash("sha256", readFileSync(name))}  ${name}`)
