import { expect, it } from "@effect/vitest"
import { watchLines } from "../../../src/cli/support/watchLines.ts"
import { absentLeadersIn } from "../../../src/rollup/watch/AbsentLeaders.ts"
import { bob, statusOf } from "./readings.ts"

/** Each letter is an update of that prover. Runs have four blocks. */
const absentAfter = (submitters, { blocks = 4, leadTime = 60, later = [], others = [] } = {}) => {
  const updates = [...submitters].map((submitter, i) => {
    return { _tag: "StateUpdated", at: { timestamp: BigInt(i + 1) }, from: { number: blocks * i }, submitter }
  })
  return absentLeadersIn(
    [...others, ...updates, ...later],
    { proverCount: 3, provers: [..."abc"] },
    { leadTime, updateBlocks: 4 }
  ).join("")
}

it.each([
  ["all lead", "abcabcabcabc", {}, ""],
  ["one has not had its run yet", "ab", {}, ""],
  ["one shows no work in a whole round", "aba", {}, "c"],
  ["one has missed two runs", "cabaabaab", {}, ""],
  ["one has missed three", "cabaabaaba", {}, "c"],
  ["it is back", "abaabaabaabc", {}, ""],
  ["a rival splits its runs", "caaaabbbbaaaa", { blocks: 1 }, ""],
  ["one has missed a run, and is paid for proofs", "aba", { others: [{ _tag: "Credited", account: "c" }] }, ""],
  ["one is new", "abababababab", { others: [{ _tag: "ProverRegistered", prover: "c", at: { timestamp: 8n } }] }, ""],
  ["the updates are from before an upgrade", "aaaaaaaaaaaa", { later: [{ _tag: "SuccessorInstalled" }] }, ""],
  ["the race is open", "aaaaaaaaaaaa", { leadTime: 0 }, ""]
])("ST-12: absent leaders if %s", (_, submitters, options, absent) => {
  expect(absentAfter(submitters, options)).toBe(absent)
})

it("a narrow terminal shows an absent leader's whole address", () => {
  const status = statusOf({})
  const lines = watchLines({ ...status, rollup: { ...status.rollup, absentLeaders: [bob] } }, 80)
  expect(lines.join("\n")).toMatch(new RegExp(`leader.*absent[^]*${bob}`))
})
