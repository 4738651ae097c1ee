// @module-tag realtime
// @module-tag browser
/** The pages of the node, the validator and `watch` in a real browser, while parts of a real rollup fail. Proofs are mocks. */
import { expect, it } from "@effect/vitest"
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect, Logger } from "effect"
import { globSync } from "node:fs"
import { isAddressEqual, keccak256, parseEther, parseTransaction } from "viem"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { mineEvery } from "../../../src/devnet/Chain.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { apiFile } from "../../../src/prover/node/NodeFiles.ts"
import { startHostileProvider } from "../../e2e/attacks/hostileProvider.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { panel } from "../../prover/api/page/panel.ts"
import { startChromium } from "../../support/Chromium.ts"
import { isRunning } from "../../support/processes.ts"
import { until } from "../../support/until.ts"
import { answersFor, anvilAt, askedIn, governor, hoodi, machineIn, runsLine, startL2 } from "./team.ts"

const l1BlockTime = 1_000

const startRollup = Effect.gen(function*() {
  const { url } = yield* Anvil.start({ port: 0, chainId: hoodi })
  const chain = anvilAt(url)
  yield* Effect.promise(() => Promise.all([chain.setAutomine(false), chain.setNonce({ address: governor, nonce: 1 })]))
  yield* Effect.forkScoped(mineEvery(url, l1BlockTime))
  const l1 = yield* startHostileProvider(url)
  const l2 = yield* startHostileProvider(yield* startL2)
  const team = machineIn(yield* temporaryFolder)
  yield* Effect.addFinalizer(() => until("the programs have ended", () => !team.pids().some(isRunning)))
  const [port, peerPort, watchPort] = yield* freePorts(3)
  const urls = { validator: `http://127.0.0.1:${port}`, watch: `http://127.0.0.1:${watchPort}` }
  const own = ["--url", urls.validator, "--first-peer", `127.0.0.1:${peerPort}`]
  const { account } = askedIn((yield* team.run("configure", ...own, ...answersFor(l1.url, l2.url))).text)
  yield* Effect.promise(() => chain.setBalance({ address: account, value: parseEther("1000") }))
  yield* (yield* team.start("up", "--source", l2.url, "--yes")).says(runsLine)
  const watch = yield* team.start("watch", "--join", "join.json", "--l1", l1.url, "--port", `${watchPort}`)
  yield* until(`watch serves its page: ${watch.text()}`, () => fetch(urls.watch))
  const [nodeFile] = globSync(`**/${apiFile}`, { cwd: team.folder })
  return { chain, l1, l2, team, urls: { ...urls, node: team.read(nodeFile).trim() } }
})

