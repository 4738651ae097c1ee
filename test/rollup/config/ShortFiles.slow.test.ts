/** Random short files for a chain with real money. Each is refused with a cause, or has a bounded worst day. */
import { Effect, Result } from "effect"
import { expect, it } from "vitest"
import { rulesOf } from "../../../src/domain/contracts/MarketRules.ts"
import { atPaceOf, maxHonestDayCost } from "../../../src/domain/fees/HonestDay.ts"
import { timesTraffic } from "../../../src/domain/source/Traffic.ts"
import { draftOf } from "../../../src/laboratory/market/Draft.ts"
import { drawsOf } from "../../../src/laboratory/market/Draws.ts"
import { documentOf } from "../../../src/platform/config/ConfigurationFile.ts"
import { withExpectedRules } from "../../../src/rollup/config/MarketTerms.ts"
import { priceWarnings } from "../../../src/rollup/config/Mistakes.ts"
import { reviewSizes } from "../../../src/rollup/config/SizingReview.ts"
import { sizesOf, wishesOf, workloadOf } from "../../../src/rollup/config/Workload.ts"
import { refusalsOf } from "../../../src/rollup/deploy/Refusals.ts"
import { costOf, loadOf } from "../../../src/rollup/forecast/Forecast.ts"

const caseOf = (seed) => {
  const draws = drawsOf(seed, "short files")
  let drawn = 0
  const pick = (...choices) => choices[Math.floor(draws(drawn++) * choices.length)]
  const rarely = (...choices) => draws(drawn++) < 0.12 ? pick(...choices) : undefined
  const hasSource = pick(true, true, false)
  const sizes = {
    blockGas: pick(22_000, 3e7, 9e7, 6e8),
    blockTime: pick("2 seconds", "12 seconds", "1 minute"),
    checkpointInterval: pick(4, 64)
  }
  const json = {
    l1: { chainId: 1 },
    ...hasSource && { source: { kind: pick("evm", "command") }, settleWithin: rarely("5 minutes", "2 hours") },
    ...hasSource ? rarely(sizes) : sizes,
    price: {
      floor: pick(undefined, "0.001 gwei", "0.001 gwei", "0.01 gwei", "20 gwei"),
      ceiling: rarely("1 ETH"),
      backlog: rarely(true)
    },
    market: rarely(
      "none",
      { ledRuns: false },
      { assignedBlocks: true },
      { signalIdle: "1 second" },
      { highestBaseFee: "500 gwei" }
    ),
    parameters: rarely({ bonusCap: "1 ETH" }, { signalMax: 1.5 }, { bond: "2 ETH" })
  }
  const traffic = { blockTime: pick(250, 2_000, 12_000), gas: [pick(0, 3e5, 2e6, 15e6)] }
  const system = { id: "own", merges: true, maxBlocks: pick(16, 128) }
  const speed = pick({}, { maxBlockGas: 95e6 })
  return {
    json: JSON.parse(JSON.stringify(json)),
    known: { traffic: hasSource ? Result.succeed(traffic) : undefined, system: Result.succeed(system), speed }
  }
}

/** As `deploy` judges it. Fails with the cause. */
const judge = ({ json, known }) =>
  Result.flatMap(
    Effect.runSync(
      Effect.result(Effect.mapError(draftOf(documentOf("rollup.json", json), known), ({ reason }) => reason))
    ),
    ({ terms: stated }) => {
      const system = known.system.success
      const terms = withExpectedRules(
        { ...stated, source: stated.source && { ...stated.source, traffic: undefined } },
        system
      )
      const workload = known.traffic && workloadOf(terms, known.traffic.success, system, known.speed)
      const sizing = workload && reviewSizes(workload, sizesOf(terms), wishesOf(terms, false))
      const mistakes = [...priceWarnings(terms.price.floor, terms.blockGas, workload !== undefined)]
      const [reason] = refusalsOf({
        file: { ...terms, l1: json.l1 },
        waivesGovernor: true,
        systems: [system],
        speed: known.speed,
        sizing,
        findings: [],
        mistakes
      })
      return reason === undefined ? Result.succeed({ terms, workload }) : Result.fail(reason)
    }
  )

it("300 short files", () => {
  const judged = Array.from({ length: 300 }, (_, seed) => ({ seed, ...caseOf(seed) })).map((each) => ({
    ...each,
    verdict: judge(each)
  }))
  const accepted = judged.filter(({ verdict }) => Result.isSuccess(verdict))
  expect(Math.min(accepted.length, judged.length - accepted.length)).toBeGreaterThan(60)

  for (const { seed, verdict } of judged) {
    if (Result.isFailure(verdict))
      expect(verdict.failure, `seed ${seed} names a field`).toMatch(/`[a-zA-Z.]+`|`maxBlocks`/)
  }
  for (const { json, seed, verdict: { success: { terms, workload } } } of accepted) {
    const { blockGas, parameters, price } = terms
    const hasSource = workload !== undefined
    if (hasSource || json.price.ceiling === undefined)
      expect(price.ceiling, `seed ${seed}`).toBeLessThanOrEqual(8n * price.floor)
    expect(parameters.bonusCap, `seed ${seed}`).toBeLessThanOrEqual(price.floor * BigInt(blockGas) / 4n)

    // The default daily limit pays an honest day at the ceiling, the highest base fee and ten times the traffic.
    const busy = workload && { ...workload, traffic: timesTraffic(workload.traffic, 10) }
    const limit = maxHonestDayCost(atPaceOf({ ...terms, ...price, hasSource }, loadOf({ terms, workload }).blocks))
    const dear = { ...terms, price: { floor: price.ceiling }, ...!hasSource && { blockGas: 2 * blockGas } }
    const gasPrice = { baseFee: rulesOf(parameters).refundMaxBaseFee, priorityFee: 0n }
    const { proverFees, refunds, topUps } = costOf({ terms: dear, workload: busy, gasPrice })
    expect(proverFees + refunds + topUps, `seed ${seed}`).toBeLessThanOrEqual(limit)
  }
})
