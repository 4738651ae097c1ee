/**
 * Lets a program of `examples` import the package's entry points from the sources:
 * `node --import entryPoints.ts PROGRAM`.
 */
import { registerHooks } from "node:module"

registerHooks({
  resolve: (specifier, context, next) =>
    next(
      specifier.replace(
        /^lignum\/(\w+)$/,
        (_, name: string) => new URL(`../../../src/${name}/index.ts`, import.meta.url).href
      ),
      context
    )
})
