/**
 * Writes the answer for a team's rollup as one HTML page, which needs no network and no script.
 */
import { formatGwei } from "viem/utils"
import type { Answer, CaseAnswer, Findings, Values } from "./Answer.ts"
import { type Chart, rowsOf } from "./Chart.ts"
import { chartPicture, escaped } from "./ChartPicture.ts"
import { runCharts } from "./RunCharts.ts"
import * as Summary from "./AnswerText.ts"
import { etherOf } from "./Wording.ts"

const style = `
body { font: 16px/1.5 system-ui, sans-serif; color: #1c1c1c; background: #fff;
  max-width: 66rem; margin: 2rem auto; padding: 0 1rem }
header { border-left: .4rem solid #d55e00; background: #fdf3ec; padding: .75rem 1.25rem }
header.sound { border-color: #009e73; background: #ecf8f3 }
h1 { margin: 0 0 .5rem; font-size: 1.4rem; line-height: 1.3 }
h2 { margin: 2.25rem 0 .5rem; font-size: 1.2rem }
p { margin: .35rem 0; overflow-wrap: anywhere }
pre { background: #f4f4f2; padding: .75rem 1rem; white-space: pre-wrap; overflow-wrap: anywhere; font-size: .85rem }
.table { overflow-x: auto; margin-bottom: 1rem }
table { border-collapse: collapse; font-size: .9rem; font-variant-numeric: tabular-nums }
td, th { padding: .25rem 1.5rem .25rem 0; border-bottom: 1px solid #e3e3e3; text-align: left; vertical-align: top }
td:not(:last-child) { white-space: pre }
.words td:last-child { min-width: 14rem }
.figures :is(td, th):not(:first-child) { text-align: right }
.charts { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(28rem, 100%), 1fr)); gap: 1rem 2rem }
figure { margin: 0 0 1rem; min-width: 0 }
svg { width: 100%; height: auto }
details { font-size: .85rem }
@media (max-width: 48rem) {
  .stacked :is(table, tbody, tr, td) { display: block }
  .stacked tr:first-child { display: none }
  .stacked tr { padding: .4rem 0; border-bottom: 1px solid #e3e3e3 }
  .stacked tr td:nth-child(n) { min-width: 0; padding: 0; border: 0; white-space: normal; overflow-wrap: anywhere; text-align: left }
  .stacked td:first-child { font-weight: 600 }
  .stacked td:empty { display: none }
  .stacked td + td::before { content: attr(data-column) ": "; color: #666 }
}
`

const element = (tag: string, attributes = "") => (text: string): string => {
  return `<${tag}${attributes}>${escaped(text).replace(/`([^`]+)`/g, "<code>$1</code>")}</${tag}>`
}

const paragraph = element("p")

/** On a phone, a `stacked` table shows a row's cells below each other, each with the name of its column. */
const tableOf = (
  kind: "figures" | "words",
  rows: Summary.Rows,
  layout: "stacked" | "scrolling" = "stacked"
): string => {
  const [head = [], ...body] = rows
  const cell = (text: string, i: number): string => {
    return element("td", layout === "stacked" && i > 0 ? ` data-column="${escaped(head[i] ?? "")}"` : "")(text)
  }
  const lines = [head.map(element("th")), ...body.map((row) => row.map(cell))].map((cells) =>
    `<tr>${cells.join("")}</tr>`
  )
  return `<div class="table ${kind} ${layout}" tabindex="0"><table>${lines.join("\n")}</table></div>`
}

const exactFee = (wei: bigint): string => `${formatGwei(wei)} gwei`

const ofFund = (text: (values: Values) => string) => (values: Values): string => {
  return values.highestBaseFee === 0n ? "no fund" : text(values)
}

const fields: ReadonlyArray<readonly [field: string, text: (values: Values) => string, meaning: string]> = [
  ["market.highestBaseFee", ofFund((it) => exactFee(it.highestBaseFee)), "refunds end here; it can never change"],
  ["market.minPot", ofFund((it) => etherOf(it.minPot)), "the least pay for a block; it can never change"],
  ["market.advance", ofFund((it) => etherOf(it.advance)), "what `deploy` pays into the settlement fund"],
  ["reserve", (it) => etherOf(it.reserve), "what `deploy` pays into the reserve for late blocks"],
  ["price.floor", (it) => exactFee(it.floor), "the lowest price of prover gas"],
  ["checkpointInterval", (it) => `${it.checkpointInterval}`, "blocks from one checkpoint to the next"],
  ["settling.blocksPerUpdate", (it) => `${it.blocksPerUpdate}`, "blocks in a usual update"]
]

const adviceOf = ({ changed, changes, name }: CaseAnswer): string => {
  if (changed === null) return ""
  return paragraph(`With these changes, the simulation "${name}" is ${Summary.stateOf(changed)}:`) +
    tableOf("words", [["file", "field", "value", "why"], ...Summary.changeRows(changes)])
}

const valuesOf = ({ cases }: Answer): string => {
  const columns = [
    { name: "your file", values: cases[0]!.values },
    ...cases.flatMap(({ changed, name }) => changed === null ? [] : [{ ...changed, name: `${name}, changed` }])
  ]
  return tableOf("words", [
    ["field", ...columns.map(({ name }) => name), "meaning"],
    ...fields.map(([field, text, meaning]) => [field, ...columns.map(({ values }) => text(values)), meaning])
  ])
}

const figureOf = (chart: Chart): string => {
  const numbers = `<details><summary>The numbers</summary>${tableOf("figures", rowsOf(chart), "scrolling")}</details>`
  return `<figure>${chartPicture(chart)}${numbers}</figure>`
}

/** @param command the command line that repeats the runs */
export const reportPage = ({ answer, courses }: Findings, command: string): string => `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Your rollup, simulated by lignum</title>
<style>${style}</style>
</head>
<body>
<main>
<header${answer.cases.every(Summary.isSound) && answer.warnings.length === 0 ? ` class="sound"` : ""}>
${element("h1")(Summary.verdictOf(answer))}
${Summary.limitsOf(answer).map(paragraph).join("\n")}
</header>
<h2>Values to deploy</h2>
${answer.cases.map(adviceOf).join("")}
${paragraph("These values include those that `deploy` derives:")}
${valuesOf(answer)}
${tableOf("words", [["forecast", "for the file", "in detail"], ...answer.forecast.facts])}
<h2>Daily cost</h2>
${tableOf("figures", [Summary.headerOf(answer), ...Summary.costRows(answer)])}
<h2>Fees and waits</h2>
<div class="charts">${runCharts({ answer, courses }).map(figureOf).join("")}</div>
${tableOf("figures", [Summary.headerOf(answer), ...Summary.serviceRows(answer)])}
<h2>Inputs and notes</h2>
${tableOf("words", [["input", "read or assumed"], ...Summary.readRows(answer.read), ...Summary.assumedRows(answer)])}
${answer.notes.map(paragraph).join("\n")}
<pre>$ ${escaped(command)}</pre>
</main>
</body>
</html>
`
