/**
 * Programs find a figure's chart or line by its name. So JSON keeps the released name where the printed one differs.
 */
import type { Figure } from "./Chart.ts"

const releasedNames: Readonly<Record<string, string>> = {
  "Settlement latency": "How long users wait",
  "price votes": "signal",
  "late price votes": "signal, late flags",
  "all vote": "all flag"
}

export const withStableNames = (figure: Figure): Figure => {
  const stable = (name: string): string => releasedNames[name] ?? name
  const charts = figure.charts.map((chart) => {
    const lines = chart.lines.map((line) => ({ ...line, label: stable(line.label) }))
    return { ...chart, title: stable(chart.title), lines }
  })
  return { ...figure, title: stable(figure.title), charts }
}
