/**
 * What follows from the answers to `lignum configure`, before it writes them.
 */
import { Duration, Effect, type FileSystem, Schema, Struct } from "effect"
import { ProverPrice, Wei } from "../../domain/Amount.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { isDevelopmentChain, isPublicTestnet } from "../../domain/DevelopmentChain.ts"
import type { RiseTerms } from "../../domain/fees/CostRise.ts"
import { assumedSpeed } from "../../domain/source/Sizing.ts"
import { ConfigurationUnusable } from "../../platform/config/ConfigurationFile.ts"
import { readSystem } from "../../proofs/KeyFolder.ts"
import { usualFlagAfter } from "../../prover/node/NodeConfig.ts"
import type { Fact } from "../../rollup/config/Fact.ts"
import { applyMarket } from "../../rollup/config/MarketChecks.ts"
import { withExpectedRules } from "../../rollup/config/MarketTerms.ts"
import type { RollupFile } from "../../rollup/config/RollupFile.ts"
import { assumedFacts, readSpeed, sourceWorkload } from "../../rollup/config/Workload.ts"
import { capFacts } from "../../rollup/forecast/CapFacts.ts"
import { type FirstDay, firstDayFacts, firstDayOf } from "../../rollup/forecast/FirstDay.ts"
import { forecastRollup, type Plan } from "../../rollup/forecast/Forecast.ts"
import { presentGas } from "../../rollup/forecast/GasPrice.ts"
import { proposeRise, reserveFact, withRise } from "../../rollup/forecast/Reserve.ts"
import { withBestLead } from "../../rollup/forecast/Runs.ts"
import { bondFact, proposeBond, ruleGasFacts, sharingFacts } from "../../rollup/forecast/Sharing.ts"
import { stallWarnings } from "../../rollup/forecast/Stall.ts"
import { idleWarnings, proposeIdle, voteFacts, withIdle } from "../../rollup/forecast/VoteTime.ts"
import { priceForWorkers } from "../../rollup/forecast/WorkerPrice.ts"
import { worstDayFacts } from "../../rollup/forecast/WorstDay.ts"
import { hasMock } from "./keyWarnings.ts"
import { testnetBond } from "./recommended.ts"

interface DraftPreview {
  readonly rise: RiseTerms
  readonly bond: bigint
  readonly signalIdle: Duration.Duration | undefined
  /** Only on a testnet, where ether is hard to get. */
  readonly firstDay: FirstDay | undefined
  readonly facts: ReadonlyArray<Fact>
  readonly warnings: ReadonlyArray<string>
}

/** The draft's sizes do not depend on its price, so they stay. */
export const withWorkerPrice = Effect.fnUntraced(function*(
  draft: RollupFile,
  keys: string,
  hourlyCost: bigint
): Effect.fn.Return<RollupFile, ConfigurationUnusable, FileSystem.FileSystem> {
  const speed = { ...assumedSpeed, ...yield* readSpeed(keys) }
  const floor = priceForWorkers(hourlyCost, speed, draft.blockGas, draft.parameters.shares)
  if (Schema.is(ProverPrice)(floor)) return { ...draft, price: { ...draft.price, floor } }
  const reason = "it gives a price that is too large for the contracts. Check its unit, and the manifest's `gasPerSecond`"
  return yield* new ConfigurationUnusable({ path: "--worker-cost", reason })
})

const withBond = (plan: Plan, bond: bigint): Plan => {
  const parameters = new ProtocolParameters({ ...plan.terms.parameters, bond: Wei.make(bond) })
  return { ...plan, terms: { ...plan.terms, parameters } }
}

/** Fails if the contracts would refuse the values. */
export const previewDraft = Effect.fnUntraced(function*(
  draft: RollupFile,
  keys: string,
  reserveDays: number,
  isRecommended: boolean
): Effect.fn.Return<DraftPreview, Error, FileSystem.FileSystem> {
  const system = yield* readSystem(keys)
  const speed = yield* readSpeed(keys)
  yield* applyMarket("these answers", draft, system)
  const l1 = yield* presentGas(draft.l1)
  const usual = withExpectedRules(draft, system, l1.fork)
  const signalIdle = proposeIdle(usual.parameters, speed.encodeTime)
  const terms = withIdle(usual, signalIdle)
  const drafted: Plan = {
    terms,
    account: draft.l1,
    hasSource: true,
    schedule: draft.source?.schedule,
    workload: sourceWorkload(terms, system, speed, l1.fork),
    ...l1,
    mindsGas: !isDevelopmentChain(draft.l1.chainId)
  }
  const rise = proposeRise(drafted, reserveDays)
  const plan = { ...drafted, terms: withRise(terms, rise) }
  const { cost, facts, sizing, warnings } = forecastRollup(plan)
  const isTestnet = isPublicTestnet(draft.l1.chainId)
  const bond = isTestnet && isRecommended ? testnetBond : proposeBond(terms.parameters, cost.proverFees)
  const firstDay = isTestnet ? firstDayOf(withBond(plan, bond), yield* hasMock(keys)) : undefined
  const ruleGas = ruleGasFacts(terms, l1.fork, (ledRuns, fork) => {
    const market = { ...Struct.omit(draft.market!, ["patience"]), ledRuns }
    const workload = sourceWorkload({ ...draft, market }, system, speed, fork)!
    return ledRuns ? withBestLead(workload, Duration.toMillis(draft.settleWithin!)) : workload
  })
  return {
    rise,
    bond,
    signalIdle,
    firstDay,
    facts: [
      ...facts,
      ...capFacts(plan),
      ...worstDayFacts(plan),
      ...voteFacts(plan.terms, Duration.sum(usualFlagAfter, draft.source!.signalDelay)),
      reserveFact(plan.terms),
      ...assumedFacts(speed),
      ...sharingFacts(rulesOf(terms.parameters)),
      ...ruleGas,
      bondFact(terms.parameters, bond),
      ...firstDay === undefined ? [] : firstDayFacts(firstDay, plan)
    ],
    warnings: [...sizing?.warnings ?? [], ...warnings, ...stallWarnings(plan), ...idleWarnings(terms, speed.encodeTime)]
  }
})
