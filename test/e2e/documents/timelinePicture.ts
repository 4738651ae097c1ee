/** Draws a timeline as SVG: a bar for each run, the moments that matter, and optionally a value that changes. */
import { clock } from "./timelines.ts"

const width = 900
const left = 130
const right = 800
const rowHeight = 26
const curveHeight = 90
const colours = { paper: "#f8f5ee", made: "#d9cdb4", waiting: "#957f5c", mark: "#b3401e", curve: "#0072b2" }

const text = (x, y, words, more = "") => `<text x="${x}" y="${y}"${more}>${words}</text>`
const rightAligned = ` text-anchor="end"`
const centred = ` text-anchor="middle"`

const dashed = `stroke="${colours.mark}" stroke-dasharray="4 3"`
const halo = `stroke: ${colours.paper}; stroke-width: 5; paint-order: stroke`

/** The labels of marks alternate between two lines, so that they do not overlap. */
const markTop = (index) => 20 + 18 * (index % 2)

const bar = (from, to, y, colour) => `<rect x="${from}" y="${y}" width="${to - from}" height="16" fill="${colour}"/>`

/** `steps` are `{second, value, label?}`, and each holds until the next. */
const curveOf = ({ name, steps }, x, from, top) => {
  const highest = Math.max(...steps.map(({ value }) => value))
  const y = (value) => Math.round(top + curveHeight - 20 - (curveHeight - 40) * value / highest)
  const xOf = ({ second }) => x(Math.max(second, from))
  const path = steps.map((step) => `H${xOf(step)}V${y(step.value)}`).join("")
  return [
    text(left - 10, top + curveHeight - 30, name, rightAligned),
    `<path d="M${left} ${y(steps[0].value)}${path}H${right}" fill="none" stroke="${colours.curve}" stroke-width="2"/>`,
    ...steps.filter(({ label }) => label).map((step) => text(xOf(step) + 5, y(step.value) - 6, step.label))
  ]
}

const rowOf = ({ begin, checkpoint, first, last, update }, x, y) => {
  const isLeader = update.submitter === update.leader
  return [
    text(left - 10, y + 13, `${first} to ${last}`, rightAligned),
    bar(x(begin), x(checkpoint), y, colours.made),
    bar(x(checkpoint), x(update.second), y, colours.waiting),
    text(x(update.second) + 6, y + 13, isLeader ? update.submitter : `${update.submitter}, for ${update.leader}`)
  ]
}

/** @param tick the seconds between two times on the axis */
export const timelinePicture = ({ curve, marks, runs, tick, title }) => {
  const from = tick * Math.floor(runs[0].begin / tick)
  const to = tick * Math.ceil(runs.at(-1).update.second / tick)
  const x = (second) => Math.round(left + (right - left) * (second - from) / (to - from))
  const rowsTop = 70 + (curve === undefined ? 0 : curveHeight)
  const bottom = rowsTop + rowHeight * runs.length
  const ticks = Array.from({ length: (to - from) / tick + 1 }, (_, index) => from + index * tick)
  const lines = [
    `<title>${title}</title>`,
    `<style>text { font: 14px Helvetica, Arial, sans-serif; fill: #26211b; ${halo} }</style>`,
    `<rect width="${width}" height="${bottom + 66}" rx="10" fill="${colours.paper}"/>`,
    ...ticks.map((second) => `<path d="M${x(second)} 50V${bottom}" stroke="#e6dfd0"/>`),
    ...ticks.map((second) => text(x(second), bottom + 18, clock(second), centred)),
    ...marks.map(({ second }, index) => `<path d="M${x(second)} ${markTop(index) + 6}V${bottom}" ${dashed}/>`),
    ...curve === undefined ? [] : curveOf(curve, x, from, 50),
    text(left - 10, rowsTop - 8, "Batches", rightAligned),
    ...runs.flatMap((run, index) => rowOf(run, x, rowsTop + rowHeight * index)),
    ...marks.map(({ label, second }, index) => text(x(second), markTop(index), label, centred)),
    bar(left, left + 24, bottom + 36, colours.made),
    text(left + 30, bottom + 49, "the L2 makes the run's batches"),
    bar(left + 270, left + 294, bottom + 36, colours.waiting),
    text(left + 300, bottom + 49, "from their checkpoint until the named prover settles them")
  ]
  const head = `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${bottom + 66}" role="img">`
  return `${[head, ...lines].join("\n  ")}\n</svg>\n`
}
