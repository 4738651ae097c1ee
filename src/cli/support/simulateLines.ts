/**
 * The answers of `lignum simulate` as text.
 */
import type { Answer, CaseAnswer } from "../../laboratory/market/Answer.ts"
import { type Figure, rowsOf } from "../../laboratory/market/Chart.ts"
import * as Summary from "../../laboratory/market/AnswerText.ts"
import { table } from "./output.ts"

/** Returns a blank line, the title and the indented lines, or nothing if there are no lines. */
const section = (title: string, lines: ReadonlyArray<string>): ReadonlyArray<string> => {
  return lines.length === 0 ? [] : ["", title, ...lines.map((line) => `  ${line}`)]
}

/**
 * Formats the setting changes recommended for a simulated case, and the rollup's state with them. Empty if there are
 * none.
 */
const adviceLines = ({ changed, changes, name }: CaseAnswer): ReadonlyArray<string> => {
  if (changed === null) return []
  const result = `The rollup is then ${Summary.stateOf(changed)}.`
  return section(`${name}: change these`, [...table(Summary.changeRows(changes)), result])
}

/**
 * Formats a simulation's result: verdict, table of service and costs, recommended changes, forecast, inputs and notes.
 */
export const answerLines = (answer: Answer): ReadonlyArray<string> => [
  Summary.verdictOf(answer),
  ...Summary.limitsOf(answer),
  "",
  ...table([Summary.headerOf(answer), ...Summary.serviceRows(answer), ...Summary.costRows(answer)]),
  ...answer.cases.flatMap(adviceLines),
  ...section("Forecast", table(answer.forecast.facts)),
  ...section("Read", table(Summary.readRows(answer.read))),
  ...section("Assumed", table(Summary.assumedRows(answer))),
  ...section("Notes", answer.notes)
]

/** Formats a figure as text: its title, its caption, and a table of each chart's data. */
export const figureLines = ({ caption, charts, title }: Figure): ReadonlyArray<string> => [
  title,
  caption,
  ...charts.flatMap((chart) => ["", `${chart.title} (${chart.y.label})`, ...table(rowsOf(chart))])
]
