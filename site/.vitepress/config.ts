import { slug } from "github-slugger"
import { globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { defineConfig, type MarkdownOptions } from "vitepress"
import { itemOf, sidebarOf } from "../sidebar.ts"

const pages = join(process.cwd(), "pages")
const textOf = (page: string): string => readFileSync(join(pages, page), "utf8")

/** The reference of the library's exports exists only on the site, so the index cannot link to it. */
const exportsGroup = {
  text: "The library's exports",
  collapsed: true,
  items: globSync("library/*.md", { cwd: pages }).toSorted().map((page) => itemOf(page, textOf))
}

/** Tells the style sheet how long a sample's longest line is. */
const withColumns: NonNullable<MarkdownOptions["codeTransformers"]>[number] = {
  code(element) {
    const columns = Math.max(1, ...this.source.split("\n").map((line) => [...line].length))
    element.properties["style"] = `--columns: ${columns}`
  }
}

/** Most readers run a rollup or a prover. So the project's tests and its history come after the pages for them. */
const boostDocument = (address: string): number => /^\/(docs\/contributor\/|CHANGELOG)/.test(address) ? 0.5 : 1

export default defineConfig({
  title: "lignum",
  description: "A permissionless prover network for ZK rollups",
  srcDir: "pages",
  head: [["style", {}, readFileSync("style.css", "utf8")]],
  // The same anchors as in the repository.
  markdown: {
    anchor: { slugify: (heading) => slug(heading) },
    attrs: { disable: true },
    codeTransformers: [withColumns]
  },
  themeConfig: {
    search: { provider: "local", options: { miniSearch: { searchOptions: { boostDocument } } } },
    nav: [
      { text: "Manual", link: "/docs/" },
      { text: "Security", link: "/SECURITY" },
      { text: "Changelog", link: "/CHANGELOG" }
    ],
    sidebar: [...sidebarOf(textOf), exportsGroup]
  }
})
