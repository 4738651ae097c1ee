/** One rollup goes through the manual's runbooks. docs/contributor/testing.md explains the two variables. */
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
