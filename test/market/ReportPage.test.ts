// @module-tag heavy
import { Effect } from "effect"
import { expect, it, onTestFinished } from "vitest"
import { figures } from "../../src/laboratory/market/Figures.ts"
import { reportPage } from "../../src/laboratory/market/ReportPage.ts"
import { chromiumMissing, chromiumProgram, startChromium } from "../page/Chromium.ts"
import { settingOf } from "./markets.ts"

it("the report draws its charts in a browser, without any request", async ({ skip }) => {
  skip(chromiumProgram() === undefined, chromiumMissing)
  const browser = await startChromium()
  onTestFinished(() => browser.close())
  const [page, faults] = [await browser.newPage(), []]
  page.on("pageerror", (error) => faults.push(error.message)).on("request", (request) => faults.push(request.url()))

  const cost = { ...await Effect.runPromise(figures.cost(settingOf(1))), command: "lignum simulate --figure cost" }
  await page.setContent(reportPage({ command: "lignum simulate", summary: ["<b>provers</b>"], figures: [cost] }))
  await page.locator("canvas").nth(1).waitFor()
  expect(await page.locator("main").innerText()).toMatch(/<b>provers<\/b>.*updates of 64.*\$ lignum simulate --figure cost/s)
  expect(faults).toEqual([])
}, 120_000)
