// @module-tag realtime
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Effect, Random } from "effect"
import { readdirSync, writeFileSync } from "node:fs"
import { until } from "../../support/until.ts"
import { askedAmount, newMachine, servedRollup } from "./rollup.ts"

const survivesKills = Effect.fnUntraced(
  function*(isEncrypted: boolean) {
    const { bonds, chain, fund, join } = yield* servedRollup
    const stranger = yield* newMachine
    if (isEncrypted) writeFileSync(stranger.at("password"), "correct horse", { mode: 0o600 })
    const words = [...join, "--yes", ...isEncrypted ? ["--l1-password-file", "password"] : []]
    const accounts = new Set<string>()
    const isPending = async () => Object.keys((await chain.getTxpoolContent()).pending).length > 0
    const has = (pattern: RegExp) => (): boolean => readdirSync(stranger.folder).some((name) => pattern.test(name))

    // A busy machine would spend any fixed time on starting, so each kill follows a step, after a random pause.
    const steps = [has(/join\.link/), has(/mock/), has(/prover\.json/), undefined, isPending]
    yield* Effect.promise(() => chain.setAutomine(false))
    for (let kill = 0; kill < 20; kill++) {
      const step = steps[Math.floor(kill / 4)]
      const running = yield* stranger.start(...words)
      const isPast = (): boolean => /NodeRunning|lignum: /.test(running.text())
      if (step === undefined) {
        const [, amount, account] = yield* running.says(askedAmount)
        accounts.add(account)
        if (kill % 4 === 3) yield* Effect.andThen(running.stop("SIGKILL"), fund(account, amount))
      } else yield* until("`join` has made a step", async () => isPast() || await step(), { every: "5 millis" })
      yield* Effect.sleep(yield* Random.nextIntBetween(0, kill % 4 === 0 ? 5 : 1_500))
      yield* running.stop("SIGKILL")
      expect(running.text()).not.toContain("lignum: ")
    }

    const last = yield* stranger.start(...words)
    const [, account] = yield* last.says(/NodeRunning: prover (0x\w{40})/)
    expect([yield* bonds, [...accounts]]).toEqual([1, [account]])
    expect(stranger.read("l1.key").includes("crypto")).toBe(isEncrypted)
  },
  Random.withSeed(1),
  Effect.provide(NodeServices.layer)
)

it.live("twenty kills of `join` give one account and one bond", () => survivesKills(false))

it.live("the same holds with an encrypted key", () => survivesKills(true))
