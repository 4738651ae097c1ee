/**
 * Draws a chart as SVG, for the report and for the manual. A picture needs no script, so it also shows in Markdown.
 */
import { Array } from "effect"
import type { Axis, Chart, Line } from "./Chart.ts"
import { threeDigits } from "./Wording.ts"

export const escaped = (text: string): string => text.replace(/[&<>"]/g, (mark) => `&#${mark.codePointAt(0)};`)

/** Okabe and Ito's colours, which people with colour blindness can tell apart. */
const colours = ["#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00", "#000000", "#56b4e9"]

const width = 520
const plot = { left: 56, right: 500, top: 56, bottom: 250 }
const legend = { top: 308, columns: 3, columnWidth: 166, rowHeight: 20 }

interface Scale {
  readonly ticks: ReadonlyArray<number>
  /** A value's place in pixels. */
  readonly at: (value: number) => number
}

const canShow = ({ isLogarithmic }: Axis, value: number | null | undefined): value is number => {
  return value != null && Number.isFinite(value) && (!isLogarithmic || value > 0)
}

/** A round step that cuts a range into at most six parts. */
const stepFor = (range: number): number => {
  const unit = 10 ** Math.floor(Math.log10(range / 6))
  return unit * ([1, 2, 5].find((factor) => 6 * factor * unit >= range) ?? 10)
}

/** @param isTight whether the axis ends at the values, and not at the next ticks */
const scaleOf = (axis: Axis, values: Line["values"], from: number, to: number, isTight: boolean): Scale => {
  const level = (value: number): number => axis.isLogarithmic ? Math.log10(value) : value
  const levels = values.filter((value) => canShow(axis, value)).map(level)
  if (!axis.isLogarithmic || levels.length === 0) levels.push(0)
  const least = Math.min(...levels)
  const most = Math.max(...levels) > least ? Math.max(...levels) : least + 1
  const step = axis.isLogarithmic ? Math.ceil((most - least) / 6) : stepFor(most - least)
  const [first, last] = isTight ? [least / step, most / step] : [Math.floor(least / step), Math.ceil(most / step)]
  const marks = Array.range(Math.ceil(first), Math.floor(last)).map((index) => index * step)
  return {
    ticks: axis.isLogarithmic ? marks.map((mark) => 10 ** mark) : marks,
    at: (value) => Math.round(10 * (from + (to - from) * (level(value) / step - first) / (last - first))) / 10
  }
}

const textAt = (x: number, y: number, text: string, anchor = "start"): string => {
  return `<text x="${x}" y="${Math.round(y)}" text-anchor="${anchor}">${escaped(text)}</text>`
}

const gridLine = (path: string): string => `<path d="${path}" stroke="#e3e3e3"/>`

/** A line with its entry in the legend. The line breaks where a value is missing. */
const lineOf = ({ x, y }: Chart, across: Scale, up: Scale) => (line: Line, index: number): string => {
  const { isDashed, label, values } = line
  const points = values.map((value, i) => {
    if (!canShow(y, value)) return ""
    return `${canShow(y, values[i - 1]) ? "L" : "M"}${across.at(x.values[i]!)} ${up.at(value)}`
  })
  const left = 12 + legend.columnWidth * (index % legend.columns)
  const top = legend.top + legend.rowHeight * Math.floor(index / legend.columns)
  const stroke = `stroke="${colours[index % colours.length]}"${isDashed ? ` stroke-dasharray="6 4"` : ""}`
  return `<path d="${points.join("")}M${left} ${top}h18" fill="none" stroke-width="2" ${stroke}/>` +
    textAt(left + 24, top + 4, label)
}

export const chartPicture = (chart: Chart): string => {
  const { lines, title, x, y } = chart
  const across = scaleOf(x, x.values, plot.left, plot.right, true)
  const up = scaleOf(y, lines.flatMap(({ values }) => values), plot.bottom, plot.top, false)
  const height = legend.top + legend.rowHeight * Math.ceil(lines.length / legend.columns)
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}"`,
    ` role="img" font-family="Helvetica, Arial, sans-serif" font-size="13" fill="#333" stroke-linejoin="round">`,
    `<title>${escaped(title)}</title>`,
    `<rect width="100%" height="100%" fill="#fff"/>`,
    `<g font-size="15" font-weight="bold">${textAt(12, 20, title)}</g>`,
    textAt(12, 41, y.label),
    textAt((plot.left + plot.right) / 2, plot.bottom + 36, x.label, "middle"),
    ...up.ticks.flatMap((tick) => [
      gridLine(`M${plot.left} ${up.at(tick)}H${plot.right}`),
      textAt(plot.left - 6, up.at(tick) + 4, threeDigits(tick), "end")
    ]),
    ...(x.values.length < 10 ? x.values : across.ticks).flatMap((tick) => [
      gridLine(`M${across.at(tick)} ${plot.top}V${plot.bottom}`),
      textAt(across.at(tick), plot.bottom + 18, threeDigits(tick), "middle")
    ]),
    ...lines.map(lineOf(chart, across, up)),
    "</svg>\n"
  ].join("\n")
}
