/**
 * Forecasts the share of updates that get a redundant proof, and the workers that those proofs take.
 *
 * By default, it assumes that the price leaves provers no profit. A higher price moves the share towards the figure for
 * free proofs. `lignum simulate` passes its scenario's cost instead.
 */
import { countOf } from "../../domain/CountText.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import type { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { gwei } from "../../domain/Ether.ts"
import { type CallGas, redundantGas } from "../../domain/fees/CallGas.ts"
import type { DailyCost, DailyLoad } from "../../domain/fees/DailyCost.ts"
import { redundancyRate } from "../../domain/fees/RedundancyRate.ts"
import type { GasMarket } from "../../domain/outbox/GasPolicy.ts"
import { blocksThatFit } from "../../domain/settling/TurnPlan.ts"
import { shareText } from "../../domain/ShareText.ts"
import { type Forecast, proofsOfEach, provingTime, workerLoad, type Workload } from "../../domain/source/Sizing.ts"
import { day, spanText } from "../../domain/SpanText.ts"
import type { Fact } from "../config/Fact.ts"

/** The provers that a forecast assumes. */
export interface Provers {
  readonly count: number
  /** The cost that they have saved, in wei for each unit of prover gas. Without one, a node counts only L1's gas. */
  readonly costPerGas: bigint
}

export interface RedundancyBasis {
  readonly parameters: ProtocolParameters
  readonly load: DailyLoad
  readonly cost: DailyCost
  readonly gas: Pick<CallGas, "block" | "redundant" | "redundantBlock">
  readonly gasPrice: GasMarket
  /** Undefined unless the traffic of a source is known. A holder is then taken to have time for every block. */
  readonly work: { readonly workload: Workload; readonly usual: Forecast } | undefined
  /** Default: three provers, whose price has no profit in it, as that of `--worker-cost`. */
  readonly provers: Provers | undefined
}

export interface RedundancyForecast {
  /** The part of all updates that get a redundant proof, from 0 to 1. */
  readonly share: number
  readonly facts: ReadonlyArray<Fact>
}

/** The number of provers that a forecast assumes by default. */
const defaultProverCount = 3

/** Returns the share of an update that a holder proves again. In the open race, it was paid for some blocks already. */
const provenPartOf = ({ load, parameters, work }: RedundancyBasis, provers: number): number => {
  if (provers < 2) return 0
  const paying = rulesOf(parameters).leadTime ? 1 : 1 - 1 / provers
  if (work === undefined) return paying
  const { usual, workload: { speed, system } } = work
  const blocks = load.blocks / load.updates
  const host = { workers: Math.ceil(usual.workers / provers), pace: provingTime(speed, usual.batch.gas) }
  const assembly = (system.merges ? (blocks - 1) * speed.mergeTime : 0) + speed.encodeTime
  const inTime = blocksThatFit({ hosts: [host], assembly }, 1_000 * parameters.redundancyWindow) / blocks
  // No leaf of the update's own proof system can be copied into a proof of another one.
  return parameters.crossSystemRedundancy && inTime < 1 ? 0 : Math.min(paying, inTime)
}

/**
 * Returns the share of updates that get a redundant proof.
 *
 * @param provingCost of a day's blocks
 */
const shareOf = (basis: RedundancyBasis, provenPart: number, provingCost: bigint): number => {
  const { cost, gas, gasPrice, load, parameters } = basis
  const perUpdate = (daily: bigint): bigint => BigInt(Math.round(Number(daily) / load.updates))
  return redundancyRate({
    prize: perUpdate((cost.proverFees + cost.topUps) * BigInt(parameters.shares.redundancy) / 10_000n),
    gasCost: redundantGas(gas, Math.round(load.blocks / load.updates)) * (gasPrice.baseFee + gasPrice.priorityFee),
    provingCost: perUpdate(provingCost),
    provenPart,
    updateInterval: day / load.updates,
    window: 1_000 * parameters.redundancyWindow,
    rollover: rulesOf(parameters).rollover
  })
}

/**
 * Estimates the wei that proving a day's blocks once costs: from the provers' cost per gas, or else as if the fees left
 * no profit.
 */
const dailyProvingCost = ({ cost, load, parameters, provers }: RedundancyBasis): bigint => {
  if (provers !== undefined) return provers.costPerGas * BigInt(Math.round(load.proverGas))
  const paidOut = Number(cost.proverFees) * (1 - parameters.shares.reserve / 10_000)
  return BigInt(Math.round(paidOut * workerLoad / proofsOfEach))
}

/**
 * Returns the row with the number of workers that redundant proofs take.
 *
 * @param provenPart of the blocks of an update that gets a redundant proof
 */
const workersFact = ({ latencyWorkers, workers }: Forecast, share: number, provenPart: number): Fact => {
  const needed = (part: number): number => Math.min(Math.ceil(part * latencyWorkers), workers - latencyWorkers)
  const expected = needed(share * provenPart)
  const most = needed(provenPart)
  const ifAll = most === expected ? "" : `, or ${most} if every update got one`
  const rest = latencyWorkers + expected < workers ? ". The rest are spare" : ""
  return ["  for redundancy", expected.toLocaleString("en"), `make the expected redundant proofs${ifAll}${rest}`]
}

/** Returns the expected share of updates that get a redundant proof, and the forecast's rows on it. */
export const forecastRedundancy = (basis: RedundancyBasis): RedundancyForecast => {
  const { cost, gasPrice, load, parameters, provers, work } = basis
  const count = provers?.count ?? defaultProverCount
  const provenPart = provenPartOf(basis, count)
  const provingCost = dailyProvingCost(basis)
  const share = shareOf(basis, provenPart, provingCost)

  const pace = share > 0 && share < 1 ? `: one every ${spanText(day / load.updates / share)}` : ""
  const systems = parameters.crossSystemRedundancy ? " with two proof systems" : ""
  const atNoCost = shareText(shareOf(basis, provenPart, 0n))
  const costPart = Math.round(100 * Number(provingCost) / Number(cost.proverFees + cost.topUps))
  const costs = atNoCost === shareText(share)
    ? ""
    : `, whose proofs cost ${costPart} % of the fees. With free proofs: ${atNoCost}`
  const facts: ReadonlyArray<Fact> = [
    ...work === undefined ? [] : [workersFact(work.usual, share, provenPart)],
    ["redundant proofs", shareText(share), `of the updates, at a base fee of ${gwei(gasPrice.baseFee, 3)}${pace}`],
    ["", "", `that assumes ${countOf(count, "prover")}${systems}${costs}`]
  ]
  return { share, facts }
}
