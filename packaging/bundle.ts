/**
 * Bundles the command. Node needs more time to find and link its 2,000 modules than to run them.
 *
 * Each command stays a chunk that loads on demand. The code is not minified, so a stack trace has the functions' names,
 * and `--enable-source-maps` adds their files and lines. Worker threads run the unbundled modules.
 */
import { writeFileSync } from "node:fs"
import { join, relative } from "node:path"
import { build, type Plugin } from "rolldown"
import { packageRoot } from "../src/platform/process/Folders.ts"
import { licencesOf } from "./licences.ts"

/** These packages find files beside their own, or are optional. */
const unbundled = /^(@aztec|@noir-lang|circom2|jsonc-parser|snarkjs|solc|vite)($|\/)/

/** Gives each of lignum's modules its unbundled URL, because it finds workers and files from there. */
const keepUrls = (folder: string): Plugin => ({
  name: "keep-urls",
  transform: {
    filter: { code: "import.meta.url" },
    handler: (code, id) => {
      if (relative(packageRoot, id).startsWith("node_modules")) return undefined
      const url = `new URL(${JSON.stringify(relative(folder, id))}, import.meta.url).href`
      // No line moves, so the source map still holds.
      return { code: code.replaceAll("import.meta.url", url), map: null }
    }
  }
})

export const bundle = async (entry: string, folder: string, plugins: ReadonlyArray<Plugin> = []): Promise<void> => {
  const { output } = await build({
    input: entry,
    cwd: packageRoot,
    platform: "node",
    external: unbundled,
    makeAbsoluteExternalsRelative: false,
    // The bytes must not depend on where a linked `node_modules` lies.
    resolve: { symlinks: false },
    checks: { pluginTimings: false },
    plugins: [...plugins, keepUrls(folder)],
    output: {
      dir: folder,
      format: "esm",
      keepNames: true,
      comments: { legal: true, annotation: false, jsdoc: false },
      sourcemap: true,
      sourcemapExcludeSources: true
    }
  })
  const modules = output.flatMap((file) => file.type === "chunk" ? file.moduleIds : [])
  writeFileSync(join(folder, "LICENSES.txt"), licencesOf(modules))
}
