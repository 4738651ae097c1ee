/**
 * Copies the repository's Markdown into `pages`, where VitePress reads it.
 *
 * The manual links to source files and folders, which a repository's host shows. The site depends on no such host, so
 * each linked file gets a page of its own.
 */
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync
} from "node:fs"
import { dirname, extname, join } from "node:path"
import { entryPoints, referenceOf } from "./reference.ts"

const root = join(import.meta.dirname, "..")
const pages = join(import.meta.dirname, "pages")

const isFolder = (path: string): boolean => statSync(join(root, path)).isDirectory()

/** VitePress takes a link that ends in `.json` for a file. */
const pageOf = (path: string): string =>
  path.endsWith(".md") ? path.replace(/README\.md$/, "index.md") : `source/${path.replaceAll(".", "-")}.md`

const write = (page: string, text: string): void => {
  mkdirSync(dirname(join(pages, page)), { recursive: true })
  writeFileSync(join(pages, page), text)
}

const wanted = new Set(globSync(["*.md", "docs/**/*.md", "examples/*/README.md"], { cwd: root }))

/** Returns the address of a file or folder on the site, and sees to it that it is there. */
const addressOf = (path: string): string => {
  if (/\.(png|svg|webp)$/.test(path)) {
    cpSync(join(root, path), join(pages, "public", path))
    return `/${path}`
  }
  const readme = join(path, "README.md")
  const shown = isFolder(path) && existsSync(join(root, readme)) ? readme : path.replace(/\/$/, "")
  wanted.add(shown)
  return `/${pageOf(shown)}`
}

const codeOrLink = /^```[^]*?^```|`[^`\n]*`|\]\((?!\w+:)([^)#\s]+)/gm

const withAddresses = (path: string, text: string): string =>
  text.replaceAll(
    codeOrLink,
    (found, target?: string) => target ? `](${addressOf(join(dirname(path), target))}` : found
  )

const languages: Readonly<Record<string, string>> = {
  ".sol": "solidity",
  ".circom": "c",
  ".nr": "rust",
  ".service": "ini",
  ".mjs": "js"
}

const contentOf = (path: string): string => {
  if (isFolder(path)) return readdirSync(join(root, path)).map((name) => `- \`${name}\``).join("\n")
  const fence = "`".repeat(6)
  const language = languages[extname(path)] ?? extname(path).slice(1)
  return `${fence}${language}\n${readFileSync(join(root, path), "utf8").trimEnd()}\n${fence}`
}

const textOf = (path: string): string =>
  path.endsWith(".md")
    ? withAddresses(path, readFileSync(join(root, path), "utf8"))
    : `---\nsearch: false\naside: false\n---\n\n# ${path}\n\n${contentOf(path)}\n`

rmSync(pages, { recursive: true, force: true })
// The loop also visits the files that these pages link to.
for (const path of wanted) write(pageOf(path), textOf(path))
for (const entry of entryPoints) write(`library/${entry}.md`, referenceOf(entry))
