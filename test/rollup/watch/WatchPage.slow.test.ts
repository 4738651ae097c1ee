// @module-tag realtime
// @module-tag browser
import { Effect, Exit, Scope } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest"
import { conditions } from "../../../src/domain/Condition.ts"
import { runbookOf } from "../../../src/domain/conditions/Runbooks.ts"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"
import { withWait } from "../../../src/rollup/watch/WaitHistory.ts"
import { watchRoutes } from "../../../src/rollup/watch/WatchRoutes.ts"
import { startChromium } from "../../support/Chromium.ts"
import { brokenWordsAtAnyWidth, complaintsOf, violationsOn } from "../../prover/api/page/Complaints.ts"
import { alice, hour, start, statusOf } from "./readings.ts"

let browser
beforeAll(async () => void (browser = await startChromium()), 60_000)
afterAll(() => browser?.close())

const open = async (status, options = {}) => {
  const scope = Scope.makeUnsafe()
  const stop = () => Effect.runPromise(Scope.close(scope, Exit.void))
  const about = { l2: null, bond: "1", leaveDelay: hour, fingerprint: "ab", isFingerprintValid: null, locates: null }
  const visitorRoutes = HttpRouter.add("GET", "/about", HttpServerResponse.jsonUnsafe(about))
  const watched = { program: "watch", join: {}, url: "http://l1.example" }
  const routes = watchRoutes(watched, Effect.sync(status), Effect.never, visitorRoutes)
  const url = await Effect.runPromise(
    Scope.provide(listenHttp(routes, { host: "127.0.0.1", port: 0 }, { connections: 16 }), scope)
  )
  const page = await browser.newPage(options)
  onTestFinished(() => page.close().then(stop))
  const complaints = complaintsOf(page)
  await page.goto(url)
  return { complaints, page, stop, says: (text) => page.getByRole("status").getByText(text).waitFor() }
}

it.for([[1_280, "light"], [340, "dark"]])("is accessible and fits, %i px wide and %s", async ([width, colorScheme]) => {
  const history = withWait(withWait(undefined, 0, hour), hour, 3 * hour)
  const validator = { publicKey: `0x${"ab".repeat(48)}`, isSeated: true, newestBatch: 9, lastSigned: 8 }
  const heights = { head: 21_000_130, final: 21_000_120, batched: 21_000_110, checkpointed: 21_000_108 }
  const told = { validators: [{ name: "a", report: { heights, newestBatch: 9, oldest: null, alarms: [] } }] }
  const changes = { after: 20 * hour, balance: 1n, settledHeight: 21_000_104, told }
  const alarmed = () => ({ ...statusOf(changes), history, validator })
  const { complaints, page, says } = await open(alarmed, { viewport: { width, height: 900 }, colorScheme })
  await says("A revert is possible in 4 h 30 min")
  expect(await page.locator(".alarms b").allInnerTexts()).toEqual(["Urgent", "Urgent", "Warning"])
  expect(await page.locator("tbody tr").first().innerText()).toMatch(/0x1111.*75 %.*25 h ago/s)
  expect(await page.locator(".way").innerText()).toMatch(/Head\s+21,000,130\s+Final.*Settled\s+21,000,104/s)
  expect(await page.locator(".waits").innerText()).toMatch(/was 3 h.*Target: 1 h\s+Alarm: 2 h/s)
  expect(await page.locator(".figures").first().innerText()).toMatch(/ends in abab.*Last signature\s+Batch 8/s)
  await page.getByRole("row").getByRole("button").first().click()
  const edges = await page.locator("main *").evaluateAll((all) => all.map((each) => each.getBoundingClientRect().right))
  expect(Math.max(...edges)).toBeLessThanOrEqual(width)
  expect((await page.locator(".clock ol").boundingBox()).height).toBeLessThan(50)
  expect(complaints).toEqual([])
  expect(await violationsOn(page)).toEqual([])
  expect(await brokenWordsAtAnyWidth(page)).toEqual([])
})

