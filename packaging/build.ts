/**
 * Builds what an installed package runs: `dist` has the sources as JavaScript, because Node runs no TypeScript below
 * `node_modules`, the command as a bundle, and the pages. npm runs this by itself: `prepare.ts`.
 */
import { Effect } from "effect"
import { execFileSync } from "node:child_process"
import { copyFileSync, globSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { dirname, join, relative } from "node:path"
import { buildContracts, committedBuild } from "../src/chains/l1/contracts/ContractBuild.ts"
import { bundlePage } from "../src/platform/monitor/PageBuild.ts"
import { nodePage } from "../src/prover/api/page/NodePage.ts"
import { watchPage } from "../src/rollup/watch/WatchRoutes.ts"
import { findCommit } from "../src/platform/process/Commit.ts"
import { packageRoot } from "../src/platform/process/Folders.ts"
import { setupFiles, trustedSetup } from "../src/proofs/honk/Setup.ts"
import manifest from "../package.json" with { type: "json" }
import { bundle } from "./bundle.ts"
import { compressPoints } from "./compressPoints.ts"
import { sortUnions } from "./sortUnions.ts"

const dist = join(packageRoot, "dist")
rmSync(dist, { recursive: true, force: true })
const tsc = join(packageRoot, "node_modules", ".bin", "tsc")
// Declarations are for what the package exports. One thread keeps timing out of their bytes.
for (const project of ["tsconfig.json", "declarations.json"]) {
  execFileSync(tsc, ["--singleThreaded", "--project", join(packageRoot, "packaging", project)], { stdio: "inherit" })
}

// tsc declares every module that an entry point runs. The entry points' types refer to only a third of them.
const entryTypes = Object.values(manifest.exports).flatMap((entry) => typeof entry === "string" ? [] : entry.types)
const listing = ["--ignoreConfig", "--listFilesOnly", "--module", "nodenext", ...entryTypes]
const referred = new Set(execFileSync(tsc, listing, { cwd: packageRoot, encoding: "utf8" }).split("\n"))
for (const file of globSync(join(dist, "**", "*.d.ts"))) {
  if (!referred.has(file)) rmSync(file)
}

// snarkjs has no types, so the package brings ours. Under another name, they hide none that a program has installed.
const snarkjsTypes = join("proofs", "groth16", "snarkjs.d.ts")
copyFileSync(join(packageRoot, "src", snarkjsTypes), join(dist, snarkjsTypes))
const withSnarkjsTypes = (name: string, text: string): string => {
  const renamed = text.replaceAll(/\b(from |import\(|declare module )"snarkjs"/g, "$1\"lignum:snarkjs\"")
  if (renamed === text || name === snarkjsTypes) return renamed
  return `/// <reference path="${relative(dirname(name), snarkjsTypes)}" />\n${renamed}`
}
for (const name of globSync("**/*.d.ts", { cwd: dist })) {
  writeFileSync(join(dist, name), withSnarkjsTypes(name, sortUnions(readFileSync(join(dist, name), "utf8"))))
}

// Only the command is bundled, because a program that imports the library must share its Effect.
const command = join(dist, "cli", "support", "run.js")
await bundle(command, join(dist, "command"))
// The lean package runs the command from its modules: `lean.ts`.
copyFileSync(command, join(dirname(command), "unbundled.js"))
writeFileSync(command, `import "../../command/run.js"\n`)

writeFileSync(join(dist, "platform", "process", "commit.txt"), `${findCommit() ?? "unknown"}\n`)

// This changes the committed file only if a contract has changed.
writeFileSync(committedBuild, `${JSON.stringify(await Effect.runPromise(buildContracts()))}\n`)
writeFileSync(
  join(trustedSetup, setupFiles.compressedG1),
  compressPoints(readFileSync(join(trustedSetup, setupFiles.g1)))
)
await bundlePage(watchPage, join(dist, "rollup", "watch", "built"))
await bundlePage(nodePage, join(dist, "prover", "api", "page", "built"))
