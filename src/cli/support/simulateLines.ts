/**
 * The answers of `lignum simulate` as text.
 */
import type { Answer, CaseAnswer } from "../../laboratory/market/Answer.ts"
import { type Figure, rowsOf } from "../../laboratory/market/Chart.ts"
import * as Summary from "../../laboratory/market/AnswerText.ts"
import { table } from "./output.ts"

const section = (title: string, lines: ReadonlyArray<string>): ReadonlyArray<string> => {
  return lines.length === 0 ? [] : ["", title, ...lines.map((line) => `  ${line}`)]
}

const adviceLines = ({ changed, changes, name }: CaseAnswer): ReadonlyArray<string> => {
  if (changed === null) return []
  const result = `The rollup is then ${Summary.stateOf(changed)}.`
  return section(`${name}: change these`, [...table(Summary.changeRows(changes)), result])
}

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

export const figureLines = ({ caption, charts, title }: Figure): ReadonlyArray<string> => [
  title,
  caption,
  ...charts.flatMap((chart) => ["", `${chart.title} (${chart.y.label})`, ...table(rowsOf(chart))])
]
