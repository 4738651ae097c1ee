/**
 * What `lignum price` prints about an outlook.
 */
import type { Unit } from "../../domain/BatchWords.ts"
import { countOf } from "../../domain/CountText.ts"
import { gwei, shortAmount } from "../../domain/Ether.ts"
import { earnedIn, type Outlook, type OutlookOptions } from "../../domain/planning/Outlook.ts"
import { table } from "../output.ts"

const signed = (wei: bigint): string => wei < 0n ? `-${shortAmount(-wei)}` : shortAmount(wei)

export const outlookLines = ({ costPerHour, proofTime }: OutlookOptions, outlook: Outlook, unit: Unit): ReadonlyArray<string> => {
  const { breakEvenPrice, costPerProof, earnedPerProof, price, proofsPerHour, proverGas, reservationPrice } = outlook
  const breakEven = breakEvenPrice === 0n
    ? `none: the least pay of a ${unit.one} already covers your costs`
    : `a price of ${shortAmount(breakEvenPrice)} per prover gas, at which a day has no profit. It is ${shortAmount(price)} now`
  return table([
    ["proofs", proofsPerHour === null ? "without a limit" : `${proofsPerHour} an hour, one in ${(proofTime / 1_000).toFixed(1)} s`],
    ["cost", `${shortAmount(costPerProof)} for a proof${costPerHour > 0n ? `, ${shortAmount(costPerHour)} an hour` : ""}`],
    ["your cost", `${shortAmount(reservationPrice)} per prover gas, for ${unit.many} of ${proverGas} prover gas`],
    ["earnings", `${shortAmount(earnedPerProof)} for a proof, which is its share of the ${unit.one}'s pay`],
    ["break-even", breakEven]
  ])
}

export const dayLines = ({ otherProvers = 0, update }: OutlookOptions, { day }: Outlook, unit: Unit): ReadonlyArray<string> => {
  const { blocks, earnings, gas, profit, proving } = day
  const company = otherProvers === 0 ? "as the only prover" : `beside ${countOf(otherProvers, "other prover")}`
  const rows = [
    [`  ${blocks} ${unit.many}`, shortAmount(earnings.blocks)],
    ["  merges", shortAmount(earnings.merges)],
    ["  updates", shortAmount(earnings.updates)],
    ["  second proofs", shortAmount(earnings.secondProofs)],
    ["  earned", shortAmount(earnedIn(day))],
    ["  L1 gas, less refunds", signed(-gas)],
    ["  proving", signed(-proving)]
  ]
  return [
    `A day ${company}, at the present price and a base fee of ${gwei(update?.cover.baseFee ?? 0n, 3)}:`,
    ...table(rows),
    profit >= 0n ? `Proving pays: expect a profit of ${shortAmount(profit)} a day.` : `Proving does not pay: expect a loss of ${shortAmount(-profit)} a day.`
  ]
}
