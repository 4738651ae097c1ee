/**
 * Makes Node resolve each import once for the whole process.
 *
 * Node remembers a result only for the module that asked. So it looks `effect` up again for each of hundreds of
 * modules, and parses the package's long list of exports each time. That is half of the time that a prover needs to
 * load.
 */
import module, { type ResolveFnOutput, type ResolveHookContext, type ResolveHookSync } from "node:module"

/**
 * Returns the cache key of an import: those with the same key resolve to the same file. A relative import depends only
 * on where it points, and a package's name on the importer's folder. A `require`, an import with a `type` attribute,
 * and an importer that is not a file get no key. Neither does an importer with a query, because other loaders mark
 * their wrappers so.
 */
const keyOf = (specifier: string, context: ResolveHookContext): string | undefined => {
  const { conditions, importAttributes, parentURL } = context
  if (!conditions.includes("import") || importAttributes.type !== undefined) return undefined
  if (parentURL === undefined || !parentURL.startsWith("file:") || parentURL.includes("?")) return undefined
  if (/^\.\.?\//.test(specifier)) return new URL(specifier, parentURL).href
  return `${parentURL.slice(0, parentURL.lastIndexOf("/"))} ${specifier}`
}

/** Creates a module resolve hook that caches each result for all importers with the same cache key. */
const makeResolveHook = (): ResolveHookSync => {
  const known = new Map<string, ResolveFnOutput>()
  return (specifier, context, resolve) => {
    const key = keyOf(specifier, context)
    if (key === undefined) return resolve(specifier, context)
    return known.getOrInsertComputed(key, () => ({ ...resolve(specifier, context), shortCircuit: true }))
  }
}

/** Installs a hook that caches Node's import resolution for the whole process, to speed up loading. */
export const resolveImportsOnce = (): void => {
  module.registerHooks({ resolve: makeResolveHook() })
}
