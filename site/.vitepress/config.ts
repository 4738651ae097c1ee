import { slug } from "github-slugger"
import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { type DefaultTheme, defineConfig } from "vitepress"

const pages = join(process.cwd(), "pages")
const textOf = (page: string): string => readFileSync(join(pages, page), "utf8")

/** The pages follow the order in which the tables of contents first name them. */
const contents = textOf("docs/index.md") + textOf("docs/spec/index.md")
const placeOf = (page: string): number => contents.includes(`/${page}`) ? contents.indexOf(`/${page}`) : contents.length

const group = (text: string, ...patterns: Array<string>): DefaultTheme.SidebarItem => ({
  text,
  collapsed: true,
  items: globSync(patterns, { cwd: pages }).toSorted().toSorted((one, other) => placeOf(one) - placeOf(other))
    .map((page) => ({ text: /^# (.*)/m.exec(textOf(page))?.[1] ?? page, link: `/${page.replace(/(index)?\.md$/, "")}` }))
})

/** A long command wraps, so that a phone shows all of it. Printed tables keep their columns. */
const wrapping = "html .vp-doc .language-sh code { white-space: pre-wrap; overflow-wrap: anywhere; width: auto }"

/** Most readers run a rollup or a prover. So the project's tests and its history come after the pages for them. */
const boostDocument = (address: string): number => /^\/(docs\/contributor\/|CHANGELOG)/.test(address) ? 0.5 : 1

export default defineConfig({
  title: "lignum",
  description: "A permissionless prover network for ZK rollups",
  srcDir: "pages",
  head: [["style", {}, wrapping]],
  // The same anchors as in the repository.
  markdown: { anchor: { slugify: (heading) => slug(heading) }, attrs: { disable: true } },
  themeConfig: {
    search: { provider: "local", options: { miniSearch: { searchOptions: { boostDocument } } } },
    nav: [{ text: "Manual", link: "/docs/" }, { text: "Security", link: "/SECURITY" }, { text: "Changelog", link: "/CHANGELOG" }],
    sidebar: [
      { ...group("Start", "docs/start/*.md"), collapsed: false },
      group("Run a rollup", "docs/rollup/*.md"),
      group("Run a prover", "docs/prover/*.md", "ops/index.md"),
      group("Examples", "examples/*/index.md"),
      group("Reference", "docs/reference/*.md"),
      group("Library", "library/*.md"),
      group("Specification", "docs/spec/*.md"),
      group("Contribute", "CONTRIBUTING.md", "docs/contributor/*.md")
    ]
  }
})
