/**
 * Builds the page that a node serves, and caches it on disk. An installed package has it ready.
 */
import { Effect, Schema } from "effect"
import { createHash } from "node:crypto"
import { existsSync } from "node:fs"
import fs from "node:fs/promises"
import path from "node:path"
import { fileURLToPath } from "node:url"
import { stripVTControlCharacters } from "node:util"
import { buildFolder, packageRoot } from "../../../platform/process/Folders.ts"

/** The page of an installed package. A checkout has no such folder, and builds the page from its sources. */
const packaged = fileURLToPath(new URL("./built", import.meta.url))

const sources = fileURLToPath(new URL("./browser", import.meta.url))

/** The page cannot be built. Fix the source that the message names. If a package is missing, run `npm ci`. */
export class PageNotBuilt extends Schema.TaggedError<PageNotBuilt>()("PageNotBuilt", { reason: Schema.String }) {
  override get message() {
    return `the node's page cannot be built: ${this.reason}\nFix the source that this names; if a package is missing, run \`npm ci\`.`
  }
}

/** The files that the page shares with the node. */
const shared = ["prover/api/afterChange.ts", "prover/api/Verdict.ts", "prover/api/Workers.ts", "domain/AmountText.ts"]

/** Hashes what the page is made of: its sources, and the lock file for the packages. */
const hashSources = async (): Promise<string> => {
  const files = [
    ...(await fs.readdir(sources)).sort().map((name) => path.join(sources, name)),
    ...shared.map((name) => path.join(packageRoot, "src", name)),
    path.join(packageRoot, "package-lock.json")
  ]
  const hash = createHash("sha256")
  for (const file of files) hash.update(`${path.basename(file)}\n`).update(await fs.readFile(file))
  return hash.digest("hex").slice(0, 16)
}

/** Bundles the page into a folder. */
export const bundlePage = async (folder: string): Promise<void> => {
  const { build } = await import("vite")
  await build({
    root: sources,
    base: "./",
    configFile: false,
    logLevel: "error",
    build: { outDir: folder, emptyOutDir: true, modulePreload: { polyfill: false }, assetsInlineLimit: 0 }
  })
}

/** Returns the folder with the page's files. Builds them only if a source has changed since the last build, which takes a second. */
export const pageFolder: Effect.Effect<string, PageNotBuilt> = Effect.tryPromise({
  try: async () => {
    if (existsSync(packaged)) return packaged
    const folder = path.join(buildFolder, "page", await hashSources())
    if (existsSync(folder)) return folder
    // Another process may build the same page, so that each builds in a folder of its own.
    const temporary = `${folder}.${process.pid}.tmp`
    await bundlePage(temporary)
    await fs.rename(temporary, folder).catch(async (error: unknown) => {
      await fs.rm(temporary, { recursive: true })
      if (!existsSync(folder)) throw error
    })
    return folder
  },
  catch: (error) => new PageNotBuilt({ reason: stripVTControlCharacters(error instanceof Error ? error.message : String(error)) })
})
