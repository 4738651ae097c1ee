/**
 * Writes an answer and its figures as one HTML page that needs no network. uPlot draws the charts.
 */
import { readFileSync } from "node:fs"
import { createRequire } from "node:module"
import type { Chart, Figure } from "./Chart.ts"
import { threeDigits } from "./Wording.ts"

export interface Report {
  /** The command that made the summary, and its output. */
  readonly command: string
  readonly summary: ReadonlyArray<string>
  readonly figures: ReadonlyArray<Figure & { readonly command: string }>
}

const cellOf = (value: number | null | undefined): string => value == null ? "-" : threeDigits(value)

/** A chart as rows of text, below its header. */
export const rowsOf = ({ lines, x }: Chart): ReadonlyArray<ReadonlyArray<string>> => [
  [x.label, ...lines.map(({ label }) => label)],
  ...x.values.map((at, i) => [at, ...lines.map(({ values }) => values[i])].map(cellOf))
]

const escaped = (text: string): string => text.replace(/[&<>"]/g, (character) => `&#${character.codePointAt(0)};`)

const uplotFile = (name: string): string => {
  return readFileSync(createRequire(import.meta.url).resolve(`uplot/dist/${name}`), "utf8")
}

const style = `
body { font: 16px/1.5 system-ui, sans-serif; color: #1c1c1c; background: #fff;
  max-width: 70rem; margin: 2rem auto; padding: 0 1rem }
h2 { margin: 2.5rem 0 .25rem; font-size: 1.25rem }
p { max-width: 48rem; margin: .25rem 0 .75rem }
pre { background: #f4f4f2; padding: .75rem 1rem; overflow-x: auto; font-size: .85rem }
.charts { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(28rem, 100%), 1fr)); gap: 1rem 2rem }
figure { margin: 0; min-width: 0 }
figcaption { font-weight: 600 }
details { font-size: .85rem; overflow-x: auto }
details :is(td, th) { text-align: right; padding: 0 .5rem }
.u-legend { font-size: .85rem }
`

/** Runs in the browser. The colours are Okabe and Ito's, which people with colour blindness can tell apart. */
const script = `
const colours = ["#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#000000", "#56b4e9"]
const text = (value) => value == null ? "" : value.toLocaleString("en", { maximumSignificantDigits: 3 })
const axisOf = ({ label }) => ({ label, size: 50, values: (_, splits) => splits.map(text) })
const scaleOf = ({ isLogarithmic }) => ({ time: false, distr: isLogarithmic ? 3 : 1 })
for (const place of document.querySelectorAll("[data-chart]")) {
  const { lines, x, y } = JSON.parse(place.dataset.chart)
  const drawn = (value) => y.isLogarithmic && value <= 0 ? null : value
  const size = () => ({ width: place.clientWidth, height: 300 })
  const series = lines.map(({ isDashed, label }, i) =>
    ({ label, stroke: colours[i % colours.length], width: 2,
       dash: isDashed ? [6, 4] : [], value: (_, value) => text(value) }))
  const plot = new uPlot({
    ...size(),
    scales: { x: scaleOf(x), y: scaleOf(y) },
    axes: [{ ...axisOf(x), size: 30 }, axisOf(y)],
    series: [{ label: x.label, value: (_, value) => text(value) }, ...series]
  }, [x.values, ...lines.map(({ values }) => values.map(drawn))], place)
  addEventListener("resize", () => plot.setSize(size()))
}
`

const tableOf = (chart: Chart): string => {
  const cells = (row: ReadonlyArray<string>, tag: string) => {
    return row.map((cell) => `<${tag}>${escaped(cell)}</${tag}>`).join("")
  }
  return `<table>${rowsOf(chart).map((row, i) => `<tr>${cells(row, i === 0 ? "th" : "td")}</tr>`).join("")}</table>`
}

const chartOf = (chart: Chart): string => `
<figure>
<figcaption>${escaped(chart.title)}</figcaption>
<div data-chart="${escaped(JSON.stringify(chart))}"></div>
<details><summary>The numbers: ${escaped(chart.y.label)}</summary>${tableOf(chart)}</details>
</figure>`

const sectionOf = ({ caption, charts, command, title }: Report["figures"][number], index: number): string => `
<section>
<h2>${index + 1}. ${escaped(title)}</h2>
<p>${escaped(caption)}</p>
<div class="charts">${charts.map(chartOf).join("")}</div>
<pre tabindex="0">$ ${escaped(command)}</pre>
</section>`

export const reportPage = ({ command, figures, summary }: Report): string => `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>A rollup's market, simulated by lignum</title>
<style>${uplotFile("uPlot.min.css")}${style}</style>
</head>
<body>
<main>
<h1>A rollup's market, simulated by lignum</h1>
<pre tabindex="0">$ ${escaped([command, "", ...summary].join("\n"))}</pre>
${figures.map(sectionOf).join("")}
</main>
<script>${uplotFile("uPlot.iife.min.js")}</script>
<script>${script}</script>
</body>
</html>
`
