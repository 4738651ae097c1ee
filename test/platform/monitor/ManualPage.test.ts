import { existsSync, globSync, readFileSync } from "node:fs"
import { join } from "node:path"
import { expect, it } from "vitest"
import { conditions } from "../../../src/domain/Condition.ts"
import { runbookOf, withRunbook } from "../../../src/domain/conditions/Runbooks.ts"
import { splitAtLinks } from "../../../src/platform/monitor/browser/ManualLinks.ts"
import { fileAt, renderPage } from "../../../src/platform/monitor/ManualPage.ts"
import { packageRoot } from "../../../src/platform/process/Folders.ts"

const pages = new Map()
const htmlOf = (file) =>
  pages.getOrInsertComputed(file, () => renderPage(file, readFileSync(join(packageRoot, file), "utf8")))

/** Whether the server has the page of an address, with its anchor. */
const opens = ({ hash, pathname }) => {
  const file = fileAt(pathname)
  if (file === undefined || !existsSync(join(packageRoot, file))) return false
  return hash === "" || htmlOf(file).includes(` id="${decodeURIComponent(hash.slice(1))}"`)
}

const server = "http://server.example"

it("each link and picture of the served manual opens", () => {
  const targets = globSync("docs/**/*.md", { cwd: packageRoot }).flatMap((file) => {
    const found = htmlOf(file).matchAll(/<(?:a href|img src)="([^"]+)"/g)
    return Array.from(found, ([, target]) => new URL(target, `${server}/${file}`))
  }).filter(({ origin }) => origin === server)
  expect(targets.length).toBeGreaterThan(500)
  expect(targets.filter((target) => !opens(target)).map(String)).toEqual([])
})

it("each alarm has its own section, and its cure leads to its runbook's section", () => {
  for (const code of Object.keys(conditions)) {
    expect(opens(new URL(`/docs/reference/conditions.md#${code.toLowerCase()}`, server)), code).toBe(true)
    const runbook = runbookOf(code)
    if (runbook === undefined) continue
    expect(opens(new URL(runbook, server)), code).toBe(true)
    expect(withRunbook(code, `See ${runbook.split("#")[0]}.`)).toContain(runbook)
  }
})

it("each link in a cure leads to a section", () => {
  const cures = readFileSync(join(packageRoot, "docs/reference/conditions.md"), "utf8")
  const links = splitAtLinks(cures).filter((part) => typeof part !== "string")
  expect(links.length).toBeGreaterThan(5)
  expect(links.filter(({ href }) => !href.includes("#") || !opens(new URL(href, server)))).toEqual([])
  expect(runbookOf("PayerRunningOut")).toContain("#")
})

it("names a file that it does not give out", () => {
  expect(renderPage("docs/rollup/a.md", "[the script](../../examples/repair/proxy.mjs)")).toContain(
    "<em>the script (examples/repair/proxy.mjs in lignum&#39;s folder)</em>"
  )
  const refused = ["-/examples/evm/rollup.json", "-/l1.key", "../package.json", "-/../README.md", "-/docs/README.md"]
  expect(refused.map((path) => fileAt(`/docs/${path}`))).toEqual(refused.map(() => undefined))
})
