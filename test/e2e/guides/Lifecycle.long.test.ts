/**
 * One rollup goes through the manual's runbooks. `lifecycle/life.ts` lists them.
 *
 * It runs the real programs, anvil, and mocks of the L2 and the proofs. A seed chooses the order of the runbooks, and a
 * further decision and a crash inside each timelock. After each runbook, a new batch must settle, all alarms must end,
 * and the vault's books must balance. A failure prints the folder with all logs.
 *
 * To run fewer, set `LIGNUM_TEST_SEEDS=2`, or `LIGNUM_TEST_RUNBOOKS="Restart the ledger,Recover from stolen keys"`.
 */
import { expect, it } from "vitest"
import { leftOut, live, runbooks, shuffled, windDown } from "./lifecycle/life.ts"
import { runbookPages, sectionsOf } from "./lifecycle/manual.ts"

const seeds = (process.env.LIGNUM_TEST_SEEDS ?? "1,2,3").split(",")
const chosen = process.env.LIGNUM_TEST_RUNBOOKS?.split(",")
const played = [...sectionsOf(runbookPages).keys()].filter((heading) => !(heading in leftOut))

it.each(seeds)("a rollup survives every runbook in the order of seed %s, and winds down", async (seed) => {
  expect(Object.keys(runbooks)).toEqual(expect.arrayContaining(chosen ?? []))
  await live(seed, chosen ?? shuffled(Object.keys(runbooks), seed), async (rollup) => {
    await windDown(rollup)
    if (chosen === undefined) expect(rollup.manual.unused(played)).toEqual([])
  })
}, 2 * 3_600_000)
