/**
 * Renders a page of the installed manual as HTML, with links that work on a program's own server.
 *
 * The server gives out only the manual and the package's other pages. A checkout may have a user's files beside the
 * examples, so a link to any other file becomes text with the file's path.
 *
 * Example: `docs/prover/keys.md` is at `/docs/prover/keys.md`, and `SECURITY.md` is under `/docs/-/`.
 */
import { Marked, type Token, type Tokens } from "marked"
import { gfmHeadingId } from "marked-gfm-heading-id"
import { posix } from "node:path"

const inManual = /^docs\/([a-z]+\/)?[\w-]+\.(md|svg|webp|openapi\.json)$/
const otherPage = /^([A-Z]+|(circuits|ops|examples\/[a-z\d-]+)\/README)\.md$/
const exampleFolder = /^examples\/[a-z\d-]+\/?$/

/** Returns the address of a file of the package, or undefined if the server does not give it out. */
const addressOf = (file: string): string | undefined => {
  if (inManual.test(file)) return `/${file}`
  return otherPage.test(file) ? `/docs/-/${file}` : undefined
}

/** Returns the package file that a URL path serves, or undefined if there is none. */
export const fileAt = (address: string): string | undefined => {
  const file = address.replace(/^\/(docs\/-\/)?/, "")
  return addressOf(file) === address ? file : undefined
}

export const styleAddress = "/docs/manual.css"

export const style = `
body { max-width: 52rem; margin: auto; padding: 0 1rem 4rem; font: 16px/1.55 system-ui, sans-serif; overflow-wrap: anywhere }
pre, table { display: block; overflow-x: auto; overflow-wrap: normal }
pre { padding: 0.75rem; background: #8882 }
table { border-collapse: collapse }
td, th { min-width: 8rem; padding: 0.3rem 0.6rem; border: 1px solid #8885; text-align: left; vertical-align: top }
blockquote { margin: 0; padding-left: 1rem; border-left: 4px solid #c44d00 }
img { max-width: 100% }
@media (max-width: 40rem) {
  pre { white-space: pre-wrap }
  pre, table { font-size: 14px; overflow-wrap: anywhere }
  td, th { min-width: 5rem; padding: 0.3rem }
}
:target { background: #f2cf7e55 }
`

/** Returns the URL of `address` relative to a page, so that links also work behind a proxy that adds a prefix. */
const pathFrom = (page: string, address: string): string => posix.relative(posix.dirname(addressOf(page)!), address)

/**
 * Rewrites a relative Markdown link to its URL on this server, or to plain text if the server does not serve its
 * target.
 */
const redirectLink = (page: string, link: Tokens.Link): void => {
  const [path = "", anchor] = link.href.split("#")
  if (path === "" || URL.canParse(path)) return
  const target = posix.join(posix.dirname(page), path)
  const address = addressOf(exampleFolder.test(target) ? posix.join(target, "README.md") : target)
  if (address !== undefined) {
    link.href = pathFrom(page, address) + (anchor === undefined ? "" : `#${anchor}`)
    return
  }
  const place = { type: "text", raw: "", text: ` (${target} in lignum's folder)` }
  Object.assign(link, { type: "em", tokens: [...link.tokens, place] })
}

/**
 * Renders a Markdown page as an HTML document.
 *
 * @param page its path in the package
 */
export const renderPage = (page: string, markdown: string): string => {
  const walkTokens = (token: Token): void => {
    if (token.type === "link") redirectLink(page, token as Tokens.Link)
  }
  const body = new Marked(gfmHeadingId(), { walkTokens }).parse(markdown, { async: false })
  return `<!doctype html><html lang="en"><meta charset="utf-8"><meta name="color-scheme" content="light dark">
<meta name="viewport" content="width=device-width, initial-scale=1"><title>lignum's manual: ${page}</title>
<link rel="stylesheet" href="${pathFrom(page, styleAddress)}"><main>${body}</main></html>`
}
