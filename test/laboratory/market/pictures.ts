/**
 * Draws the pictures of the page on the mechanism, and prints their numbers.
 *
 *     node test/laboratory/market/pictures.ts
 */
import { Effect } from "effect"
import { writeFileSync } from "node:fs"
import { table } from "../../../src/cli/support/output.ts"
import { builtInSystems } from "../../../src/domain/BuiltInSystems.ts"
import { rowsOf } from "../../../src/laboratory/market/Chart.ts"
import { chartPicture } from "../../../src/laboratory/market/ChartPicture.ts"
import { deviationChart, figures, spikeChart } from "../../../src/laboratory/market/Figures.ts"
import { costChart } from "../../../src/laboratory/market/PriceFigure.ts"
import { withRules } from "../../../src/laboratory/market/Variants.ts"
import { settingOf } from "./markets.ts"

const setting = settingOf(
  1,
  { l1: { fork: "Amsterdam" } },
  { market: { highestBaseFee: "100 gwei" } },
  builtInSystems.ultrahonk
)
const led = { ...setting, terms: withRules(setting.terms, { ledRuns: true }) }

/** Each picture is one chart of `simulate --figure`, with only the lines that the page discusses. */
const pictures = [
  { name: "cost", chart: Effect.map(figures.cost(setting), ({ charts }) => charts[0]), lines: /of 8|of 64|check|prov/ },
  { name: "price", chart: costChart(setting, 1), lines: /4844|backlog|votes/ },
  { name: "sharing", chart: deviationChart(setting, "What one of three provers gains in the open race"), lines: /./ },
  { name: "led", chart: deviationChart(led, "What one of three provers gains with led runs"), lines: /./ },
  { name: "lag", chart: spikeChart(setting), lines: /./ }
]

for (const { chart, lines, name } of pictures) {
  const whole = await Effect.runPromise(chart)
  const shown = { ...whole, lines: whole.lines.filter(({ label }) => lines.test(label)) }
  writeFileSync(new URL(`../../../docs/images/market-${name}.svg`, import.meta.url), chartPicture(shown))
  console.log([shown.title, ...table(rowsOf(shown)), ""].join("\n"))
}
