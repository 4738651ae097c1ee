// @module-tag realtime
// @module-tag browser
/** A real node process freezes, or its connection drops all traffic. No socket closes in either case. */
import { once } from "node:events"
import { readFileSync } from "node:fs"
import { connect, createServer } from "node:net"
import { join } from "node:path"
import { afterAll, beforeAll, expect, it } from "vitest"
import { apiFile } from "../../../../src/prover/node/NodeFiles.ts"
import { lignumHere } from "../../../cli/lignum.ts"
import { inFolder, running } from "../../../cli/nodeProcess.ts"
import { hasScript, openTerminal } from "../../../cli/terminal.ts"
import { startChromium } from "../../../support/Chromium.ts"
import { panel } from "./panel.ts"

let browser
beforeAll(async () => void (browser = await startChromium()), 60_000)
afterAll(() => browser?.close())

const frozen = async ({ child }, url) => ({ url, cut: () => child.kill("SIGSTOP"), mend: () => child.kill("SIGCONT") })

/** Like a tunnel that has broken: its old connections stay silent for ever. */
const tunnelled = async (_, url, onTestFinished) => {
  const sockets = []
  let isCut = false
  const tunnel = createServer((near) => {
    sockets.push(near.on("error", () => {}))
    if (isCut) return
    const far = connect(new URL(url).port, "127.0.0.1").on("error", () => {})
    sockets.push(far)
    near.pipe(far).pipe(near)
  })
  await once(tunnel.listen(0, "127.0.0.1"), "listening")
  onTestFinished(() => {
    tunnel.close()
    for (const socket of sockets) socket.destroy()
  })
  const cut = () => {
    isCut = true
    for (const socket of sockets) socket.unpipe()
  }
  return { url: `http://127.0.0.1:${tunnel.address().port}`, cut, mend: () => isCut = false }
}

it.for([["a frozen node", frozen], ["a silent connection", tunnelled]])(
  "within 30 seconds of %s, the page and `status` say that they do not know, and later they go on",
  { timeout: 240_000 },
  ([, open], { onTestFinished }) =>
    inFolder(async (folder, config) => {
      const node = await running(config)
      onTestFinished(() => void node.child.kill("SIGKILL"))
      const { cut, mend, url } = await open(
        node,
        readFileSync(join(folder, "data", apiFile), "utf8").trim(),
        onTestFinished
      )
      const page = await browser.newPage()
      await page.goto(url)
      const roles = panel(page, "Roles")
      await roles.getByText("● settler").waitFor({ timeout: 60_000 })
      const live = hasScript ? openTerminal(`status --url ${url}`) : undefined
      if (live) await expect.poll(live.shown, { timeout: 60_000 }).toContain("Ctrl-C stops watching")

      cut()
      const began = performance.now()
      const check = await lignumHere(["status", "--check", "--url", url])
      await page.getByText(/^The node has not answered since/).waitFor()
      if (live)
        await expect.poll(live.shown, { timeout: 30_000 }).toContain("Its state is unknown. The figures below are from")
      expect(performance.now() - began).toBeLessThan(30_000)
      expect(check).toMatchObject({
        code: 2,
        stderr: expect.stringContaining("is unknown, because it has not answered")
      })
      expect(await page.locator(".summary").innerText()).toContain("state is unknown")
      expect(await page.locator(".panel:not(:has(.old))").count()).toBe(0)
      expect(await roles.innerText()).toMatch(/\? settler\s*unknown/)

      mend()
      await roles.getByText("● settler").waitFor({ timeout: 60_000 })
      expect(await page.locator(".old").count()).toBe(0)
      const isBack = () => !live.shown().split("Ctrl-C stops watching").at(-2).includes("state is unknown")
      if (live) await expect.poll(isBack, { timeout: 60_000 }).toBe(true)
      await page.close()
    })
)
