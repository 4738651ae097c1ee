// @module-tag realtime
// @module-tag browser
import type { Browser, BrowserContextOptions, Page } from "playwright-core"
import { afterAll, assert, beforeAll, describe, expect, it, onTestFinished } from "vitest"
import { startChromium } from "../../../support/Chromium.ts"
import { brokenWordsAtAnyWidth, complaintsOf, violationsOn } from "./Complaints.ts"
import { type Change, ModelRollup } from "./ModelRollup.ts"
import { panel } from "./panel.ts"
import { type ModelServer, serveModel } from "./serveModel.ts"

const desktop = { width: 1_280, height: 1_000 }
const phone = { width: 390, height: 844 }

/** A rollup that has run for some minutes. */
const grown = (
  options: { readonly merges?: boolean; readonly copies?: number; readonly blocksPerUpdate?: number } = {}
): ModelRollup => {
  const model = new ModelRollup({
    seed: "page",
    startedAt: Date.now() - 200_000,
    provers: 3,
    merges: false,
    copies: 1,
    blocksPerUpdate: 8,
    shownBlocks: 128,
    ...options
  })
  for (let i = 0; i < 100; i++) model.advance(2_000)
  return model
}

const withAlarm = (model: ModelRollup): ReadonlyArray<Change> => {
  const { node } = model.state
  const cure = "Send ether to the account."
  return model.apply([{
    event: "node",
    data: {
      ...node,
      roles: node.roles.map((role) =>
        role.name === "settler" ? { ...role, state: "waiting", restarts: 2, lastFailure: "L1 does not answer" } : role
      ),
      alarms: [{
        code: "AccountLow",
        severity: "warning",
        message: "the account has 0.002 ETH left",
        cure,
        since: Date.now()
      }]
    }
  }])
}

const register = `lignum register --config /home/operator/${"rollups/".repeat(8)}prover.json`

/** A warning and a blocking alarm, with words that are wider than a phone. */
const withoutLedger = (model: ModelRollup): ReadonlyArray<Change> => {
  const { node } = model.state
  const alarms = [
    {
      code: "NotRegistered",
      severity: "warning",
      message: `the prover ${node.account} is not registered`,
      cure: `Run \`${register}\`.`
    },
    {
      code: "LedgerUnavailable",
      severity: "blocking",
      message: `the ledger does not answer: <b>0x${"ab".repeat(64)}</b>`,
      cure: "Check `ledger.url`."
    }
  ] as const
  return model.apply([{
    event: "node",
    data: { ...node, alarms: alarms.map((alarm) => ({ ...alarm, since: Date.now() })) }
  }])
}

/** The page hides what overflows, so its width alone does not show it. */
const overflowing = (page: Page) =>
  page.evaluate(() =>
    [...document.querySelectorAll("#page :is(p, li, dd, dt, h2, code, .hex)")]
      .filter((each) =>
        each.getBoundingClientRect().right > innerWidth ||
        (each.clientWidth > 0 && each.scrollWidth > each.clientWidth + 1)
      )
      .map(({ textContent }) => textContent)
  )

/** Relative luminance as WCAG 2 defines it, of a colour such as `rgb(1, 2, 3)`. */
const luminance = (colour: string): number => {
  const [red, green, blue] = colour.match(/\d+/g)!.map((part) => Number(part) / 255).map((part) =>
    part <= 0.04045 ? part / 12.92 : ((part + 0.055) / 1.055) ** 2.4
  )
  return 0.2126 * red! + 0.7152 * green! + 0.0722 * blue!
}

/** The contrast of two colours as WCAG 2 defines it. Marks need at least 3. */
const contrast = (one: string, other: string): number => {
  const [darker, lighter] = [luminance(one), luminance(other)].sort((left, right) => left - right)
  return (lighter! + 0.05) / (darker! + 0.05)
}

