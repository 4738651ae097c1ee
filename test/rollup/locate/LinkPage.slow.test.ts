// @module-tag realtime
// @module-tag browser
/** The link's page of a real `up`, in a real browser. L1 and the L2 are anvils, and the proofs are mocks. */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { execFileSync } from "node:child_process"
import { createWalletClient, http, publicActions } from "viem"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"
import { configuredTeam, machineIn, runsLine } from "../../cli/up/team.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { brokenWordsAtAnyWidth, complaintsOf, violationsOn } from "../../prover/api/page/Complaints.ts"
import { startChromium } from "../../support/Chromium.ts"
import { until } from "../../support/until.ts"

it.live("a stranger reads the terms, locates a transaction, and joins by the copied command", () =>
  Effect.gen(function*() {
    const { fund, l1, l2, team, up } = yield* configuredTeam()
    yield* fund()
    const [, link] = yield* (yield* team.start(...up, "--yes")).says(runsLine)
    const server = new URL(link).origin
    const browser = yield* Effect.acquireRelease(
      Effect.promise(startChromium),
      (open) => Effect.promise(() => open.close())
    )
    const hash = yield* Effect.promise(async () => {
      const wallet = createWalletClient({ transport: http(l2), pollingInterval: 100 }).extend(publicActions)
      const [account] = await wallet.getAddresses()
      const hash = await wallet.sendTransaction({ account, to: account, chain: null })
      return (await wallet.waitForTransactionReceipt({ hash })).transactionHash
    })
    yield* until("the validator locates", async () => (await fetch(`${server}/locate?block=${hash}`)).ok)

    const app = HttpRouter.add("GET", "/", HttpServerResponse.html("<title>An app</title>"))
    const otherOrigin = yield* listenHttp(app, { host: "127.0.0.1", port: 0 }, { connections: 16 })
    const copied = yield* Effect.promise(async () => {
      const page = await browser.newPage({ permissions: ["clipboard-read"] })
      await page.goto(otherOrigin)
      const fetchJson = (path) => page.evaluate(async (url) => (await fetch(url)).json(), server + path)
      expect(await fetchJson(`/locate?block=${hash}`)).toMatchObject({ isFinal: false, alarms: [] })
      expect(await fetchJson("/locate?block=soon")).toHaveProperty("reason")
      expect(await fetchJson("/open-header?blockTag=latest")).toHaveProperty("header.number", 0)

      const complaints = complaintsOf(page)
      await page.goto(link)
      await page.getByRole("heading", { name: "EVM chain 777, settled on Hoodi" }).waitFor()
      expect(await page.locator(".welcome").innerText()).toMatch(/pays .*locks a bond of [\d.]+ ETH/s)
      await page.getByLabel("Its hash").fill(` ${hash} `)
      await page.keyboard.press("Enter")
      await page.locator("output").getByText(/^Block \d+ is in/).waitFor()
      await page.getByRole("button", { name: "Copy" }).click()
      const command = await page.evaluate(() => navigator.clipboard.readText())
      expect([complaints, await violationsOn(page), await brokenWordsAtAnyWidth(page)]).toEqual([[], [], []])

      await page.goto(`${link.slice(0, -1)}${link.endsWith("0") ? 1 : 0}`)
      await page.getByRole("alert").getByText("The fingerprint in this address is wrong").waitFor()
      expect(await page.getByRole("button", { name: "Copy" }).count()).toBe(0)
      await page.goto(server)
      await page.getByText("has no fingerprint").waitFor()
      return command
    })

    const [program, ...words] = execFileSync("sh", ["-c", `printf '%s\\n' ${copied}`], { encoding: "utf8" }).trim()
      .split("\n")
    expect([program, ...words]).toEqual(["lignum", "join", link])
    const env = { ...process.env, LIGNUM_L1_URL: l1.transport.url }
    const stranger = machineIn(yield* temporaryFolder, undefined, env)
    const { text } = yield* stranger.run(...words)
    expect(text).toMatch(/add --development-keys/)
    yield* (yield* stranger.start(...words, "--development-keys")).says(/has lignum's contracts at[^]*bond/)
  }).pipe(Effect.scoped))
