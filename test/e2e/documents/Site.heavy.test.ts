// @module-tag realtime
// @module-tag browser
/**
 * The built site in a real browser. It installs the site's own packages, and a link to a missing page fails the build.
 */
import { execFile } from "node:child_process"
import { join } from "node:path"
import { promisify } from "node:util"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { startChromium } from "../../support/Chromium.ts"
import { blocksIn, pages, textOf } from "./pages.ts"

const site = join(packageRoot, "site")

/** The browser gets each file from the test, so no server listens there. */
const origin = "http://localhost"

let browser
let page

beforeAll(async () => {
  for (const words of [["ci", "--no-audit", "--prefer-offline"], ["run", "build"]]) {
    await promisify(execFile)("npm", words, { cwd: site, env: { ...process.env, NODE_ENV: undefined } })
  }
  browser = await startChromium()
  page = await browser.newPage({ viewport: { width: 390, height: 800 } })
  page.setDefaultTimeout(120_000)
  await page.route(
    "**/*",
    (route) => route.fulfill({ path: join(site, ".vitepress/dist", new URL(route.request().url()).pathname) })
  )
})

afterAll(() => browser?.close())

/** The addresses of the first three results. */
const search = async (words) => {
  await page.goto(`${origin}/docs/index.html`)
  await page.evaluate(() => sessionStorage.clear())
  await page.reload({ waitUntil: "networkidle" })
  await page.getByRole("button", { name: "Search" }).click()
  await page.locator("#localsearch-input").fill(words)
  const results = page.locator("#localsearch-list a.result")
  await results.first().waitFor()
  return (await results.evaluateAll((links) => links.map((link) => link.getAttribute("href")))).slice(0, 3)
}

it.each([
  ["rotate validator key", "/docs/rollup/decisions.html#replace-a-validator"],
  ["slashing", "/docs/start/how-it-works.html#what-a-prover-can-lose"],
  ["unstake", "/docs/prover/maintenance.html#leave"],
  ["KMS", "/docs/prover/keys.html#use-a-remote-signer"],
  ["sepolia", "/docs/rollup/testnet.html#deploy-to-a-testnet"],
  ["SourceForked", "/docs/reference/conditions.html#sourceforked"]
])("a search for \"%s\" finds its section among the first three", async (words, address) => {
  expect(await search(words)).toContain(address)
})

it.each(["prover/hosts", "rollup/ceremony", "reference/conditions"])(
  "a phone shows all commands and alarms of %s without scrolling sideways",
  async (name) => {
    await page.goto(`${origin}/docs/${name}.html`)
    const tooWide = await page.locator("html, .language-sh pre").evaluateAll((all) => {
      return all.filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.textContent.slice(0, 80))
    })
    expect(tooWide).toEqual([])
  }
)

describe("in a window of 1,280 pixels", () => {
  beforeAll(() => page.setViewportSize({ width: 1_280, height: 800 }))

  /** Longer lines wrap. */
  const mostColumns = 136
  const guides = pages.filter((name) =>
    /^docs\/(start|prover|rollup)\//.test(name) && blocksIn(textOf(name)).length > 0
  )

  it.each(guides)("%s shows its samples whole, and keeps its prose narrow", async (name) => {
    await page.goto(`${origin}/${name.replace(/md$/, "html")}`)
    const cutOff = await page.locator("html, pre").evaluateAll((all) => {
      return all.filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.textContent.slice(0, 80))
    })
    const wrapped = await page.locator(".language-text .line").evaluateAll((lines) => {
      const rowsOf = (line) => line.getBoundingClientRect().height / parseFloat(getComputedStyle(line).lineHeight)
      return lines.filter((line) => rowsOf(line) > 1.5).map((line) => line.textContent)
    })
    const widths = await page.locator(".vp-doc p").evaluateAll((all) => all.map((each) => each.clientWidth))
    expect([...cutOff, ...wrapped.filter((line) => line.length <= mostColumns)]).toEqual([])
    expect(Math.max(...widths)).toBeLessThan(700)
  })

  it("the sidebar has the groups of the index, and leads to every page of the manual", async () => {
    await page.goto(`${origin}/docs/index.html`)
    const headings = Array.from(textOf("docs/README.md").matchAll(/^## (.*)/gm), ([, heading]) => heading)
    const groups = await page.locator(".VPSidebarItem.level-0.collapsible > .item .text").allTextContents()
    expect(groups).toEqual([...headings, "The library's exports"])
    const links = await page.locator(".VPSidebar a").evaluateAll((all) => all.map((link) => link.getAttribute("href")))
    const addressOf = (name) => `/${name.replace("README.md", "").replace(/md$/, "html")}`
    expect(pages.filter((name) => /^docs\/.*\//.test(name) && !links.includes(addressOf(name)))).toEqual([])
  })
})