describe("the page", () => {
  let browser: Browser
  beforeAll(async () => {
    browser = await startChromium()
  })
  afterAll(() => browser.close())

  /** Opens the page. What the browser complains about fails the test. */
  const open = async (
    model: ModelRollup,
    options: BrowserContextOptions = {}
  ): Promise<{ readonly page: Page; readonly server: ModelServer }> => {
    const server = await serveModel(() => model.state)
    const page = await browser.newPage({ viewport: desktop, ...options })
    const complaints = complaintsOf(page)
    onTestFinished(async () => {
      await page.close()
      await server.close()
      assert.deepStrictEqual(complaints, [])
    })
    await page.goto(server.url)
    await page.locator(".summary").waitFor()
    return { page, server }
  }

  it("says whether all is well, and shows each section of the state", async () => {
    const model = grown()
    const { page } = await open(model)
    assert.strictEqual(await page.getByRole("status").innerText(), "All is well")
    const { chain, earnings, price } = model.state
    assert.include(await page.locator(".summary").innerText(), `Block ${chain!.head.number} is the newest`)
    for (const amount of [earnings!.credited, earnings!.claimable, earnings!.claimed, price!.price])
      assert.isAbove(await page.locator(`data[value="${amount}"]`).count(), 0)
    assert.include(await panel(page, "Settling").innerText(), model.state.settling!.activity)
    assert.strictEqual(await panel(page, "Proving").getByRole("progressbar").count(), model.state.work!.running.length)
    assert.strictEqual(await panel(page, "Provers").getByRole("listitem").count(), 3)
    assert.strictEqual(await panel(page, "Roles").getByRole("listitem").count(), model.state.node.roles.length)
  })

  it("shows an alarm with its advice, and a role that restarts, as soon as they come", async () => {
    const model = grown()
    const { page, server } = await open(model)
    server.send(withAlarm(model))
    await page.getByText("Running, with one warning").waitFor()
    await page.getByText("Send ether to the account.").waitFor()
    assert.include(await panel(page, "Roles").innerText(), "Settler restarted 2 times: L1 does not answer")
    assert.match(await page.title(), /^\(!\)/)
  })

  it.each([desktop, phone])(
    "names a dead host and the cure on the first screen, at $width pixels",
    async (viewport) => {
      const model = grown()
      const host = (name, goneSince = null) => ({ name, version: "0.9.0", kinds: ["control"], roles: [], goneSince })
      const withHosts = (...hosts) => model.apply([{ event: "node", data: { ...model.state.node, hosts } }])
      withHosts(host("host-1"), host("host-2", Date.now()))
      const { page, server } = await open(model, { viewport })
      const card = page.locator(".alarms li")
      assert.strictEqual(await page.getByRole("status").innerText(), "Running, without a spare control host")
      assert.match(await card.innerText(), /^The host host-2 has been gone since \d[^]*Start this host again/)
      const { height, y } = await card.boundingBox()
      assert.isBelow(y + height, viewport.height)
      assert.deepStrictEqual([await overflowing(page), await violationsOn(page)], [[], []])

      server.send(withHosts(host("host-1"), host("host-2", Date.now()), host("host-3")))
      await page.getByText("All is well").waitFor()
      assert.match(await card.innerText(), /host-2[^]*unless you have retired it/)
      server.send(withHosts(host("host-1"), host("host-2")))
      await card.waitFor({ state: "detached" })
    }
  )

  it("leads with the profit alone, and says why it can exceed the earnings", async () => {
    const model = grown()
    model.apply([{ event: "earnings", data: { ...model.state.earnings!, earned: "1000", refunded: "500" } }])
    const { page } = await open(model)
    const headlines = await page.locator(".figure").allInnerTexts()
    expect(headlines.filter((text) => /after gas|earned/.test(text))).toEqual([expect.stringContaining("after gas")])
    assert.include(await panel(page, "Profit").innerText(), "Earned, and gas refunds")
    assert.match(await panel(page, "Earnings").innerText(), /Earned in all\s.*, without gas refunds/)
  })

  it("explains the roots below the blocks", async () => {
    const { page } = await open(grown())
    assert.include(await page.locator(".legend").innerText(), "roots: an update")
  })

  it("puts what blocks the node before a warning, in another colour, and shows commands as code", async () => {
    const model = grown()
    withoutLedger(model)
    const { page } = await open(model)
    assert.strictEqual(await page.getByRole("status").innerText(), "Blocked by one problem")
    const alarms = page.locator(".alarms li")
    const [first, second] = await alarms.allInnerTexts()
    assert.match(first!, /^Blocks the node since .*LedgerUnavailable[^]*<b>0x/)
    assert.match(second!, /^Warning since .*NotRegistered/)
    const colours = await alarms.evaluateAll((all) => all.map((each) => getComputedStyle(each).backgroundColor))
    assert.notStrictEqual(colours[0], colours[1])
    assert.deepStrictEqual(await alarms.locator("code").allInnerTexts(), ["ledger.url", register])
    assert.notInclude(await page.locator("main").innerText(), "`")
  })

  it("does not say that the rollup has no block while it cannot read the ledger", async () => {
    const model = new ModelRollup({
      seed: "page",
      startedAt: Date.now(),
      provers: 1,
      merges: false,
      copies: 1,
      blocksPerUpdate: 8,
      shownBlocks: 128
    })
    const { page, server } = await open(model)
    const summary = () => page.locator(".summary").innerText()
    assert.strictEqual(await summary(), "The node has seen no new block yet. Nothing is settled on L1 yet.")
    const tip = { ...model.state.chain!.tip, number: 40 }
    server.send([
      ...withoutLedger(model),
      ...model.apply([{ event: "chain", data: { ...model.state.chain!, tip, provenTo: tip } }])
    ])
    await page.getByText("The node cannot read the ledger. L1 has settled up to block 40.").waitFor()
    assert.include(await panel(page, "Proving").innerText(), "as far as the node knows without the ledger")
    // The forest appears with the first block.
    server.send(model.advance(8_000))
    await page.getByRole("slider", { name: "Proof forest" }).waitFor()
    assert.include(await summary(), "the last block that it saw is 2")
  })

  it("says what a countdown leads to, and links to an explorer or shows the whole address", async () => {
    const model = grown()
    model.apply([{
      event: "settling",
      data: { ...model.state.settling!, phase: "race", phaseEndsAt: Date.now() + 7_200_000 }
    }])
    const { page, server } = await open(model, { viewport: phone })
    assert.match(
      await panel(page, "Settling").getByRole("timer").first().innerText(),
      /^Without one, turns begin in\s*\d:\d\d:\d\d$/
    )
    const { forest, node } = model.state
    const { transaction } = forest.updates.at(-1)!
    await page.getByTitle(transaction).click()
    await page.getByText(transaction).waitFor()
    assert.deepStrictEqual(await overflowing(page), [])
    server.send(model.apply([{ event: "node", data: { ...node, chainId: 1 } }]))
    assert.strictEqual(
      await page.locator("header a").getAttribute("href"),
      `https://etherscan.io/address/${node.account}`
    )
  })

  it("does not pass off a difference in L1's balances as a skipped audit", async () => {
    const model = grown()
    const audit = { l1Block: 20, agrees: false, reason: "the vault holds 1 wei and owes 2 wei" }
    model.apply([{ event: "earnings", data: { ...model.state.earnings!, audit } }])
    const { page } = await open(model)
    assert.include(await panel(page, "Earnings").innerText(), `failed: ${audit.reason}`)
  })

  it("does not show what L1 has not told as idle, or as a failed audit", async () => {
    const model = grown()
    const audit = { l1Block: 20, agrees: false, reason: "too many\u202erequests", isUnknown: true }
    model.apply([
      { event: "earnings", data: { ...model.state.earnings!, audit } },
      { event: "settling", data: { ...model.state.settling!, phase: "idle", isPhaseUnknown: true } }
    ])
    const { page } = await open(model)
    assert.strictEqual(await panel(page, "Settling").locator(".figure").innerText(), "Not known")
    assert.include(await panel(page, "Earnings").innerText(), "not possible now: too many requests")
  })

  it("shows the profit to the wei, with losses, and no zero for the days before it counted", async () => {
    const model = grown()
    const { page } = await open(model)
    const { credited, gas } = model.state.earnings!.profit!
    const profit = Object.values(gas).reduce((rest, paid) => rest - BigInt(paid), BigInt(credited))
    const days = panel(page, "Profit by day")
    for (const each of [panel(page, "Profit"), days]) {
      assert.strictEqual(await each.locator("data").first().getAttribute("value"), `${profit}`)
    }
    assert.isAbove(await days.locator(".loss").count(), 0)
    await days.locator("g").first().hover()
    await days.getByText(/\d.*: not counted$/).waitFor()
  })

  it("writes all parts of the profit in one unit", async () => {
    const model = grown()
    const { earnings } = model.state
    const profit = { ...earnings!.profit!, gas: { ...earnings!.profit!.gas, claims: "241880000000" } }
    model.apply([{ event: "earnings", data: { ...earnings!, profit } }])
    const text = await panel((await open(model)).page, "Profit").innerText()
    assert.include(text, "-0.00000024188 ETH")
    assert.notInclude(text, "gwei")
  })

  it("breaks no word at any width, and its axes run from the past to now", async () => {
    const model = grown({ merges: true })
    withAlarm(model)
    withoutLedger(model)
    const { page } = await open(model)
    expect.soft(await brokenWordsAtAnyWidth(page)).toEqual([])
    expect.soft(await panel(page, "Profit by hour").innerText()).toMatch(/\w{3} \d\d:00 UTC: [^]*24 h ago\s+now$/)
    expect.soft(await panel(page, "Profit by day").innerText()).toMatch(/UTC: [^]*30 days ago[^]*now$/)
  })

  it("numbers blocks that have a checkpoint, and breaks no name of a job, on a phone", async () => {
    const model = grown()
    const { chain, forest, work } = model.state
    const checkpoints = forest.blocks.map(({ number }) => ({ number, registeredAt: 0 }))
    const running = [{ kind: "submission", block: 1_234_567, host: "a", stage: "proving", fraction: 0.5, since: 0 }]
    model.apply([{ event: "chain", data: { ...chain!, checkpoints } }, { event: "work", data: { ...work!, running } }])
    const { page } = await open(model)
    const painted = await page.evaluateHandle(() => {
      const texts: Array<string> = []
      CanvasRenderingContext2D.prototype.fillText = (text) => void texts.push(text)
      return texts
    })
    await page.setViewportSize(phone)
    await expect.poll(() => painted.jsonValue(), { timeout: 20_000 }).toContainEqual(expect.stringMatching(/^\d+$/))
    assert.isBelow((await page.getByText("Submission 1234567").boundingBox())!.height, 30)
  })

  it("tells the story of a block to the keyboard and to the pointer", async () => {
    const model = grown({ merges: true, blocksPerUpdate: 24 })
    const { page } = await open(model)
    const forest = page.getByRole("slider", { name: "Proof forest" })
    const story = page.locator(".story")
    await forest.focus()
    await page.keyboard.press("Home")
    assert.match((await forest.getAttribute("aria-valuetext"))!, /^block 1: settled on L1, by /)
    assert.match(
      await story.innerText(),
      /^Block 1: settled on L1[^]*Proven by[^]*merged into proofs of 2, 4, 8 blocks[^]*L1 paid/
    )
    for (const _ of [1, 2, 3]) await page.keyboard.press("ArrowUp")
    assert.match(await story.innerText(), /^Proof of blocks 1 to 4: settled on L1/)
    await page.keyboard.press("End")
    assert.match(await story.innerText(), new RegExp(`^Block ${model.state.chain!.head.number}: waits for a proof`))
    await page.keyboard.press("Escape")
    assert.match(await story.innerText(), /^Newest update: /)

    const { height, width, x, y } = (await forest.boundingBox())!
    await page.mouse.move(x + width / 2, y + height - 100)
    await expect.poll(() => story.innerText()).toMatch(/^Block \d+: /)
  })

  it("opens a block's story at a tap, and keeps it", async () => {
    const { page } = await open(grown(), { viewport: phone, hasTouch: true })
    const { height, width } = (await page.getByRole("slider", { name: "Proof forest" }).boundingBox())!
    await page.getByRole("slider", { name: "Proof forest" }).tap({ position: { x: width / 2, y: height - 100 } })
    await page.waitForTimeout(300)
    assert.match(await page.locator(".story").innerText(), /^Block \d+: /)
  })

  it("lets the keyboard read the profit's bars, and open an address without losing its place", async () => {
    const model = grown()
    const { forest } = model.state
    model.apply([{
      event: "state",
      data: { ...model.state, forest: { ...forest, blocks: [{ ...forest.blocks[0], number: 0 }, ...forest.blocks] } }
    }])
    const { page } = await open(model)
    await page.getByRole("slider", { name: "Profit by day" }).press("Home")
    await panel(page, "Profit by day").getByText(/\d.*: not counted$/).waitFor()
    const address = page.locator("header button")
    await address.press("Enter")
    assert.strictEqual(await page.locator(":focus + .whole").innerText(), model.state.node.account)
    await page.getByRole("slider", { name: "Proof forest" }).press("Home")
    assert.match(await page.locator(".story").innerText(), /^Block 1: /)
  })

  it("says since when the node is gone, and goes on by itself when it is back", async () => {
    const model = grown()
    const server = await serveModel(() => model.state)
    const page = await browser.newPage()
    onTestFinished(() => page.close())
    await page.goto(server.url)
    await page.getByText("All is well").waitFor()
    await server.close()
    await page.getByText(/^The node has not answered since \d\d:\d\d:\d\d$/).waitFor()
    const again = await serveModel(() => model.state, Number(new URL(server.url).port))
    onTestFinished(() => again.close())
    await page.getByText("All is well").waitFor()
  })

  it("neither paints nor asks for anything while nothing changes", async () => {
    const model = grown()
    // Nothing counts down.
    model.apply([{ event: "settling", data: { ...model.state.settling!, phaseEndsAt: null, redundancy: null } }])
    const { page } = await open(model)
    await page.evaluate(() => {
      const paint = window.requestAnimationFrame.bind(window)
      Object.assign(window, { frames_: 0 })
      window.requestAnimationFrame = (callback) => {
        ;(window as unknown as { frames_: number }).frames_++
        return paint(callback)
      }
    })
    const frames = () => page.evaluate(() => (window as unknown as { readonly frames_: number }).frames_)
    let before = -1
    // The forest comes to rest.
    await expect.poll(async () => {
      const now = await frames()
      const isStill = now === before
      before = now
      return isStill
    }, { interval: 500, timeout: 20_000 }).toBe(true)
    const requests: Array<string> = []
    page.on("request", (request) => requests.push(request.url()))
    await page.waitForTimeout(1_000)
    assert.strictEqual(await frames(), before)
    assert.deepStrictEqual(requests, [])
  })

  it.for(
    [
      { name: "on a light desktop", options: {} },
      { name: "on a dark desktop", options: { colorScheme: "dark" } },
      { name: "on a phone", options: { viewport: phone, colorScheme: "dark" } }
    ] as const
  )("is accessible by axe-core's rules, fits, and has colours that stand out, $name", async ({ options }) => {
    const model = grown({ merges: true, copies: 2 })
    withAlarm(model)
    withoutLedger(model)
    const { page } = await open(model, options)
    assert.deepStrictEqual(await overflowing(page), [])
    assert.deepStrictEqual(await violationsOn(page), [])
    assert.isFalse(
      await page.evaluate(() => document.documentElement.scrollWidth > document.documentElement.clientWidth)
    )
    const [paper, ...provers] = await page.evaluate(() =>
      ["paper", ...Array.from({ length: 7 }, (_, i) => `prover-${i}`)].map((name) => {
        document.body.style.color = `var(--${name})`
        return getComputedStyle(document.body).color
      })
    )
    for (const prover of provers) assert.isAtLeast(contrast(prover, paper!), 3, prover)
  })
})
