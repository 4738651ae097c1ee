// @module-tag realtime
// @module-tag browser
/**
 * The box "Is my transaction settled?" of a real `up`, in a real browser. L1 is an anvil with Hoodi's chain id, so the
 * validator reads it as seldom as a public chain. The proofs are mocks.
 */
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { anvilAt, configuredTeam, runsLine } from "../../cli/up/team.ts"
import { startChromium } from "../../support/Chromium.ts"
import { until } from "../../support/until.ts"

const hasTime = /should settle|is due in/

it.live(
  "the box agrees with its page across three updates, and gives no time in an outage of all provers",
  () =>
    Effect.gen(function*() {
      const { fund, l2, team, up } = yield* configuredTeam()
      yield* fund(10n ** 21n)
      const [, link] = yield* (yield* team.start(...up, "--yes")).says(runsLine)
      yield* team.programsRun
      const browser = yield* Effect.acquireRelease(
        Effect.promise(startChromium),
        (it) => Effect.promise(() => it.close())
      )
      const page = yield* Effect.promise(() => browser.newPage())
      yield* Effect.promise(() => page.goto(link))
      const counts = { answers: 0, times: 0, late: 0 }
      const tips = new Set()

      /** Asks about a block, and compares the answer with the rest of the same screen. */
      const ask = async (block) => {
        await page.locator("#block").fill(`${block}`)
        await page.keyboard.press("Enter")
        const screen = await page.waitForFunction(
          () => {
            const answer = document.querySelector("output").innerText
            return !/^(Asking|$)/.test(answer) && { answer, all: document.querySelector("main").innerText }
          },
          undefined,
          { timeout: 120_000 }
        )
        const { all, answer } = await screen.jsonValue()
        const rest = all.replace(answer, "")
        const [, height] = /(?:settled up to batch \d+\D+|Nothing after the chain's block )(\d+)/.exec(rest) ?? []
        if (height === undefined || !answer.startsWith("Block")) return undefined
        tips.add(height)
        counts.answers++
        counts.times += Number(hasTime.test(answer))
        expect(/is settled on L1|not after the rollup's start/.test(answer), all).toBe(block <= Number(height))
        if (block > Number(height) && /overdue|would have settled|SettlementLate/.test(rest)) {
          expect(answer).toMatch(/Settlement is late: .* was due .* ago/)
          expect(answer).not.toMatch(hasTime)
          counts.late++
        }
        return Number(height)
      }

      let settled = 1
      const askAround = async () => {
        for (const block of [settled, settled + 1, Number(await anvilAt(l2).getBlockNumber())]) {
          settled = await ask(block) ?? settled
        }
      }
      /** `until` would take a failed assertion for "not yet". */
      const askUntil = (isDone) =>
        Effect.gen(function*() {
          while (!isDone()) yield* Effect.andThen(Effect.promise(askAround), Effect.sleep("3 seconds"))
        })

      yield* askUntil(() => tips.size > 3)
      expect(counts.times).toBeGreaterThan(0)

      // `up` would restart a prover that has stopped, so each new one is stopped too.
      const signalProver = (signal) =>
        Effect.ignore(Effect.try(() => {
          // Between two provers there is no id, and 0 would signal this process's own group.
          const [, , pid] = team.pids()
          if (pid > 0) process.kill(pid, signal)
        }))
      const lateBefore = counts.late
      yield* Effect.raceFirst(
        askUntil(() => counts.late > lateBefore + 30),
        Effect.forever(Effect.andThen(signalProver("SIGSTOP"), Effect.sleep(200)))
      ).pipe(Effect.ensuring(signalProver("SIGCONT")))

      const tipsBefore = tips.size
      yield* askUntil(() => tips.size > tipsBefore)
      yield* Effect.promise(() => page.locator("#block").fill("999999").then(() => page.keyboard.press("Enter")))
      yield* until("it knows no such block", () => page.getByText("The L2 has no block 999999 yet").isVisible())
      yield* Effect.logInfo("the box has answered", counts)
    }).pipe(Effect.scoped),
  1_800_000
)
