/** The manual stays short, and leads nowhere that does not exist. */
import { existsSync } from "node:fs"
import { dirname, join } from "node:path"
import { expect, it } from "vitest"
import { packageRoot } from "../../src/platform/process/Folders.ts"
import { pages, textOf, withoutBlocks } from "./pages.ts"

const exists = (path) => existsSync(join(packageRoot, path))

const references = ["docs/reference/conditions.md", "docs/reference/configuration.md", "docs/reference/errors.md"]
/** The changelog grows with every version, and speaks of things that are gone. */
const manual = pages.filter((page) => page !== "CHANGELOG.md")

/** The anchors of a page's headings, as GitHub makes them. A folder has those of its README. */
const anchorsOf = (path) => {
  const text = withoutBlocks(textOf(path.endsWith(".md") ? path : join(path, "README.md")))
  return Array.from(text.matchAll(/^#+ (.+)$/gm), ([, heading]) => heading.toLowerCase().replace(/[^\p{L}\p{N}\s_-]/gu, "").replaceAll(" ", "-"))
}

/** The relative links and pictures of a page. */
const linksOf = (page, text = textOf(page)) =>
  Array.from(
    withoutBlocks(text).matchAll(/(?:\]\(|\b(?:src|srcset)=")(?!\w+:)([^)"#\s]*)(?:#([^)"\s]+))?[)"]/g),
    ([, path, anchor]) => ({ target: path === "" ? page : join(dirname(page), path), anchor })
  )

const isBroken = ({ anchor, target }) => !exists(target) || anchor !== undefined && !anchorsOf(target).includes(anchor)

it("no page but the generated references has more than 2,500 words", () => {
  const words = manual.filter((page) => !references.includes(page))
    .map((page) => ({ page, words: textOf(page).trim().split(/\s+/).length }))
  expect(words.length).toBeGreaterThan(30)
  expect(words.filter((each) => each.words > 2_500)).toEqual([])
})

it("every relative link leads to a file, and to a heading if it names one", () => {
  const sample = "[a](glossary.md#glossary) [b](gone.md) [c](glossary.md#gone) <img src=\"gone.png\">"
  expect(linksOf("docs/reference/gas.md", sample).map(isBroken)).toEqual([false, true, true, true])
  expect(pages.flatMap((page) => linksOf(page).filter(isBroken).map((link) => ({ page, ...link })))).toEqual([])
})

it("the README or the protocol's first page lists every page in docs", () => {
  const listed = ["README.md", "docs/spec/README.md"].flatMap((page) => linksOf(page).map(({ target }) => target))
  expect(pages.filter((page) => /^docs\/\w+\//.test(page) && !listed.includes(page))).toEqual([])
})

it("every source file that a page in docs names exists", () => {
  // Most paths begin below `src`, and the table of rules abbreviates three folders.
  const folders = { "c/": "contracts/src/", "z/": "circuits/", "s/": "src/", "lignum/": "" }
  const missing = pages.filter((page) => page.startsWith("docs/")).flatMap((page) =>
    Array.from(textOf(page).matchAll(/`([\w-]+\/)([\w/.-]*\.(?:ts|sol|circom))`/g))
      .filter(([, first, rest]) => !exists((folders[first] ?? first) + rest) && !exists(`src/${first}${rest}`))
      .map(([path]) => `${page}: ${path}`)
  )
  expect(missing).toEqual([])
})

it("the prose uses the field's words", () => {
  const privateWords = /\b(?:mend(?:s|ed)?|cur(?:es?|ed)|dear(?:er)?|heeds?|(?:in|takes?) office)\b/gi
  const proseOf = (page) => withoutBlocks(textOf(page)).replaceAll(/`[^`]*`/g, "")
  expect(manual.flatMap((page) => (proseOf(page).match(privateWords) ?? []).map((word) => `${page}: ${word}`)))
    .toEqual([])
})
