// @module-tag realtime
import { Effect } from "effect"
import { expect, it, onTestFinished } from "vitest"
import { runStudy } from "../../../src/laboratory/market/Answer.ts"
import { pureEngine } from "../../../src/laboratory/market/PureEngine.ts"
import { reportPage } from "../../../src/laboratory/market/ReportPage.ts"
import { chromiumMissing, chromiumProgram, startChromium } from "../../support/Chromium.ts"
import { settingOf } from "./markets.ts"

it("the report shows its charts on a phone, without any request", async ({ skip }) => {
  skip(chromiumProgram() === undefined, chromiumMissing)
  const browser = await startChromium()
  onTestFinished(() => browser.close())
  const page = await browser.newPage({ viewport: { width: 390, height: 800 } })
  const faults = []
  page.on("pageerror", (error) => faults.push(error.message)).on("request", (request) => faults.push(request.url()))

  const cases = [{ name: "1 gwei", setting: settingOf(1, { duration: "30 minutes" }) }]
  const study = { cases, read: { fees: null, provingTimes: null }, notes: ["<b>provers</b>"], warnings: [] }
  await page.setContent(reportPage(await Effect.runPromise(runStudy(study, pureEngine, () => {})), "lignum simulate"))
  expect(await page.getByRole("img", { name: "Settlement latency, 1 gwei" }).isVisible()).toBe(true)
  expect(await page.locator("main").innerText()).toMatch(/^The rollup is live at 1 gwei.*<b>provers<\/b>/s)
  expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(390)
  const hidden = "[...document.querySelectorAll('main > .table')].map((table) => table.scrollWidth - table.clientWidth)"
  expect(new Set(await page.evaluate(hidden)), "no table scrolls sideways").toEqual(new Set([0]))
  expect(faults).toEqual([])
}, 120_000)
