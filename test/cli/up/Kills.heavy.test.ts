// @module-tag realtime
import { expect, it } from "@effect/vitest"
import { Effect, Random, Redacted } from "effect"
import { writeFileSync } from "node:fs"
import { encryptKey } from "../../../src/chains/l1/account/Keystore.ts"
import { bundledMain } from "../../support/command.ts"
import { childrenOf, commandOf } from "../../support/processes.ts"
import { until } from "../../support/until.ts"
import { descendants } from "../lignum.ts"
import { hasScript } from "../terminal.ts"
import { configuredTeam, machineIn, paidOnce, paymentsOf, runsLine } from "./team.ts"

const password = "correct horse"

/** Starts `up`. With a password, it runs in a terminal, and gets the password at each question. */
const startUp = Effect.fnUntraced(function*(team, words: ReadonlyArray<string>, isTyped: boolean) {
  if (!isTyped) {
    const running = yield* team.start(...words)
    return { ...running, pid: running.child.pid }
  }
  const command = `stty cols 200; exec "${process.execPath}" "${bundledMain()}" ${words.join(" ")}`
  const terminal = yield* machineIn(team.folder, ["script"]).start("-qec", command, "/dev/null")
  yield* terminal.says(/Password of .*l1\.key/)
  terminal.child.stdin.write(`${password}\r`)
  return { ...terminal, pid: childrenOf(terminal.child.pid)[0].pid }
})

const survivesKills = Effect.fnUntraced(function*(isTyped: boolean) {
  const { account, fund, l1, team, up } = yield* configuredTeam()
  if (isTyped) {
    const key = Redacted.make(team.read("l1.key").trim())
    writeFileSync(team.at("l1.key"), yield* encryptKey(key, Redacted.make(password)))
  }
  yield* fund()
  const transactions = (): Promise<number> => l1.getTransactionCount({ address: account, blockTag: "pending" })

  const killedAt = new Set<number>()
  for (let kill = 0; kill < 20; kill++) {
    const before = yield* Effect.promise(transactions)
    const { ended, pid, text } = yield* startUp(team, [...up, "--yes"], isTyped)
    // A busy machine would spend any fixed time on starting, so most kills follow a step of the deployment.
    const isEarly = kill % 4 === 0
    const hasStepped = async () => await transactions() > before || runsLine.test(text())
    if (!isEarly) yield* until("`up` has made a step", hasStepped, { every: "20 millis" })
    yield* Effect.sleep(yield* Random.nextIntBetween(0, isEarly ? 3_000 : 500))
    const victims = [pid, ...(yield* Random.nextBoolean) ? descendants(pid) : []]
    expect(text()).not.toContain("lignum: ")
    for (const victim of victims) yield* Effect.ignore(Effect.try(() => process.kill(victim, "SIGKILL")))
    yield* ended
    killedAt.add(yield* Effect.promise(transactions))
  }
  expect(killedAt.size, "the kills fall into different steps").toBeGreaterThan(5)

  const { pid, says, text } = yield* startUp(team, up, isTyped)
  yield* says(runsLine)
  yield* team.programsRun
  expect(yield* Effect.promise(() => paymentsOf(l1, account, team.json("join.json")))).toEqual(paidOnce)
  expect(team.read("prover.key").includes("crypto")).toBe(isTyped)
  expect(text(), "one password opens both keys").not.toMatch(/Password of .*prover\.key/)
  expect([pid, ...team.pids()].map(commandOf).join()).not.toContain(password)
  process.kill(pid, "SIGTERM")
}, Random.withSeed(1))

it.live("twenty kills of `up` give one deployment and one bond", () => survivesKills(false))

it.live.skipIf(!hasScript)("the same holds with encrypted keys, whose password is typed", () => survivesKills(true))
