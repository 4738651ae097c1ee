import { expect, it } from "vitest"
import { watchLines } from "../../../src/cli/support/watchLines.ts"
import { alice, bob, events, start, statusOf, summaryOf } from "./readings.ts"

const at = { timestamp: BigInt(start / 1_000) }

/** Bob books each run, and these provers settle them. */
const runsOfBob = (...submitters) =>
  submitters.flatMap((submitter, i) => [
    { _tag: "RunBooked", at, booking: { leader: bob, deputy: alice, lastBlock: 8 + 4 * i } },
    { _tag: "StateUpdated", at, from: { number: 4 + 4 * i }, to: { number: 8 + 4 * i }, submitter }
  ])

const line = { page: [{ leader: bob, deputy: alice, lastBlock: 8 }], length: 1 }
const after = (more, provers = [alice, bob]) => ({
  shown: [...events, ...more],
  line,
  provers,
  proverCount: provers.length
})

it.each([
  ["it settles its runs", runsOfBob(bob, bob), [], []],
  ["it has missed one", runsOfBob(bob, alice), [1], []],
  ["it has missed three", runsOfBob(alice, alice, alice), [3], [bob]],
  ["it is back", runsOfBob(alice, alice, alice, bob), [], []],
  ["a successor has come since", [...runsOfBob(alice), { _tag: "SuccessorInstalled", at }], [], []]
])("ST-12: a leader's missed runs if %s", (_, more, runs, absent) => {
  const { absentLeaders, bookedRuns } = summaryOf(after(more))
  expect([bookedRuns.missed.map((miss) => miss.runs), absentLeaders]).toEqual([runs, absent])
})

it("ST-12: the deputy leads for a leader that has left, whose misses no longer show", () => {
  expect(summaryOf(after(runsOfBob(alice), [alice])).bookedRuns)
    .toEqual({ count: 1, next: { leader: alice, deputy: null, lastBlock: 8 }, missed: [] })
})

it("`watch` names the next leader, its deputy, and who has missed a run", () => {
  const text = watchLines(statusOf(after(runsOfBob(alice))), 120).join("\n")
  expect(text).toMatch(
    new RegExp(`next leader.*block 8.*\n.*${bob}.*\n.*its deputy.*\n.*${alice}.*\n.*missed.*1 run.*\n.*${bob}`)
  )
  expect(summaryOf({}).bookedRuns).toBeNull()
})

it("`watch` calls a devnet's leader by the name that it has in the table of provers", () => {
  const page = [{ leader: "0x3c44cdddb6a900fa2b585dd299e03d12fa4293bc", deputy: null, lastBlock: 8 }]
  const status = statusOf({ ...after([], [page[0].leader]), line: { page, length: 1 } })
  expect(watchLines(status, 100).join("\n")).toMatch(/next leader.*prover-2/)
  expect(watchLines({ ...status, chainId: 1 }, 100).join("\n")).toMatch(/next leader.*0x3c44cd/)
})
