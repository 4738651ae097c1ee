/**
 * What `lignum price` prints about an outlook.
 */
import { sumOf } from "../../domain/Amount.ts"
import { inOneUnit } from "../../domain/AmountText.ts"
import { countText, type Unit } from "../../domain/BatchWords.ts"
import { countOf } from "../../domain/CountText.ts"
import { gwei, shortAmount } from "../../domain/Ether.ts"
import { gasText } from "../../domain/Gas.ts"
import { earnedIn, type Outlook, type OutlookOptions } from "../../domain/planning/pay/Outlook.ts"
import { spanText } from "../../domain/SpanText.ts"
import { table } from "../support/output.ts"
import type { Work } from "./otherWork.ts"
import { isSmallSample } from "./sample.ts"
import type { Speed } from "./speed.ts"

/** Formats milliseconds as seconds, like "16.5 s", or as a longer span from two minutes on. */
const timeText = (time: number): string => time < 120_000 ? `${Number((time / 1_000).toFixed(1))} s` : spanText(time)

/** The inputs of an update's cost. Fees are in wei per gas. */
export interface GasAssumptions {
  readonly updateGas: bigint
  readonly gasOrigin: string
  readonly baseFee: bigint
  /** What the node offers first, and what the provider suggests, within the node's limits. */
  readonly priorityFee: bigint
  readonly suggestedPriorityFee: bigint
}

/** Returns the table rows for an update's L1 gas, the base fee and the priority fee, each with its origin. */
const gasRows = (
  { baseFee, gasOrigin, priorityFee, suggestedPriorityFee, updateGas }: GasAssumptions
): ReadonlyArray<ReadonlyArray<string>> => [
  ["L1 update", gasText(Number(updateGas)), gasOrigin],
  ["base fee", gwei(baseFee, 3), "as in L1's newest block"],
  [
    "priority fee",
    gwei(priorityFee, 3),
    priorityFee < suggestedPriorityFee
      ? `the node's first offer, as an update loses money at the provider's ${gwei(suggestedPriorityFee, 3)}`
      : "as the provider suggests, within the node's limits"
  ]
]

/**
 * Formats the forecast's assumptions as a table: sample, traffic, proving speed and L1 gas. Warns of a small sample.
 */
export const assumptionLines = (
  facts: OutlookOptions,
  speed: Speed,
  l1: GasAssumptions,
  unit: Unit
): ReadonlyArray<string> => {
  const { blockTime, headers } = facts
  const { areWorkersOffered, isMeasured, merge, mergeWork, submission, workers, workerTime } = speed
  const gas = Number(sumOf(headers.map(({ proverGasUsed }) => proverGasUsed))) / headers.length
  const workRow = (name: string, { blocks, isAssumed }: Work): ReadonlyArray<string> => [
    name,
    workerTime > 0 ? timeText(blocks * workerTime) : `${Number(blocks.toPrecision(2))} ${unit.one} proofs`,
    isAssumed ? "assumed" : "by the proving-key folder's times"
  ]
  const machine = [
    ["workers", String(workers), areWorkersOffered ? "as your prover states" : "by proving.workers, or --workers"],
    [`${unit.one} proof`, timeText(workerTime), `for one worker, as ${isMeasured ? "measured" : "you state"}`]
  ]
  const rows = [
    ["sample", countText(headers.length, unit), `over ${timeText(headers.length * blockTime)}`],
    ["traffic", gasText(gas), `in a ${unit.one}, every ${timeText(blockTime)}`],
    ...workerTime > 0 ? machine : [],
    ...mergeWork ? [workRow("merge", merge)] : [],
    ...submission.blocks > 0 ? [workRow("final proof", submission)] : [],
    ...gasRows(l1)
  ]
  const caution = "WARN the sample is too small to stand for a day. Run this again later."
  return [
    "Assumptions:",
    ...table(rows).map((row) => `  ${row}`),
    ...isSmallSample(headers.length, blockTime) ? [caution] : []
  ]
}

/**
 * Formats a table of the proofs per hour, the cost per proof and per prover gas, the earnings and the break-even price.
 */
export const outlookLines = (
  { costPerHour, proofTime }: OutlookOptions,
  outlook: Outlook,
  unit: Unit
): ReadonlyArray<string> => {
  const { breakEvenPrice, costPerProof, earnedPerProof, price, proofsPerHour, proverGas, reservationPrice } = outlook
  const perGas = inOneUnit(price, breakEvenPrice, reservationPrice)
  const perProof = inOneUnit(costPerProof, earnedPerProof)
  const breakEven = breakEvenPrice === 0n
    ? `none: the least pay of a ${unit.one} already covers your costs`
    : `a price of ${perGas(breakEvenPrice)} per prover gas, at which a day has no profit. It is ${perGas(price)} now`
  return table([
    [
      "proofs",
      proofsPerHour === null
        ? "without a limit"
        : `${proofsPerHour} an hour, one in ${(proofTime / 1_000).toFixed(1)} s`
    ],
    ["cost", `${perProof(costPerProof)} for a proof${costPerHour > 0n ? `, ${shortAmount(costPerHour)} an hour` : ""}`],
    ["your cost", `${perGas(reservationPrice)} per prover gas, for ${unit.many} of ${proverGas} prover gas`],
    ["earnings", `${perProof(earnedPerProof)} for a proof, which is its share of the ${unit.one}'s pay`],
    ["break-even", breakEven]
  ])
}

/** Formats a table of a day's expected earnings and costs. */
export const dayLines = (
  { otherProvers = 0, update }: OutlookOptions,
  { day }: Outlook,
  unit: Unit
): ReadonlyArray<string> => {
  const { blocks, earnings, gas, proving } = day
  const amount = inOneUnit(earnedIn(day), gas, proving)
  const company = otherProvers === 0 ? "as the only prover" : `beside ${countOf(otherProvers, "other prover")}`
  const rows = [
    [`  ${blocks} ${unit.many}`, amount(earnings.blocks)],
    ["  merges", amount(earnings.merges)],
    ["  updates", amount(earnings.updates)],
    ["  redundant proofs", amount(earnings.secondProofs)],
    ["  earned", amount(earnedIn(day))],
    ["  refunds less L1 gas", amount(-gas)],
    ["  proving", amount(-proving)]
  ]
  return [
    `A day ${company}, at the present price and a base fee of ${gwei(update?.cover.baseFee ?? 0n, 3)}:`,
    ...table(rows)
  ]
}

/**
 * Returns the configuration that skips unprofitable blocks. It replaces the section that `init` has written, so it
 * repeats that section's setting.
 */
export const skippingLines = (reservationPrice: bigint, unit: Unit): ReadonlyArray<string> => [
  `To also skip ${unit.many} that pay less, add this to the configuration:`,
  `  "work": { "reservationPrice": "${reservationPrice}", "unblockAtLoss": true }`,
  `With unblockAtLoss, it still proves them at a loss once newer ${unit.many} pay enough.`
]
