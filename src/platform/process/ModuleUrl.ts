import { extname } from "node:path"

/**
 * The URL of a module for a worker or a child process. A checkout runs `.ts` files and the package `.js` files, and
 * the compiler changes that extension only in imports.
 *
 * @param base the caller's `import.meta.url`
 */
export const moduleUrl = (source: `${string}.ts`, base: string): URL =>
  new URL(source.replace(/\.ts$/, extname(new URL(base).pathname)), base)
