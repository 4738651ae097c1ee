/**
 * Builds what an installed package runs: `dist` has the sources as JavaScript, because Node runs no TypeScript below `node_modules`, and the
 * compiled contracts and the pages. npm runs this by itself: `prepare.js`.
 */
import { Effect } from "effect"
import { execFileSync } from "node:child_process"
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { brotliCompressSync } from "node:zlib"
import { buildContracts, defaultBuildDirectory } from "../src/chains/l1/contracts/ContractBuild.ts"
import { bundlePage } from "../src/platform/monitor/PageBuild.ts"
import { nodePage } from "../src/prover/api/page/NodePage.ts"
import { watchPage } from "../src/rollup/watch/WatchRoutes.ts"
import { findCommit } from "../src/platform/process/Commit.ts"
import { packageRoot } from "../src/platform/process/Folders.ts"
import { setupFiles, trustedSetup } from "../src/proofs/honk/Setup.ts"
import { compressPoints } from "./compressPoints.ts"
import { dropSpaces } from "./dropSpaces.ts"
import { pruneDeclarations } from "./pruneDeclarations.ts"

const dist = join(packageRoot, "dist")
rmSync(dist, { recursive: true, force: true })
// Declarations are for what the package exports.
for (const project of ["tsconfig.json", "declarations.json"]) {
  execFileSync(join(packageRoot, "node_modules", ".bin", "tsc"), ["--checkers", "1", "--project", join(packageRoot, "packaging", project)], {
    stdio: "inherit"
  })
}

const declarations = () => globSync(join(dist, "**", "*.d.ts"))
pruneDeclarations(globSync(join(dist, "{domain,prover,rollup}", "index.d.ts")), declarations())
for (const file of declarations()) {
  const code = readFileSync(file, "utf8")
  writeFileSync(file, code.replaceAll(/^(?: {4})+/gm, (spaces) => "\t".repeat(spaces.length / 4)))
}

// The compiler changes the names of imported files. Workers and child processes are named by their URLs.
for (const file of globSync(join(dist, "**", "*.js"))) {
  const code = readFileSync(file, "utf8")
  writeFileSync(file, dropSpaces(code.replaceAll(/(new URL\("[^"]+)\.ts(", import\.meta\.url\))/g, "$1.js$2")))
}

writeFileSync(join(dist, "platform", "process", "commit.txt"), `${findCommit() ?? "unknown"}\n`)

const { hash } = await Effect.runPromise(buildContracts())
writeFileSync(join(dist, "chains", "l1", "contracts", "contracts.json.br"), brotliCompressSync(readFileSync(join(defaultBuildDirectory, `${hash}.json`))))
writeFileSync(join(trustedSetup, setupFiles.compressedG1), compressPoints(readFileSync(join(trustedSetup, setupFiles.g1))))
await bundlePage(watchPage, join(dist, "rollup", "watch", "built"))
await bundlePage(nodePage, join(dist, "prover", "api", "page", "built"))
