/**
 * What the tour says before its first act and after its last one.
 */
import { wrap } from "../../platform/monitor/Terminal.ts"
import type { ScenarioReport } from "../Report.ts"

export const inTourWidth = (line: string): ReadonlyArray<string> => wrap(line, 80)

export const prefaceLines: ReadonlyArray<string> = [
  "This tour plays lignum's five ideas on this machine, in about three minutes. Ctrl-C stops it.",
  "",
  "The contracts and the three provers' nodes are real. The proofs are MOCKS: they merge, but they prove nothing. " +
  "The contracts have the rules and the times of a new rollup, so the tour moves L1's clock forward instead of " +
  "waiting. It also decides when blocks and checkpoints come.",
  ""
].flatMap(inTourWidth)

/** @param repeats whether to repeat each act's sentence, because a live view has drawn over them */
export const closingLines = ({ seen }: ScenarioReport, repeats: boolean): ReadonlyArray<string> =>
  [
    "",
    ...repeats ? seen.flatMap(({ step, text }, index) => [`${index + 1}. ${step}`, `   ${text}`, ""]) : [],
    "L1 has all five outcomes. For real proofs, run `lignum devnet`, or `npm start` in a clone."
  ].flatMap(inTourWidth)
