/**
 * Finds the shared code and the packages that some files use. Following every import would not do, because nearly every
 * large test reaches nearly everything. So the search goes on only in `src/platform`, `src/chains` and the lock file.
 */
import { hash } from "node:crypto"
import { dirname, join } from "node:path"
import type { Tree } from "./testFiles.ts"

const isShared = (path: string): boolean => /^src\/(platform|chains)\//.test(path)

const importsOf = (path: string, text: string): Array<string> =>
  [...text.matchAll(/(?:from |import\(|require\()"([^"]+)"/g)].flatMap(([, name]) => {
    return name.startsWith(".") ? [join(dirname(path), name)].filter(isShared) : name.match(/^(?:@[^/]+\/)?[^/]+/) ?? []
  })

/** Returns a function that lists the versions of all that some files use, directly or not. */
export const dependenciesIn = (tree: Tree): (files: ReadonlyArray<string>) => Array<string> => {
  const nodes = new Map<string, { version: string; uses: Array<string> }>()
  const sources = [...tree].filter(([path]) => /\.(tsx?|m?js)$/.test(path))
  for (const [path, text] of sources) nodes.set(path, { version: hash("sha256", text), uses: importsOf(path, text) })

  const locked = Object.entries(JSON.parse(tree.get("package-lock.json")).packages).filter(([place]) => place !== "")
  const packages = Map.groupBy(locked, ([place]) => place.split("node_modules/").at(-1))
  for (const [name, copies] of packages) {
    const uses = copies.flatMap(([, copy]) => Object.keys({ ...copy.dependencies, ...copy.optionalDependencies }))
    nodes.set(name, { version: copies.map(([, { version }]) => `${name}@${version}`).join(), uses })
  }

  const usedBy = (files: ReadonlyArray<string>): Set<string> => {
    const found = new Set(files)
    for (const name of found) for (const next of nodes.get(name)?.uses ?? []) found.add(next)
    return found
  }
  // No file imports Node or anvil, and any test may depend on them.
  const imported = usedBy(sources.map(([path]) => path))
  const tools = [...packages.keys()].filter((name) => !imported.has(name))
  return (files) => [...usedBy(files), ...tools].flatMap((name) => nodes.get(name)?.version ?? [])
}
