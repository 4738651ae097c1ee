/**
 * A place in a source, and the two ways to rewrite it while the module is loaded.
 */
import { fileURLToPath } from "node:url"

export const root = fileURLToPath(new URL("../..", import.meta.url))

export interface Site {
  /** Place and change, for people. */
  readonly name: string
  /** From the root of the repository. */
  readonly file: string
  readonly start: number
  readonly end: number
  readonly change: "negated" | "deleted"
}

export const mutated = (source: string, { change, end, start }: Site): string =>
  source.slice(0, start) + (change === "negated" ? `!(${source.slice(start, end)})` : "void 0") + source.slice(end)

/** The source with a call of `onSiteReached(name)` before each site. It behaves as before. */
export const probed = (source: string, sites: ReadonlyArray<Site>): string =>
  sites.flatMap(({ change, end, name, start }) => {
    const probe = `onSiteReached(${JSON.stringify(name)}), `
    return change === "deleted"
      ? [{ at: start, text: probe }]
      : [{ at: start, text: `(${probe}` }, { at: end, text: ")" }]
  })
    .sort((a, b) => b.at - a.at)
    .reduce((text, insertion) => text.slice(0, insertion.at) + insertion.text + text.slice(insertion.at), source)