it("does not pass off the wait since a checkpoint as the time since the last update", async () => {
  const { page, says } = await open(() => statusOf({ after: 4_000 }))
  await says("All is well")
  expect(await page.locator(".summary").innerText()).toContain("(5 h ago)")
  expect(await page.locator(".clock b").innerText()).toBe("L1 has waited 4 s for the next update.")
  expect(await page.locator(".panel", { hasText: "Redundant proofs" }).innerText()).toMatch(/0 %\s+for 0 of 1 update/i)
})

it("says what is unknown, when L1 is gone, and when its program is", async () => {
  let status = statusOf({ shown: [] })
  const { page, says, stop } = await open(() => status)
  await says("All is well")
  expect(await page.locator(".figure", { hasText: "Unknown" }).count()).toBe(5)
  status = statusOf({}, true)
  await says("L1 cannot be read")
  expect(await page.locator(".summary").innerText()).toContain("unknown")
  expect(await page.locator(".panel:not(:has(.old))").allInnerTexts()).toEqual([
    expect.stringContaining("What a prover earns is unknown")
  ])
  await stop()
  await says("has not answered")
  expect(await page.title()).toMatch(/^\(!\)/)
})

it("keeps the focus in an alarm whose text changes, and opens and closes an address", async () => {
  let after = 20 * hour
  const { page, says } = await open(() => statusOf({ after }))
  await page.getByRole("link", { name: "RevertNear" }).focus()
  after += hour
  await says("A revert is possible in 3 h 30 min")
  expect(await page.locator(":focus").innerText()).toBe("RevertNear")

  const address = page.getByRole("row").getByRole("button").first()
  expect((await address.boundingBox()).height).toBeGreaterThanOrEqual(24)
  await address.click()
  expect(await page.getByText(alice).count()).toBe(1)
  await address.click()
  expect(await page.getByText(alice).count()).toBe(0)
})

it("does not give a new rollup a checkpoint", async () => {
  const head = { number: 0, registeredAt: start }
  const { page } = await open(() =>
    statusOf({ after: 39_000, shown: [], head, tip: 0, idleSince: 0, deployedAt: start })
  )
  expect(await page.locator(".summary").innerText()).toContain("deployed 39 s ago, and has no checkpoint yet")
})

it("fits every runbook into 320 pixels, with its tables and commands", async () => {
  const { page } = await open(() => statusOf(), { viewport: { width: 320, height: 900 } })
  const tooWide = []
  const runbooks = Object.keys(conditions).flatMap((code) => runbookOf(code)?.split("#")[0] ?? [])
  for (const file of new Set(["docs/reference/conditions.md", ...runbooks])) {
    await page.goto(new URL(`/${file}`, page.url()).href)
    const scrolls = (all) => all.some(({ clientWidth, scrollWidth }) => scrollWidth > clientWidth + 1)
    if (await page.locator("html, pre, table:not(:has(th:nth-child(4)))").evaluateAll(scrolls)) tooWide.push(file)
  }
  expect(tooWide).toEqual([])
}, 120_000)

it("links an alarm to its runbook, and shows all figures of a prover on a phone", async () => {
  const { page } = await open(() => statusOf({ after: 20 * hour }), {
    viewport: { width: 320, height: 900 },
    hasTouch: true
  })
  const [runbook] = await Promise.all([
    page.waitForEvent("popup"),
    page.getByRole("link", { name: /checkpoints-do-not-settle/ }).tap()
  ])
  expect(await runbook.locator(":target").innerText()).toBe("Checkpoints do not settle")
  await runbook.setViewportSize({ width: 320, height: 900 })
  expect(await runbook.evaluate(() => document.documentElement.scrollWidth)).toBe(320)
  expect((await page.request.get(new URL("/docs/images/roles.svg", page.url()).href)).headers()["content-type"])
    .toBe("image/svg+xml")
  expect((await page.request.get(new URL("/docs/..%2F/README.md", page.url()).href)).status()).toBe(404)
  expect(await page.locator("tbody tr").first().locator("td:visible").count()).toBe(5)
})
