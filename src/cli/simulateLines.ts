/**
 * The answers of `lignum simulate` as text.
 */
import { gwei } from "../domain/Ether.ts"
import type { Answer, CaseAnswer, Verdict } from "../laboratory/market/Answer.ts"
import { usersPay } from "../laboratory/market/Books.ts"
import type { Figure } from "../laboratory/market/Chart.ts"
import { rowsOf } from "../laboratory/market/ReportPage.ts"
import { readRows } from "../laboratory/market/Summary.ts"
import { threeDigits, timeOf } from "../laboratory/market/Wording.ts"
import { table } from "./output.ts"

type Money = (wei: bigint) => string

const settledOf = ({ blocks, settledBlocks }: Verdict): string => {
  return `${(100 * settledBlocks / Math.max(blocks, 1)).toFixed(1)} %`
}

const verdictOf = (run: Verdict): string => `${run.isLate ? "late" : "live"}${run.losesMoney ? ", at a loss" : ""}`

const rowsFor = ({ cases, seconds }: Answer, money: Money): ReadonlyArray<ReadonlyArray<string>> => {
  const row = (label: string, cell: (each: CaseAnswer) => string) => [label, ...cases.map(cell)]
  const aDay = (count: number) => threeDigits(count * 86_400 / seconds)
  return [
    row("base fee", ({ name }) => name),
    row("the rollup is", verdictOf),
    row("blocks settled", settledOf),
    row("users wait, median", ({ medianWait }) => timeOf(medianWait)),
    row("users wait, longest", ({ longestWait }) => timeOf(longestWait)),
    row(
      "a revert is possible",
      ({ revertPossibleAt }) => revertPossibleAt === null ? "never" : `after ${timeOf(revertPossibleAt)}`
    ),
    row("a block costs its users", ({ perBlock }) => money(usersPay(perBlock))),
    row("  prover fees", ({ perBlock }) => money(perBlock.proverFees)),
    row("  settlement fund", ({ perBlock }) => money(perBlock.settlement)),
    row("  checkpoints", ({ perBlock }) => money(perBlock.checkpoints)),
    row("highest price, in floors", ({ highestPrice }) => threeDigits(highestPrice)),
    row("updates a day", ({ updates }) => aDay(updates)),
    row("redundant proofs a day", ({ redundantProofs }) => aDay(redundantProofs)),
    ...cases[0]!.provers.map(({ count, name }, i) =>
      row(
        `profit a day, ${name}${count > 1 ? ` (each of ${count})` : ""}`,
        ({ provers }) => money(provers[i]!.profitPerDay)
      )
    )
  ]
}

const adviceLines = (money: Money) => (answer: CaseAnswer): ReadonlyArray<string> => {
  const { changed, changes, isLate, losesMoney, name } = answer
  if (changed === null) {
    return isLate || losesMoney
      ? ["", `${name}: no parameter helps. See the limits in docs/spec/mechanism.md.`]
      : []
  }
  const { longestWait, perBlock, provers } = changed
  const least = provers.map(({ profitPerDay }) => profitPerDay).reduce((a, b) => a < b ? a : b)
  return [
    "",
    `${name}: change these`,
    ...table(
      changes.map(({ because, field, file, value }) => [`  ${file}`, field, JSON.stringify(value), because])
    ),
    `  The rollup is then ${verdictOf(changed)}. Users wait at most ${timeOf(longestWait)}, and pay ` +
    `${money(usersPay(perBlock))} a block. The lowest profit is ${money(least)} a day.`
  ]
}

export const answerLines = (answer: Answer): ReadonlyArray<string> => {
  const { cases, etherPrice, liveUpTo, notes, paysUpTo, provingCost, provingTime, seconds, system } = answer
  const money: Money = (wei) => threeDigits(Number(wei) / 1e18 * etherPrice)
  return [
    `${timeOf(seconds)} with ${system}. Amounts are in your currency, at ${threeDigits(etherPrice)} for an ether.`,
    `Proving a block takes ${timeOf(provingTime)} and costs ${money(provingCost)}.`,
    ...table(readRows(answer.read)),
    ...notes,
    "",
    liveUpTo.limitedBy === "maxBlocks"
      ? "Blocks can come faster than updates of settling.maxBlocks, at any base fee."
      : `The rollup is live up to a base fee of ${gwei(liveUpTo.baseFee, 3)}. ` +
        `The limit is the nodes' settling.${liveUpTo.limitedBy}.`,
    paysUpTo === 0n
      ? "At the floor, provers lose money at any base fee."
      : `At the floor, provers earn money up to a base fee of ${gwei(paysUpTo, 3)}.`,
    "",
    ...table(rowsFor(answer, money)),
    ...cases.flatMap(adviceLines(money))
  ]
}

export const figureLines = ({ caption, charts, title }: Figure): ReadonlyArray<string> => [
  title,
  caption,
  ...charts.flatMap((chart) => ["", `${chart.title} (${chart.y.label})`, ...table(rowsOf(chart))])
]
