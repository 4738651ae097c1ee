/**
 * Shows a rollup in a terminal: the verdict, the alarms, and then the figures.
 */
import { frozenCure } from "../../platform/monitor/Health.ts"
import { alarmLines, bold, dim, marked, wrap } from "../../platform/monitor/Terminal.ts"
import {
  moneyFigures,
  progressText,
  proverCells,
  proverColumns,
  proverName,
  proversText,
  roleFigures,
  settlingFigures,
  wayOf
} from "../../rollup/watch/SummaryText.ts"
import type { Status, Summary } from "../../rollup/watch/Status.ts"
import { moment, table } from "./output.ts"
import { withPlainTexts } from "../../platform/errors/PlainText.ts"
import { mockWarning } from "../../domain/MockProofs.ts"

/** Formats a table of the rollup's figures on settlement, money and roles, each with its name, value and note. */
const figureLines = (summary: Summary, chainId: number): ReadonlyArray<string> =>
  table(
    [...settlingFigures(summary), ...moneyFigures(summary), ...roleFigures(summary, chainId)].flatMap((
      { address, name, note, value }
    ) => [
      [dim(name), bold(value), note],
      ...address === undefined ? [] : [[dim(" "), bold(" "), address]]
    ]),
    Infinity
  )

/** Formats a summary line and a table of the provers. Below 120 columns, it shows short names instead of addresses. */
const proverLines = (summary: Summary, chainId: number, columns: number): ReadonlyArray<string> => {
  const rows = summary.provers.map((prover) => {
    const name = columns < 120 ? proverName(prover.address, chainId) : prover.address
    return [name, ...proverCells(summary, prover), prover.isRegistered === false ? "unregistered" : ""]
  })
  const [head = "", ...body] = table([["prover", ...proverColumns(summary), ""], ...rows], Infinity)
  return [`Provers: ${proversText(summary)}.`, ...rows.length === 0 ? [] : [dim(head), ...body]]
}

/**
 * Returns the unwrapped lines of the view: verdict and alarms, then progress, figures and provers once L1 has been
 * read.
 */
const allLines = (status: Status, columns: number): ReadonlyArray<string> => {
  const { alarms, asOf, chainId, isStale, readAt, registry, rollup, verdict } = status
  const top = [
    `${marked[verdict.level](verdict.text)}  ${dim(`rollup ${registry} on chain ${chainId}`)}`,
    ...status.mockProofs ? [mockWarning] : [],
    ...alarmLines(alarms)
  ]
  if (rollup === null || readAt === null) return top
  const cure = status.isFrozen ? ` ${frozenCure}` : ""
  const progress = isStale
    ? `The rollup's state is unknown. The figures are from ${moment(asOf ?? readAt)} UTC.${cure}`
    : progressText(rollup)
  const way = `Last blocks: ${wayOf(rollup).map(([step, height]) => `${step} ${height}`).join(" > ")}`
  return [...top, "", progress, way, "", ...figureLines(rollup, chainId), "", ...proverLines(rollup, chainId, columns)]
}

/** Formats a rollup's status for `lignum watch`, with verdict, alarms, figures and provers, wrapped to `columns`. */
export const watchLines = (status: Status, columns: number): ReadonlyArray<string> => {
  return allLines(withPlainTexts(status), columns).flatMap((line) => wrap(line, columns))
}

/** Cuts the view to the terminal's height, so that the verdict does not scroll away. */
export const fitted = (lines: ReadonlyArray<string>, rows: number): ReadonlyArray<string> => {
  return lines.length <= rows ? lines : [...lines.slice(0, rows - 1), dim("… enlarge the terminal, or use --once")]
}
