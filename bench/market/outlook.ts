/**
 * Whether the profit that `lignum price` prints is what a prover earns in a simulated day.
 */
import { Effect } from "effect"
import { BlockNumber } from "../../src/domain/Amount.ts"
import { builtInSystems } from "../../src/domain/BuiltInSystems.ts"
import { usualMarket } from "../../src/domain/fees/Liveness.ts"
import { outlookOf, updateCostOf } from "../../src/domain/planning/pay/Outlook.ts"
import { provers, run, varied } from "../../src/laboratory/market/Experiments.ts"
import { marketOf, type Setting } from "../../src/laboratory/market/Market.ts"
import { withRules } from "../../src/laboratory/market/Variants.ts"
import type { Part } from "./Part.ts"

interface OutlookCase {
  readonly provers: number
  /** In gwei. */
  readonly baseFee: number
  readonly merges?: boolean
  readonly ledRuns?: boolean
  readonly targets?: number
  readonly hours?: number
}

/** In wei a day. The engine charges for each proof, so the command gets a price for each proof, too. */
export const printedAndEarned = Effect.fnUntraced(function*(
  usual: Setting,
  { baseFee, hours = 24, ledRuns = false, merges = false, provers: count, targets = 1 }: OutlookCase
): Effect.fn.Return<{ readonly printed: number; readonly earned: number }> {
  const system = merges ? builtInSystems.ultrahonk : builtInSystems.groth16
  const terms = ledRuns ? withRules(usual.terms, { ledRuns }) : usual.terms
  const setting = varied(
    { ...usual, system, terms },
    { hours, baseFee, provers: [provers(usual, count)], demand: { targets } }
  )
  const { baseFee: feeAt, blockTime, demand, groups: [group], mergeTime, provingTime, rollup } = marketOf(setting)
  const { parameters, price: { floor } } = rollup
  const gas = demand(0, floor)
  const time = provingTime(0, gas)
  const { day } = outlookOf({
    headers: [{ number: BlockNumber.make(1), proverGasUsed: gas, proverPrice: floor }],
    blockGas: rollup.blockGas,
    blockTime: 1_000 * blockTime,
    proofTime: 1_000 * time / group.workers,
    costPerHour: 0n,
    costPerProof: group.costOf(time, 0),
    pay: { shares: parameters.shares, mergeWork: merges, bonus: parameters, minPot: parameters.market?.minPot },
    otherWork: { merge: mergeTime / time, submission: mergeTime / time },
    otherProvers: count - 1,
    hasLedRuns: ledRuns,
    update: updateCostOf(rollup, group.settling, 1_000 * blockTime, usualMarket(feeAt(0)))
  })
  return { printed: Number(day.profit), earned: Number((yield* run(setting)).provers[0]!.profitPerDay) }
})

const companies = {
  "alone": { provers: 1 },
  "one of three": { provers: 3 },
  "one of three with led runs": { provers: 3, ledRuns: true }
}

const cases = Object.entries(companies).flatMap(([company, given]) =>
  [false, true].flatMap((merges) =>
    [0.1, 1, 10].map((baseFee) => ({
      ...given,
      merges,
      baseFee,
      name: `${company}, ${merges ? "merged" : "Groth16"}, ${baseFee} gwei`
    }))
  )
)

export const outlook: Part = (usual) =>
  Effect.forEach(cases, (each) =>
    Effect.map(printedAndEarned(usual, each), ({ earned, printed }) => {
      return {
        id: `${each.name}: error of the printed profit`,
        value: 100 * Math.abs(printed / earned - 1),
        unit: "%",
        atMost: 20
      }
    }))
