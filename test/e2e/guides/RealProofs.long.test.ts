// @module-tag realtime
/**
 * Types the commands of docs/rollup/real-proofs.md. The prover is a STAND-IN: lignum's mock, slowed to a known speed. L1
 * is anvil with Hoodi's chain id, and the L2 is anvil with a million gas every two seconds.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Duration, Effect, Schedule } from "effect"
import { readFileSync, writeFileSync } from "node:fs"
import { isAddressEqual, parseEther, toHex } from "viem"
import { stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import * as Anvil from "../../../src/devnet/anvil/Anvil.ts"
import { mineEvery } from "../../../src/devnet/Chain.ts"
import { writeMockKeys } from "../../../src/devnet/MockKeys.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { readFigures } from "../../../src/proofs/command/Measurement.ts"
import { anvilAt, askedIn, governor, hoodi, machineIn, startL2 } from "../../cli/up/team.ts"
import { isRunning } from "../../support/processes.ts"
import { until } from "../../support/until.ts"
import { blocksIn, commandsOf, textOf } from "../documents/pages.ts"
import { temporaryFolder } from "../examples/guideShell.ts"

const gasPerSecond = 2e6
const seconds = { prove: 2, merge: 2, encode: 15 }

const writeSlowMock = Effect.fnUntraced(function*(folder: string) {
  const program = `${yield* writeMockKeys(folder)}/prover.mjs`
  const time = `${JSON.stringify(seconds)}[request] + Number(witness?.header.proverGasUsed ?? 0) / ${gasPerSecond}`
  const slow = readFileSync(program, "utf8")
    .replace(
      "async ({ id, output }, ...parts) => {",
      `async ({ id, output, request, witness }, ...parts) => {\nconst seconds = ${time}`
    )
  writeFileSync(program, slow)
})

/** Sends a transaction that uses up a million gas, every two seconds. */
const sendTraffic = (l2) =>
  Effect.repeat(
    Effect.promise(async () => {
      const [from] = await l2.request({ method: "eth_accounts" })
      await l2.request({ method: "eth_sendTransaction", params: [{ from, data: "0xfe", gas: toHex(1e6) }] })
    }),
    Schedule.spaced("2 seconds")
  )

it.live(
  "a team measures, configures and deploys, and a stranger settles with only the link",
  () =>
    Effect.gen(function*() {
      const { url: l1Url } = yield* Anvil.start({ port: 0, chainId: hoodi })
      const l1 = anvilAt(l1Url)
      yield* Effect.promise(() => Promise.all([l1.setAutomine(false), l1.setNonce({ address: governor, nonce: 1 })]))
      yield* Effect.forkScoped(mineEvery(l1Url, "500 millis"))
      const l2 = yield* startL2
      yield* Effect.forkScoped(sendTraffic(anvilAt(l2)))
      const team = machineIn(yield* temporaryFolder)
      const stranger = machineIn(yield* temporaryFolder)
      yield* Effect.addFinalizer(() => until("the programs have ended", () => !team.pids().some(isRunning)))
      yield* writeSlowMock(team.at("keys"))
      const fund = (address, value) => Effect.promise(() => l1.setBalance({ address, value }))

      const [port, peerPort] = yield* freePorts(2)
      const page = textOf("docs/rollup/real-proofs.md").replaceAll("http://127.0.0.1:9545", l2)
        .replaceAll("https://l1.example", l1Url).replace("team.example:4600", `127.0.0.1:${port}`).replace(
          "r WALLET",
          `r ${governor}`
        )
      const [check, configure, up] = blocksIn(page).filter(({ language }) => language === "sh").flatMap(({ text }) =>
        commandsOf(text)
      )
        .map((line) => line.match(/"[^"]*"|\S+/g).slice(1).map((word) => word.replaceAll("\"", "")))

      yield* Effect.sleep("30 seconds")
      expect(yield* team.run(...check)).toMatchObject({ code: 0, text: expect.stringContaining("✓ the speed") })
      const { durations, ...figures } = yield* readFigures(team.at("keys"))
      const ratios = Object.entries(seconds).map(([name, truth]) => Duration.toSeconds(durations[name]) / truth)
      for (const ratio of [...ratios, figures.gasPerSecond / gasPerSecond])
        expect(Math.abs(ratio - 1), JSON.stringify({ durations, ...figures })).toBeLessThan(0.2)

      const more = ["--development-keys", "--finality", "latest", "--first-peer", `127.0.0.1:${peerPort}`]
      const refusal = yield* team.run(...configure, ...more, "--settle-within", "1 minute")
      expect(refusal).toMatchObject({ code: 2, text: expect.stringMatching(/Pass --settle-within "\d+ minutes"/) })
      const { text } = yield* team.run(...configure, ...more, "--settle-within", "5 minutes")
      expect(text).toMatch(/speed of proofs +measured/)
      expect(team.json("rollup.json").market.verifierGas).toEqual(figures.measurement.verifierGas)
      const { account, value } = askedIn(text)
      yield* fund(account, value)
      const [, link] = yield* (yield* team.start(...up, "--yes")).says(/The rollup runs.*?(http\S+#[\w-]+)/)

      const join = ["join", link, "--l1", l1Url, "--development-keys", "--yes"]
      const [, code] = /--accept-command (\w+)/.exec((yield* stranger.run(...join)).text)
      const joined = yield* stranger.start(...join, "--accept-command", code)
      const [, amount, prover] = yield* joined.says(/send ([\d.]+) ETH to (0x\w{40})/)
      yield* fund(prover, parseEther(amount))
      const filter = {
        address: team.json("join.json").stateUpdate,
        abi: stateUpdateAbi,
        eventName: "StateUpdated",
        fromBlock: 0n
      }
      yield* until("the stranger has settled", () => l1.getContractEvents(filter), {
        holds: (updates) => updates.some(({ args }) => isAddressEqual(args.submitter, prover)),
        every: "2 seconds",
        within: "12 minutes"
      })

      const own = yield* stranger.run("check", "prover")
      expect(own).toMatchObject({ code: 0, text: expect.stringMatching(/measurement-0x\w+\.json, for this prover/) })
      console.log(text, own.text)
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)),
  25 * 60_000
)
