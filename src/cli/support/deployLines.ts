/**
 * Shows a deployment before it is sent: the verdict, the warnings, the permanent values, and then the figures.
 */
import { gwei } from "../../domain/Ether.ts"
import { explainLiveness, keepsPace, type LivenessTerms, liveUpTo, paysUpTo } from "../../domain/fees/Liveness.ts"
import { counted } from "../../platform/monitor/Health.ts"
import type { Fact } from "../../rollup/config/Fact.ts"
import type { Preview } from "../../rollup/deploy/Preview.ts"
import { capFacts } from "../../rollup/forecast/CapFacts.ts"
import { worstDayFacts } from "../../rollup/forecast/WorstDay.ts"
import { table } from "./output.ts"

/** The forecast for a rollup's provers, if they use default settings. */
export interface Outlook {
  readonly risks: ReadonlyArray<string>
  readonly nodes: LivenessTerms | undefined
}

/**
 * Returns the preview's rows with the highest L1 base fees at which default provers settle on time, and at which they
 * profit.
 */
const livenessFacts = (nodes: LivenessTerms): ReadonlyArray<Fact> => {
  const limit = (name: string, provers: number, confirmsEarnings: boolean, who: string): Fact => {
    const { baseFee, limitedBy } = liveUpTo({ ...nodes, confirmsEarnings }, provers)
    return [name, gwei(baseFee, 3), `${who} (limit: settling.${limitedBy})`]
  }
  return [
    limit("live up to", 3, false, "with three provers, one L1 provider each"),
    limit("", 3, true, "with three provers, two L1 providers each"),
    limit("", 1, false, "with one prover and one L1 provider"),
    limit("", 1, true, "with one prover and two L1 providers"),
    ["pays up to", gwei(paysUpTo(nodes, 3, 0n), 3), "above it, three provers lose money at the floor price"]
  ]
}

/** Returns a warning if three provers with default settings fall behind at every base fee, or at the present one. */
const lagWarnings = (nodes: LivenessTerms, { baseFee = 0n }: Preview): ReadonlyArray<string> => {
  if (!keepsPace(nodes, 3)) return [explainLiveness(nodes)]
  const lags = (confirmsEarnings: boolean): boolean => liveUpTo({ ...nodes, confirmsEarnings }, 3).baseFee < baseFee
  const unless = lags(true) ? "they raise their limits" : "each has two L1 providers"
  return lags(false) ? [`at the present base fee, three provers with default nodes fall behind unless ${unless}`] : []
}

const livenessNote: ReadonlyArray<string> = [
  "\"Live up to\" is the highest base fee at which default nodes delay no update.",
  "Earnings offset a node's budget only if two L1 providers confirm them."
]

/**
 * Returns all warnings of a deployment: the preview's, the forecast's risks, and whether default provers fall behind.
 */
export const deployWarnings = (preview: Preview, { nodes, risks }: Outlook): ReadonlyArray<string> => {
  return [...preview.warnings, ...risks, ...nodes === undefined ? [] : lagWarnings(nodes, preview)]
}

type Lines = ReadonlyArray<string>

/** Flattens paragraphs into lines, with a blank line after each. Empty paragraphs are dropped. */
export const inParagraphs = (paragraphs: ReadonlyArray<Lines>): Lines => {
  return paragraphs.flatMap((lines) => lines.length === 0 ? [] : [...lines, ""])
}

/** Formats the deployment's immutable values as a titled table. Returns no lines if `facts` is undefined. */
export const permanentLines = (facts: ReadonlyArray<Fact> | undefined): Lines => {
  return facts === undefined ? [] : ["These values can never change:", ...table(facts)]
}

const headlines = ["cost a day", "cost in a spike", "cost to deploy", "cryptography"]

/** Returns the figures that a team must see before it pays, and those listed in `others`. */
export const headlinesOf = (facts: ReadonlyArray<Fact>, ...others: Lines): ReadonlyArray<Fact> => {
  return facts.filter(([name]) => [...headlines, ...others].includes(name))
}

/** Returns the first three paragraphs of a deployment's preview: the verdict, the warnings and the immutable values. */
const opening = (preview: Preview, outlook: Outlook, dryRun: boolean): ReadonlyArray<Lines> => {
  const warnings = deployWarnings(preview, outlook)
  const once = preview.cost?.shortfall === undefined ? "" : " once its account has the ether"
  const state = preview.isDeployed ? "The deployed contracts match the file" : `The rollup can be deployed${once}`
  const verdict = warnings.length === 0 ? `✓ ${state}.` : `▲ ${state}, with ${counted(warnings.length, "warning")}.`
  return [
    [dryRun ? `${verdict} This was a dry run: nothing was sent, and no file was written.` : verdict],
    warnings.map((warning) => `WARN ${warning}`),
    permanentLines(preview.permanent)
  ]
}

/**
 * Returns the short preview: the verdict, the warnings and the headline figures.
 *
 * @param payments the command's other payments
 */
export const briefLines = (preview: Preview, outlook: Outlook, payments: ReadonlyArray<Fact> = []): Lines => {
  return inParagraphs([...opening(preview, outlook, false), table([...headlinesOf(preview.facts), ...payments])])
}

/** Returns the full preview, with all figures. */
export const deployLines = (preview: Preview, outlook: Outlook, dryRun: boolean): Lines => {
  const { facts, plan } = preview
  const { nodes } = outlook
  const isLive = nodes !== undefined && keepsPace(nodes, 3)
  const extremes = plan.workload === undefined ? [] : [...capFacts(plan), ...worstDayFacts(plan)]
  return inParagraphs([
    ...opening(preview, outlook, dryRun),
    table([...isLive ? livenessFacts(nodes) : [], ...facts, ...extremes]),
    isLive ? livenessNote : []
  ])
}
