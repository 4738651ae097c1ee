// @module-tag realtime
/**
 * Random faults in every step of `up` and `join`. The seed chooses each fault and its length, and the processes' timing
 * varies. `LIGNUM_TEST_SEEDS=2,3` plays other seeds.
 */
import { expect, it } from "@effect/vitest"
import { Effect, Random } from "effect"
import { existsSync } from "node:fs"
import { parseEther } from "viem"
import { proverGetters, readOne, stateUpdateGetters } from "../../../src/chains/l1/contracts/Getters.ts"
import { parseAmount } from "../../../src/domain/Ether.ts"
import { freePorts } from "../../../src/platform/net/FreePorts.ts"
import { temporaryFolder } from "../../e2e/examples/guideShell.ts"
import { isRunning } from "../../support/processes.ts"
import { until } from "../../support/until.ts"
import { askedAmount, newMachine } from "../join/rollup.ts"
import {
  answersFor,
  askedIn,
  deploymentCostOf,
  machineIn,
  paidOnce,
  paymentsOf,
  runsLine,
  startL2
} from "../up/team.ts"
import { asService, faultsOf, hasPrlimit, startFaultyL1 } from "./faults.ts"

const play = Effect.gen(function*() {
  const l1 = yield* startFaultyL1
  const { chain } = l1
  const l2 = yield* startL2
  const team = machineIn(yield* temporaryFolder)
  yield* Effect.addFinalizer(() => until("the programs have ended", () => !team.pids().some(isRunning)))
  const [validatorPort, peerPort, strangerPort] = yield* freePorts(3)
  const own = ["--url", `http://127.0.0.1:${validatorPort}`, "--first-peer", `127.0.0.1:${peerPort}`]
  const { account } = askedIn((yield* team.run("configure", ...own, ...answersFor(l1.url, l2))).text)

  const story = []
  let lastFault = { isOn: false, endedAt: 0 }
  const pause = Effect.flatMap(Random.nextIntBetween(2_000, 8_000), Effect.sleep)
  /** Waits for each step, and meets it with a fault. No kind of fault repeats before all have come. */
  const disturb = Effect.fnUntraced(function*(service, ports, steps) {
    const faults = faultsOf(l1, service, ports, pause)
    let kinds = []
    for (const [step, hasBegun, then] of steps) {
      yield* awaiting(service, step, hasBegun)
      if (kinds.length === 0) kinds = yield* Random.shuffle(Object.keys(faults))
      story.push(`${step}: ${kinds.at(-1)}`)
      lastFault = { isOn: true, endedAt: 0 }
      then?.()
      yield* faults[kinds.pop()]
      lastFault = { isOn: false, endedAt: Date.now() }
    }
  })
  const awaiting = (service, what: string, holds: () => unknown) =>
    until(what, async () => {
      expect(service.current().child.exitCode, "only a kill ends the command").toBeNull()
      return holds()
    }, { every: "50 millis" }).pipe(
      Effect.tapDefect(() => Effect.sync(() => console.log(`${story.join("\n")}\n${service.text()}`)))
    )
  const hasSent = (address: string, count: number) => async () => {
    return await chain.getTransactionCount({ address, blockTag: "pending" }) >= count
  }
  const isRegistered = (prover: string) => {
    return readOne(chain, "latest", proverGetters(team.json("join.json")).isRegistered(prover))
  }
  const ownProver = (): string => team.json("bond.json").account

  const up = yield* asService(team, ["up", "--source", l2, "--yes"])
  const ticks = { seen: 0, untrue: [] }
  yield* Effect.forkScoped(Effect.forever(Effect.delay(
    Effect.promise(async () => {
      const count = up.text().split("✓ The rollup runs").length - 1
      if (count === ticks.seen) return
      ticks.seen = count
      const isTrue = team.pids().every(isRunning) && await isRegistered(ownProver()).catch(() => false)
      // A fault may come between the tick and this check.
      if (!isTrue && !lastFault.isOn && Date.now() > lastFault.endedAt + 2_000) ticks.untrue.push(story.at(-1))
    }),
    "50 millis"
  )))

  let agreed
  const fundTeam = (): void => {
    agreed = team.json("up.json")
    l1.pay(account, parseEther("10"))
  }
  yield* disturb(
    up,
    [validatorPort, peerPort],
    [
      ["up starts", () => existsSync(team.at("lignum.lock"))],
      ["up checks and plans", () => existsSync(team.at("prover.json"))],
      ["up waits for ether", () => up.text().includes("Waiting for it"), fundTeam],
      ...[1, 3, 5, 6].map((count) => [`up creates contract ${count}`, hasSent(account, count)]),
      ["up fills the reserve", hasSent(account, 7)],
      ["up fills the fund", hasSent(account, 8)],
      ["up funds its prover", async () => await chain.getBalance({ address: ownProver() }) > 0n],
      ["up locks the bond", () => hasSent(ownProver(), 1)()],
      ["up starts its prover", () => team.pids()[2] > 0],
      ["up runs", () => runsLine.test(up.text())]
    ]
  )

  const stranger = yield* newMachine
  const [, link] = runsLine.exec(up.text())
  const listen = ["--gossip-listen", `127.0.0.1:${strangerPort}`]
  const join = yield* asService(stranger, ["join", link, "--l1", l1.url, "--development-keys", "--yes", ...listen])
  const newcomer = (): string => askedAmount.exec(join.text())[2]
  yield* disturb(
    join,
    [strangerPort],
    [
      ["join starts", () => existsSync(stranger.at("lignum.lock"))],
      ["join reviews the rollup", () => existsSync(stranger.at("join.json"))],
      ["join writes its files", () => existsSync(stranger.at("prover.json"))],
      ["join waits for ether", () => askedAmount.test(join.text()), () => l1.pay(newcomer(), parseEther("1"))],
      ["join locks the bond", () => hasSent(newcomer(), 1)()],
      ["join starts its node", () => isRegistered(newcomer())],
      ["join runs", () => join.text().includes("NodeRunning")]
    ]
  )

  const rollup = team.json("join.json")
  const tip = async () => (await readOne(chain, "latest", stateUpdateGetters(rollup.stateUpdate).tip)).number
  const before = yield* Effect.promise(tip)
  yield* awaiting(up, "a further batch has settled", async () => await tip() > before)
  yield* awaiting(up, "the machine is ready", async () => (await fetch(new URL("readyz", link))).ok)
  yield* awaiting(join, "the stranger has a bond", () => isRegistered(newcomer()))
  yield* awaiting(join, "the stranger sees a settlement", () => join.current().text().includes("BlocksSettled"))

  const told = story.join("\n")
  expect(yield* Effect.promise(() => paymentsOf(chain, account, rollup)), told).toEqual({ ...paidOnce, bonds: 2 })
  const { deployment, prover } = team.json("up.json")
  expect({ deployment, prover }, "`--yes` has raised no bound").toEqual({
    deployment: agreed.deployment,
    prover: agreed.prover
  })
  const cost = yield* Effect.promise(() => deploymentCostOf(chain, account))
  expect(cost, told).toBeLessThanOrEqual(parseAmount(agreed.deployment.maxCost).success)
  expect(ticks.untrue).toEqual([])
})

for (const seed of (process.env.LIGNUM_TEST_SEEDS ?? "1").split(",")) {
  it.live.skipIf(!hasPrlimit)(
    `after random faults in every step, blocks settle, and nothing is paid twice or above the consent (seed ${seed})`,
    () => Random.withSeed(play, seed),
    1_200_000
  )
}