const play = Effect.gen(function*() {
  const { chain, l1, l2, team, urls } = yield* startRollup
  const browser = yield* Effect.acquireRelease(Effect.promise(startChromium), (it) => Effect.promise(() => it.close()))
  const open = (url: string) =>
    Effect.promise(async () => {
      const page = await browser.newPage()
      await page.goto(url)
      return page
    })
  const pages = { node: yield* open(urls.node), validator: yield* open(urls.validator), watch: yield* open(urls.watch) }
  const json = async (url: string) => (await fetch(url)).json()
  const textOf = (name: string) => pages[name].locator("main").innerText()
  const status = Effect.map(team.run("status", "--url", urls.node), ({ text }) => text)

  /** Waits until each page shows its text. The time counts from when the situation can be known. */
  const shows = (situation: string, expected: Record<string, RegExp>, within = 30_000) =>
    Effect.forEach(Object.entries(expected), ([name, pattern]) => {
      const waiting = { holds: (text) => pattern.test(text), within, every: 500 }
      return until(`the page of ${name} shows ${situation}`, () => textOf(name), waiting)
    }, { concurrency: "unbounded" })
  const well = /All is well/
  const recovery = shows("that all is well", { node: well, validator: well, watch: well }, 240_000)
  const whileStopped = (pid: number, check: Effect.Effect<unknown>) =>
    Effect.acquireUseRelease(
      Effect.sync(() => process.kill(pid, "SIGSTOP")),
      () => check,
      () => Effect.sync(() => process.kill(pid, "SIGCONT"))
    )
  const [validatorPid] = team.pids()

  yield* until("an update has come", () => json(`${urls.watch}/status`), {
    holds: ({ rollup }) => rollup?.settling.usualDelay > 0,
    every: 1_000
  })
  yield* recovery
  for (const name of Object.keys(pages)) expect(yield* Effect.promise(() => textOf(name))).toMatch(/^as of \d+ s ago$/m)
  expect(yield* Effect.promise(() => panel(pages.node, "Earnings").innerText())).toMatch(/Locked bond\s+[\d.]+ ETH/)
  expect(yield* status).toMatch(/^as of +L1 block \d+, \d+ s ago[^]*the registration[^]*locked as a bond/m)

  const { node: { account } } = yield* Effect.promise(() => json(`${urls.node}/api/v1/state`))
  yield* Effect.promise(() => chain.setBalance({ address: account, value: parseEther("77.5") }))
  yield* shows("a new balance", { node: /Gas balance\s+77\./ })
  expect(yield* Effect.promise(async () => (await fetch(`${urls.node}/metrics`)).text()))
    .toMatch(/^lignum_balance_wei 77/m)

  const l2Methods = ["eth_blockNumber", "eth_chainId", "eth_getBlockByNumber"]
  for (const method of l2Methods) l2.lie(method, () => Promise.reject(new Error("the node has stopped")))
  const dead = /The validators cannot read the L2/
  yield* shows("a dead L2", { node: dead, validator: /SourceDown[^]*#an-l2-node-is-down/, watch: dead })
  expect(yield* Effect.promise(() => textOf("watch"))).toMatch(/Urgent.*L2Unreadable[^]*Start the L2 nodes again/)
  for (const method of l2Methods) l2.lie(method, undefined)
  yield* recovery

  const silent = { node: /No recent answer from the validators/, watch: /No validator reports on the L2/ }
  yield* whileStopped(validatorPid, shows("a frozen validator", silent))
  yield* recovery

  const stuck = yield* Effect.promise(() =>
    chain.request({ method: "eth_getBlockByNumber", params: ["latest", false] })
  )
  l1.lie("eth_getBlockByNumber", ([block], ask) => block === "latest" ? stuck : ask())
  const frozen = /L1 shows no new block[^]*Old: from/
  yield* shows("a stuck provider", { node: frozen, validator: frozen, watch: frozen }, 5 * l1BlockTime + 30_000)
  expect(yield* status).toMatch(/^▲ L1 shows no new block/)
  l1.lie("eth_getBlockByNumber", undefined)
  yield* recovery

  const locateOldest = async () => {
    const { rollup } = await json(`${urls.watch}/status`)
    return json(`${urls.validator}/locate?block=${rollup.settling.settledHeight + 1}`)
  }
  const { stateUpdate } = team.json("join.json")
  l1.lie(
    "eth_sendRawTransaction",
    ([raw], ask) => isAddressEqual(parseTransaction(raw).to, stateUpdate) ? keccak256(raw) : ask()
  )
  yield* until("locate calls a block overdue", locateOldest, { holds: ({ lateFor }) => lateFor > 0, every: 1_000 })
  const late = /^(?![^]*All is well)[^]*(Batch \d+ is .* overdue|it would have settled)/
  yield* shows("an overdue batch", { node: late, validator: late, watch: late })
})

it.live(
  "each page shows a new balance, a dead L2, a frozen validator, a stuck provider and an overdue batch within 30 seconds",
  () => play.pipe(Effect.scoped, Effect.provide([NodeServices.layer, Logger.layer([])])),
  1_200_000
)
