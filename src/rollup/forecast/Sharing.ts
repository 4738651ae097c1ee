/**
 * Says how provers share a rollup's work, and what each way costs. `docs/spec/mechanism.md` has the simulations.
 */
import type { MarketRules } from "../../domain/contracts/MarketRules.ts"
import type { Fact } from "../config/Fact.ts"

/** The figures are those of `npm run bench -- market --only led-dead --seed 211 --runs 1`. */
const deadLeaders = [
  { dead: "1 of 4", gain: "40 %", kept: "73 %" },
  { dead: "3 of 6", gain: "92 %", kept: "48 %" }
] as const

export const ledRunsExplained: string = [
  "By default, provers race for each update. A prover that withholds its proofs can then take the others' pay.",
  "With led runs, L1 gives each run of batches to one bonded prover first, and withholding no longer pays.",
  "But no one can remove the registration of a prover that has died. Users wait about twice as long for its runs,",
  `and those are a race again: if ${deadLeaders[0].dead} provers is dead, a withholder earns ${deadLeaders[0].gain} more.`
].join("\n")

export function* sharingFacts({ assignedBlocks, leadTime = 0 }: MarketRules): Generator<Fact> {
  if (assignedBlocks) return
  if (leadTime === 0) {
    yield ["provers", "race", "and one that withholds proofs takes the others' pay, unless you set `market.ledRuns`"]
    return
  }
  yield ["provers", "lead runs", "and no one can remove a dead leader, whose runs are a race again"]
  for (const { dead, gain, kept } of deadLeaders) {
    yield [`  ${dead} dead`, gain, `more for a prover that withholds proofs, in a simulation; honest ones keep ${kept}`]
  }
}
