// @module-tag realtime
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { existsSync, readdirSync, writeFileSync } from "node:fs"
import { parseEther } from "viem"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { bundledMain } from "../../support/command.ts"
import { childrenOf, commandOf, isRunning } from "../../support/processes.ts"
import { until } from "../../support/until.ts"
import { hasScript } from "../terminal.ts"
import { answersFor, configuredTeam, machineIn, paidOnce, paymentsOf, runsLine, startL2 } from "./team.ts"

const withPasswordFile = (folder: string): ReadonlyArray<string> => {
  writeFileSync(`${folder}/password`, "correct horse\n", { mode: 0o600 })
  return ["--l1-password-file", "password"]
}

it.live("it waits for consent, for ether and for its bound, deploys once, and keeps its programs running", () =>
  Effect.gen(function*() {
    const { account, fund, l1, team, up } = yield* configuredTeam(withPasswordFile)
    expect(yield* team.run(...up)).toEqual({
      code: 2,
      text: expect.stringMatching(
        /anyone can forge[^]*never change[^]*starts at +the newest final block[^]*cost to deploy[^]*limit to deploy[^]*add --yes/
      )
    })
    expect((yield* team.run(...up, "--port", "0")).text).toMatch(/--port.*validator's URL/)
    const astray = yield* team.start(...up, "--yes", "--host", "127.0.0.2")
    yield* astray.says(/listens at 127\.0\.0\.2:\d+, but this machine does not reach it/)
    expect(yield* astray.stop("SIGTERM")).toBe(0)

    const waiting = yield* team.start(...up, "--yes", "--max-deploy-cost", "0.05 ETH")
    const [, amount] = yield* waiting.says(new RegExp(`Send ([\\d.]+) ETH to ${account}.*Waiting`))
    waiting.child.kill("SIGHUP")
    yield* fund(parseEther(amount))
    yield* waiting.says(/Waiting for cheaper gas/)
    yield* waiting.stop("SIGKILL")
    const bounded = yield* team.start(...up, "--yes")
    const [, sufficient] = yield* bounded.says(/start again with --max-deploy-cost "(.*)"/)
    yield* bounded.stop("SIGTERM")
    expect(yield* Effect.promise(() => l1.getTransactionCount({ address: account, blockTag: "pending" }))).toBe(0)

    const first = yield* team.start(...up, "--max-deploy-cost", sufficient)
    const [, link] = yield* first.says(runsLine)
    expect((yield* Effect.promise(() => fetch(link))).status).toBe(200)
    const service = machineIn(team.folder, undefined, { ...process.env, TMPDIR: yield* temporaryFolder })
    expect(yield* service.run(...up)).toMatchObject({ code: 2, text: expect.stringContaining("already runs") })
    yield* team.programsRun
    expect(team.json("prover.key")).toHaveProperty("crypto")
    expect(team.pids().map(commandOf).join()).not.toContain("correct horse")

    const [validator, ...others] = team.pids()
    process.kill(validator, "SIGKILL")
    yield* until("a new validator serves", async () => team.pids()[0] !== validator && (await fetch(link)).ok)
    expect(team.pids().slice(1)).toEqual(others)

    const before = team.pids()
    yield* first.stop("SIGKILL")
    yield* until("the programs have ended with it", () => !before.some(isRunning))
    expect((yield* team.run("leave")).code).toBe(0)
    const second = yield* team.start(...up)
    yield* second.says(/prover has left/)
    expect((yield* second.says(runsLine))[1]).toBe(link)
    expect(yield* second.stop("SIGTERM")).toBe(0)
    expect(yield* Effect.promise(() => paymentsOf(l1, account, team.json("join.json")))).toEqual(paidOnce)
  }))

it.live("after `deploy` and `init`, it asks before it pays, and keeps their files", () =>
  Effect.gen(function*() {
    const { account, fund, l1, l2, team, up } = yield* configuredTeam()
    yield* fund()
    const deployed = yield* team.run("deploy", "--source", l2)
    const own = ["--l1-key-file", "own.key", "--keys", "mock", "--development-keys"]
    yield* team.run("init", "--join", "join.json", "--l1", l1.transport.url, ...own)
    writeFileSync(team.at("prover.json"), JSON.stringify({ ...team.json("prover.json"), api: { port: 0 } }))
    const files = () => ["rollup.json", "join.json", "prover.json", "validator.key"].map(team.read)
    const before = files()

    expect(yield* team.run(...up)).toMatchObject({ code: 2, text: expect.stringMatching(/your prover[^]*add --yes/) })
    const running = yield* team.start(...up, "--yes")
    expect(deployed.text).toContain((yield* running.says(runsLine))[1])
    yield* team.programsRun
    expect(files()).toEqual(before)
    expect(existsSync(team.at("prover.key"))).toBe(false)
    expect(yield* Effect.promise(() => paymentsOf(l1, account, team.json("join.json")))).toEqual(paidOnce)
  }))

it.live("an unfinished deployment of 0.11.0 has no bound, and `--yes` gives it none", () =>
  Effect.gen(function*() {
    const { account, fund, l1, team, up } = yield* configuredTeam()
    yield* fund()
    const sent = () => l1.getTransactionCount({ address: account, blockTag: "pending" })
    const first = yield* team.start(...up, "--yes")
    yield* until("a contract is sent", sent)
    yield* first.stop("SIGKILL")
    writeFileSync(team.at("up.json"), JSON.stringify({ prover: "0.38 ETH" }))
    const before = yield* Effect.promise(sent)
    const { code, text } = yield* team.run(...up, "--yes")
    expect([code, yield* Effect.promise(sent)]).toEqual([2, before])
    const named = yield* team.start(...up, "--max-deploy-cost", /add --max-deploy-cost "(.*)"/.exec(text)[1])
    yield* until("the deployment goes on", async () => await sent() > before + 1)
    expect(yield* named.stop("SIGTERM")).toBe(0)
  }))

it.live.skipIf(!hasScript)(
  "a typed yes raises the bound, and a closed terminal ends only a question",
  () =>
    Effect.gen(function*() {
      const { account, fund, l1, team, up } = yield* configuredTeam()
      yield* fund()
      const inTerminal = Effect.fnUntraced(function*(question: RegExp) {
        const command = `stty cols 200; exec "${process.execPath}" "${bundledMain()}" ${up.join(" ")}`
        const terminal = yield* machineIn(team.folder, ["script"]).start("-qec", command, "/dev/null")
        yield* terminal.says(question)
        const [{ pid }] = childrenOf(terminal.child.pid)
        yield* Effect.addFinalizer(() =>
          until("`up` has ended", () => !isRunning(pid) || !process.kill(pid, "SIGKILL"))
        )
        return { ...terminal, pid }
      })
      const abandoned = yield* inTerminal(/Deploy and pay this\? Type yes/)
      yield* abandoned.stop("SIGKILL")
      yield* until("`up` has ended with its terminal", () => !isRunning(abandoned.pid), { within: "1 minute" })

      const bounded = yield* team.start(...up, "--yes", "--max-deploy-cost", "0.05 ETH")
      yield* bounded.says(/Waiting for cheaper gas/)
      yield* bounded.stop("SIGTERM")
      const asked = yield* inTerminal(/Pay up to [\d.]+ ETH for the deployment instead\? Type yes/)
      asked.child.stdin.write("yes\r")
      yield* until("the bound is stored", () => team.json("up.json").deployment.maxCost !== "0.05 ETH")
      yield* asked.stop("SIGKILL")
      yield* until("the deployment goes on", async () => await l1.getTransactionCount({ address: account }) >= 2)
    })
)

it.live("`configure --url` makes no validator for real money, and a refusal leaves no file", () =>
  Effect.gen(function*() {
    const { url: mainnet } = yield* Anvil.start({ port: 0, chainId: 1 })
    const answers = answersFor(mainnet, yield* startL2)
    const team = machineIn(yield* temporaryFolder)
    for (const [flags, reason] of [
      [["--url", "http://127.0.0.1:4600"], /real money.*validator create/],
      [["--url", "http://0.0.0.0:4600"], /--url.*others can reach/],
      [["--url", "http://127.0.0.1"], /--url.*with a port/],
      [[], /no validator.*--url/]
    ]) {
      expect(yield* team.run("configure", ...flags, ...answers)).toEqual({
        code: 2,
        text: expect.stringMatching(reason)
      })
      expect(readdirSync(team.folder)).toEqual([])
    }
  }))
