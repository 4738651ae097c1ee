// @module-tag realtime
/** One rollup on real contracts goes from health to a revert. The tests run in order. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Context, Effect, Exit, Layer, Logger, Scope, Struct } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { readFileSync, writeFileSync } from "node:fs"
import { afterAll, beforeAll, describe, expect, it } from "vitest"
import { readJoinFile } from "../../../src/chains/JoinFile.ts"
import { RollupView } from "../../../src/chains/l1/RollupView.ts"
import { RunningJoin } from "../../../src/chains/RunningJoin.ts"
import { listenHttp } from "../../../src/platform/net/HttpListener.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { startWatch } from "../../../src/rollup/watch/Watch.ts"
import { makeWatcher } from "../../../src/rollup/watch/Watcher.ts"
import { startHostileProvider } from "../../e2e/attacks/hostileProvider.ts"
import { lastLine, lignumHere } from "../../cli/lignum.ts"
import { prunedAnswers, startPrunedProvider } from "../../chains/l1/prunedProvider.ts"
import { hasPromtool, promtool } from "../../support/prometheus.ts"
import { price } from "../counter.ts"
import { playedRollup } from "./playedRollup.ts"

const scope = Scope.makeUnsafe()
const run = (effect) =>
  Effect.runPromise(effect.pipe(Scope.provide(scope), Effect.provide([NodeServices.layer, Logger.layer([])])))
const withAlarms = (effect) =>
  run(Effect.flatMap(Layer.build(Layer.fresh(Alarms.layer)), (alarms) => Effect.provideContext(effect, alarms)))

let rollup, provider, watcher
const watcherOf = (url) => withAlarms(makeWatcher({ program: "watch", join: rollup.join, url }))
const look = (by = watcher) => run(Effect.andThen(Effect.ignore(by.refresh), by.status))
const codes = async (by) => (await look(by)).alarms.map(({ code }) => code).sort()
const pass = (hours) => rollup.chain.increaseTime({ seconds: hours * 3_600 })
const requests = () => [...provider.asked.values()].reduce((sum, count) => sum + count, 0)
const command = (...more) => lignumHere(["watch", "--join", rollup.file, "--l1", rollup.l1, ...more])
const patiently = { timeout: 30_000 }

const serve = (program, url, context = Context.empty()) =>
  withAlarms(Effect.gen(function*() {
    const { routes } = yield* Effect.provideContext(startWatch({ program, join: rollup.join, url }), context)
    const other = HttpRouter.add("GET", "/genesis", HttpServerResponse.text("the ledger"))
    const at = yield* listenHttp(Layer.merge(routes, other), { host: "127.0.0.1", port: 0 }, { connections: 16 })
    const get = (path, headers = {}) => fetch(at + path, { headers })
    return { alarms: yield* Alarms, get, text: async (path) => (await get(path)).text() }
  }))

beforeAll(async () => {
  rollup = await run(playedRollup)
  rollup.join = Struct.omit(rollup.join, ["ledger"])
  provider = await run(startHostileProvider(rollup.l1))
  watcher = await watcherOf(provider.url)
}, 240_000)
afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

describe("a rollup without a ledger", { retry: 0 }, () => {
  it("is well after its deployment, with unknown price and account", async () => {
    expect(await look()).toMatchObject({
      verdict: { level: "well" },
      rollup: {
        settling: { phase: "idle", deadlines: null },
        account: null,
        price: { paidWei: null },
        fund: { perDayWei: null }
      }
    })
  })

  it("is not well while the ledger that join.json names does not answer", async () => {
    const { alarms, verdict } = lastLine(await command("--once", "--json"))
    expect([alarms.map(({ code }) => code), verdict.level]).toEqual([["SequencerSilent"], "warning"])
  })

  it("shows shares and price, and estimates what the paying account really spends", async () => {
    const { chain, payer, provers: [alice, bob, carol] } = rollup
    const wealth = async () => await chain.getBalance({ address: payer }) + (await look()).rollup.fund.balanceWei
    const before = await wealth()
    for (const prover of [alice, carol]) await rollup.register(prover)
    await rollup.checkpoint(4)
    await pass(0.1)
    await rollup.settle([alice, alice, alice, bob])
    await rollup.send(rollup.vault, "fund", [], { account: carol, value: 1n })
    const { alarms, rollup: { account, price: { paidWei }, provers, window } } = await look()
    expect([alarms, account.address, paidWei]).toEqual([[], payer, price])
    expect(provers).toMatchObject([
      { address: alice, share: 0.75, updates: 1, isRegistered: true },
      { address: bob, share: 0.25, lastUpdateAt: null, isRegistered: false },
      { address: carol, share: 0, isRegistered: true }
    ])
    const estimated = Number(account.perDayWei) * (window.to - window.from) / 86_400_000
    expect(estimated / Number(before - await wealth())).closeTo(1, 0.1)
  })

  it("takes seven requests for a new checkpoint, one of them only on a development chain", async () => {
    await rollup.checkpoint(4)
    const before = requests()
    await look()
    expect(requests() - before).toBeLessThanOrEqual(7)
  })

  it("warns hours before the turns and the revert, at the contract's times, also while L1 makes no block", async () => {
    const { deadlines } = (await look()).rollup.settling
    const [, , , raceEnd] = await rollup.chain.readContract({ ...rollup.update, functionName: "turn" })
    expect(deadlines.turnsAt).toBe(1_000 * Number(raceEnd))
    await pass(3)
    expect(await codes()).toEqual(["CheckpointsStalled", "SettlementOverdue", "TurnsNear"])
    await pass(12)
    await rollup.checkpoint(4)
    expect(await codes()).toEqual(["RevertNear", "SettlementOverdue", "TurnsNear"])
    expect((await look()).rollup.settling).toMatchObject({ phase: "turn", isLagExact: true, deadlines })
    await expect(rollup.chain.simulateContract({ ...rollup.update, functionName: "announceRevert" }))
      .rejects.toThrow(`${deadlines.deadlineAt / 1_000}`)
  })

  it.for(prunedAnswers)("warns behind a provider that answers for old logs with %s", async (answer) => {
    const { url } = await run(startPrunedProvider(rollup.l1, answer, (await look()).rollup.l1.block + 1))
    const pruned = await watcherOf(url)
    expect(await codes(pruned)).toEqual(["RevertNear", "SettlementOverdue", "TurnsNear"])
    expect((await look(pruned)).rollup).toMatchObject({ window: null, account: null, settling: { isLagExact: false } })
  })

  it("makes watch unready, but not a validator, whose routes are public and show no secret", async () => {
    const watch = await serve("watch", rollup.l1)
    const validator = await serve("validator", rollup.l1)
    for (const each of [watch, validator])
      await expect.poll(() => each.text("/status"), patiently).toContain("RevertNear")
    expect(await watch.text("/readyz")).toContain("anyone can revert")
    const statuses = (...request) =>
      Promise.all([watch, validator].map(async ({ get }) => (await get(...request)).status))
    expect(await statuses("/readyz")).toEqual([503, 200])
    expect(await statuses("/other")).toEqual([404, 404])
    expect(await statuses("/status", { origin: "https://site.example" })).toEqual([403, 200])
    expect(await statuses("/genesis", { origin: "https://site.example" })).toEqual([200, 200])

    const metrics = await validator.text("/metrics")
    expect(metrics).toContain("lignum_condition{code=\"RevertNear\",severity=\"blocking\"} 1")
    expect(metrics).toMatch(/^lignum_rollup_until_revert_seconds 3\d{4}$/m)
    expect(metrics).toMatch(/^lignum_rollup_wait_seconds 54\d{3}$/m)
    if (hasPromtool) expect(promtool(["check", "metrics"], metrics)).toBe("")

    await run(
      validator.alarms.observe(
        "test",
        { _tag: "L1Unavailable", reason: "https://me:secret@l1.example/v2/secret: refused" },
        { after: 0 }
      )
    )
    expect(await validator.text("/readyz")).toBe("…: refused\n")
    expect(await validator.text("/status")).not.toContain("secret")
  })

  it("serves while L1 is down, and goes on when it is back", async () => {
    const down = await run(startHostileProvider(rollup.l1))
    down.answerWith = 503
    const { text } = await serve("validator", down.url)
    const withoutView = await serve("validator", rollup.l1, Context.make(RollupView, { present: Effect.never }))
    expect([await text("/livez"), await text("/readyz")]).toEqual(["alive\n", "L1 has not been read yet\n"])
    await expect.poll(() => text("/status"), patiently).toContain("L1 cannot be read")
    down.answerWith = 200
    await expect.poll(() => text("/readyz"), patiently).toBe("ready\n")
    expect(await withoutView.text("/readyz")).toBe("L1 has not been read yet\n")
  })

  it("is printed by the command, verdict first", async () => {
    expect((await command("--once")).stdout).toMatch(/^✗ a revert is possible in 9 h[^]*over the last 15 h[^]*75 %/)
    const { alarms, rollup: { account } } = lastLine(
      await command("--once", "--json", "--account", `0x${"12".repeat(20)}`)
    )
    expect(account.balanceWei).toBe("0")
    expect(Object.keys(alarms.find(({ code }) => code === "PayerRunningOut"))).toEqual([
      "code",
      "severity",
      "message",
      "cure",
      "since"
    ])
  })

  it.for([
    [{ chainId: 1 }, ["--once"], /chain 31337/],
    [{ registry: `0x${"12".repeat(20)}` }, ["--once"], /no contract at 0x1212/],
    [{}, ["--once", "--port", "0"], /leave out --once or --port/],
    [{}, ["--host", "127.0.0.1"], /add --port/]
  ])("refuses %o with %o", async ([changes, flags, reason]) => {
    const file = `${rollup.file}.changed`
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(rollup.file, "utf8")), ...changes }))
    const ended = await lignumHere(["watch", "--join", file, "--l1", rollup.l1, ...flags])
    expect(ended).toMatchObject({ code: 2, stdout: "", stderr: expect.stringMatching(reason) })
  })

  it("ends its alarms with an update, and all but that of the wait with a revert", async () => {
    await rollup.settle([rollup.provers[0]])
    expect(await codes()).toEqual([])
    await rollup.checkpoint(2)
    await pass(25)
    await rollup.send(rollup.update, "announceRevert")
    await pass(1)
    expect((await look()).verdict).toEqual({ level: "blocked", text: "a revert is possible now" })
    await rollup.revert()
    await rollup.checkpoint(3)
    const { alarms, rollup: { progress, settling } } = await look()
    expect([settling.reverts, settling.lag < 3_600_000, progress.wait > 20 * 3_600_000]).toEqual([1, true, true])
    expect(alarms).toMatchObject([{ code: "SettlementOverdue", message: expect.stringContaining("already reverted") }])
  })

  it("follows the paying account in join.json, and asks for no ether for a former one", async () => {
    const file = `${rollup.file}.rotated`
    const former = `0x${"12".repeat(20)}`
    const name = (payer) =>
      writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(rollup.file, "utf8")), payer }))
    name(former)
    const join = await run(readJoinFile(file))
    const running = await run(RunningJoin.follow(file, join, { unused: ["payer"] }))
    const rotated = await withAlarms(makeWatcher({ program: "watch", join, running, url: rollup.l1 }))
    const { alarms, rollup: { account } } = await look(rotated)
    expect([account.address, account.isGuess, JSON.stringify(alarms).includes(former)]).toEqual([
      rollup.payer,
      true,
      false
    ])
    name(rollup.payer)
    await expect.poll(async () => (await look(rotated)).rollup.account, patiently).toMatchObject({
      address: rollup.payer,
      isGuess: false
    })
  })

  it("reports the validators' decisions", async () => {
    await rollup.decide("nameSuccessor", "successorDigest", [rollup.join.vault])
    await rollup.decide("switchOff", "switchOffDigest", [rollup.join.stateUpdate, 1])
    expect(await codes()).toEqual(["SettlementOverdue", "SuccessorPending", "VerifiersOff"])
  })
})
