// @module-tag realtime
// @module-tag browser
/** The built site in a real browser. It installs the site's own packages, and a link to a missing page fails the build. */
import { execFile } from "node:child_process"
import { join } from "node:path"
import { promisify } from "node:util"
import { afterAll, beforeAll, expect, it } from "vitest"
import { packageRoot } from "../../../src/platform/process/Folders.ts"
import { startChromium } from "../../support/Chromium.ts"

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
  await page.route("**/*", (route) => route.fulfill({ path: join(site, ".vitepress/dist", new URL(route.request().url()).pathname) }))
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
  ["reorg", "/docs/start/faq.html#what-happens-in-an-l1-reorg"],
  ["rotate validator key", "/docs/rollup/decisions.html#replace-a-validator"],
  ["slashing", "/docs/start/how-it-works.html#what-a-prover-can-lose"],
  ["unstake", "/docs/prover/maintenance.html#leave"],
  ["KMS", "/docs/prover/keys.html#use-a-remote-signer"],
  ["sepolia", "/docs/rollup/testnet.html#deploy-to-a-testnet"],
  ["SourceForked", "/docs/reference/conditions.html#sourceforked"]
])("a search for \"%s\" finds its section among the first three", async (words, address) => {
  expect(await search(words)).toContain(address)
})

it.each(["prover/hosts", "rollup/ceremony", "reference/conditions"])("a phone shows all commands and alarms of %s without scrolling sideways", async (name) => {
  await page.goto(`${origin}/docs/${name}.html`)
  const tooWide = await page.locator("html, .language-sh pre").evaluateAll((all) => {
    return all.filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.textContent.slice(0, 80))
  })
  expect(tooWide).toEqual([])
})
