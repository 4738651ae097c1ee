/**
 * Builds the page that a program serves, and caches it on disk. An installed package has it ready.
 */
import { Effect, Schema } from "effect"
import { createHash, randomUUID } from "node:crypto"
import { existsSync } from "node:fs"
import fs from "node:fs/promises"
import path from "node:path"
import { fileURLToPath } from "node:url"
import { buildFolder, packageRoot } from "../process/Folders.ts"

export interface Page {
  /** In a checkout, the folder has the sources in `browser`. In an installed package, it has the page in `built`. */
  readonly folder: URL
  /** The files that the page shares with its program, below `src`. */
  readonly shared: ReadonlyArray<string>
}

/** Returns the path of a page's source folder (`browser`) or of its prebuilt bundle (`built`). */
const partOf = ({ folder }: Page, name: "browser" | "built"): string => fileURLToPath(new URL(name, folder))

/** The browser code and the shared modules that all pages use. */
const common: Page = {
  folder: new URL(".", import.meta.url),
  shared: [
    "platform/monitor/Health.ts",
    "platform/errors/PlainText.ts",
    "domain/AmountText.ts",
    "domain/DevnetNames.ts",
    "domain/SpanText.ts"
  ]
}

/** The page cannot be built. Fix the source in the message. If a package is missing, run `npm ci`. */
export class PageNotBuilt extends Schema.TaggedError<PageNotBuilt>()("PageNotBuilt", { reason: Schema.String }) {
  override get message() {
    return `the page cannot be built: ${this.reason}\nFix the source that this names; if a package is missing, run \`npm ci\`.`
  }
}

/** Lists the paths of a page's browser sources, sorted, followed by its shared modules. */
const sourcesOf = async (page: Page): Promise<ReadonlyArray<string>> => [
  ...(await fs.readdir(partOf(page, "browser"))).sort().map((name) => path.join(partOf(page, "browser"), name)),
  ...page.shared.map((name) => path.join(packageRoot, "src", name))
]

/** Hashes what the page is made of: its sources, and the lock file for the packages. */
const hashSources = async (page: Page): Promise<string> => {
  const files = [...await sourcesOf(page), ...await sourcesOf(common), path.join(packageRoot, "package-lock.json")]
  const hash = createHash("sha256")
  for (const file of files) hash.update(`${path.basename(file)}\n`).update(await fs.readFile(file))
  return hash.digest("hex").slice(0, 16)
}

/** Bundles the page into a folder. */
export const bundlePage = async (page: Page, folder: string): Promise<void> => {
  const { build } = await import("vite")
  await build({
    root: partOf(page, "browser"),
    base: "./",
    configFile: false,
    logLevel: "error",
    build: { outDir: folder, emptyOutDir: true, modulePreload: { polyfill: false }, assetsInlineLimit: 0 }
  })
}

/**
 * Returns the folder with the page's files. An installed package has them ready. A checkout builds them, which takes a
 * second, unless a build of the same sources is cached.
 */
export const pageFolder = (page: Page): Effect.Effect<string, PageNotBuilt> => Effect.tryPromise({
  try: async () => {
    const packaged = partOf(page, "built")
    if (existsSync(packaged)) return packaged
    const folder = path.join(buildFolder, "page", await hashSources(page))
    if (existsSync(folder)) return folder
    // Another process may build the same page, so that each builds in a folder of its own.
    const temporary = `${folder}.${randomUUID()}.tmp`
    await bundlePage(page, temporary)
    await fs.rename(temporary, folder).catch(async (error: unknown) => {
      await fs.rm(temporary, { recursive: true })
      if (!existsSync(folder)) throw error
    })
    return folder
  },
  catch: (error) => new PageNotBuilt({ reason: error instanceof Error ? error.message : String(error) })
})
