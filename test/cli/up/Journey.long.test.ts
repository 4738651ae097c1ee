// @module-tag realtime
// @module-tag internet
/**
 * A team's two commands and a stranger's one, with the installed tarball. Each has a network namespace with a public
 * address, and the stranger gets nothing but the link. L1 is geth with Hoodi's chain id. Proofs are mocks.
 */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import { isAddressEqual, parseEther } from "viem"
import { stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { startGeth } from "../../e2e/geth/Geth.ts"
import { installGlobally, userVariables } from "../../e2e/install/user.ts"
import { hasGo } from "../../support/go.ts"
import { openInternet } from "../../support/internet/Internet.ts"
import { isRunning } from "../../support/processes.ts"
import { until } from "../../support/until.ts"
import { answersFor, askedIn, governor, hoodi, machineIn, paidOnce, paymentsOf, runsLine, startL2 } from "./team.ts"

const portOf = (url: string): number => Number(new URL(url).port)

const journey = Effect.gen(function*() {
  const folder = yield* temporaryFolder
  const programs = yield* Effect.promise(() => installGlobally(folder))
  const geth = yield* startGeth("Amsterdam", hoodi)
  const l2 = yield* startL2
  const internet = yield* openInternet
  const machineAt = Effect.fnUntraced(function*(name: string, ...urls: ReadonlyArray<string>) {
    const host = yield* internet.addHost()
    for (const url of urls) yield* host.serve(portOf(url))
    const home = join(folder, name)
    return { ...machineIn(home, [...host.prefix, "lignum"], userVariables(home, { programs })), host }
  })
  const team = yield* machineAt("team", geth.url, l2)
  const stranger = yield* machineAt("stranger", geth.url)
  yield* Effect.addFinalizer(() => until("the programs have ended", () => !team.pids().some(isRunning)))

  const url = `http://${team.host.address}:4600`
  const { account, value } = askedIn((yield* team.run("configure", "--url", url, ...answersFor(geth.url, l2))).text)
  const up = ["up", "--source", l2]
  const first = yield* team.start(...up, "--yes", "--accept-unused", governor)
  yield* first.says(/Waiting for it/)
  yield* geth.fund(account, value)
  const [, link] = yield* first.says(runsLine)
  expect(link).toContain(url)

  const joinWords = ["join", link, "--l1", geth.url, "--development-keys"]
  expect(yield* stranger.run(...joinWords)).toMatchObject({ code: 2, text: expect.stringContaining("add --yes") })
  const joined = yield* stranger.start(...joinWords, "--yes")
  const [, amount, prover] = yield* joined.says(/send ([\d.]+) ETH to (0x\w{40})/)
  yield* geth.fund(prover, parseEther(amount))
  yield* joined.says(/PeersFound/)

  const rollup = team.json("join.json")
  const settlesAfter = (fromBlock: bigint) => {
    const filter = { address: rollup.stateUpdate, abi: stateUpdateAbi, eventName: "StateUpdated", fromBlock }
    return until("the stranger has settled", () => geth.client.getContractEvents(filter), {
      holds: (updates) => updates.some(({ args }) => isAddressEqual(args.submitter, prover)),
      every: "2 seconds",
      within: "10 minutes"
    })
  }
  yield* settlesAfter(0n)

  const before = team.pids()
  yield* first.stop("SIGKILL")
  yield* until("the team's programs have ended", () => !before.some(isRunning))
  yield* joined.stop("SIGKILL")
  const rejoined = yield* stranger.start(...joinWords)
  yield* rejoined.says(/NodeRunning/)
  const second = yield* team.start(...up)
  expect((yield* second.says(runsLine))[1]).toBe(link)
  yield* team.programsRun
  yield* rejoined.says(/PeersFound/)

  expect([yield* rejoined.stop("SIGTERM"), yield* second.stop("SIGTERM")]).toEqual([0, 0])
  expect(yield* Effect.promise(() => paymentsOf(geth.client, account, rollup))).toEqual({ ...paidOnce, bonds: 2 })
})

it.live("a stranger settles for a team's new rollup, and both go on after kill -9", ({ skip }) => {
  skip(!hasGo, "geth is built with Go")
  return journey
})
