/**
 * The flags of `lignum simulate` that describe the market. Each replaces a field of the scenario.
 */
import { Console, Duration, Effect, Record, Struct } from "effect"
import { Flag } from "effect/cli"
import { Scenario } from "../../laboratory/market/ScenarioFile.ts"
import { type Study, withPathsOf } from "../../laboratory/market/Study.ts"
import { readRows } from "../../laboratory/market/AnswerText.ts"
import { complete, objectWith, valueAt } from "../../platform/config/ConfigurationFields.ts"
import {
  ConfigurationUnusable,
  decodeConfiguration,
  readConfigurationFile
} from "../../platform/config/ConfigurationFile.ts"
import { plainText } from "../../platform/errors/PlainText.ts"
import { canAsk, promptYes } from "./confirmation.ts"
import { table } from "./output.ts"
import { fittedToFees } from "../../laboratory/market/Inputs.ts"

/** Makes a string flag whose value is `None` if omitted. */
export const optional = (name: string, description: string) => {
  return Flag.String(name).pipe(Flag.withDescription(description), Flag.optional)
}

const fieldFlags = {
  "base-fee": ["l1.baseFees", "Constant base fee of L1, like \"2 gwei\" (default: 0.1, 1, 10)"],
  "fees": ["l1.fees", "CSV file of L1's base fees, or \"fitted\" for those of 2024"],
  "from": ["l1.from", "First day of those fees to use, like 2024-03-02"],
  "time-column": ["l1.timeColumn", "Heading of that file's times, or two, like Date,Time"],
  "fee-column": ["l1.feeColumn", "Heading of that file's fees"],
  "fee-unit": ["l1.feeUnit", "Unit of that file's fees: gwei or wei"],
  "date-order": ["l1.dateOrder", "Order in that file's dates: day-first or month-first"],
  "chain": ["l1.chain", "Chain to take from a file of several (default: Ethereum)"],
  "proving-times": ["proving.times", "CSV file of the times of block proofs"],
  "proving-column": ["proving.column", "Heading of those times"],
  "proving-unit": ["proving.unit", "Unit of those times: ms, s or min"],
  "duration": ["duration", "Simulated time (default: 2 days, or as long as a short file of fees)"],
  "seed": ["seed", "Seed of all chance (default: 1)"]
} as const

export const inputs = {
  scenario: optional("scenario", "Provers, costs, demand and shocks; see docs/rollup/simulate.md"),
  ...Record.map(fieldFlags, ([, description], name) => optional(name, description))
}
export type Inputs = Partial<Record<keyof typeof inputs, string>>

/** Copies one field, or one field of a section, from another scenario. */
const withFieldOf = (other: Scenario, field: string, scenario: Scenario): Scenario => {
  const [name, inner] = field.split(".") as [keyof Scenario, string?]
  const value = valueAt(other, field)
  return { ...scenario, [name]: inner === undefined ? value : complete({ [inner]: value }, scenario[name]) }
}

/**
 * Reads the scenario file, or takes the default scenario, and overrides its fields with the flags. If no duration is
 * stated, fits the default one to the recorded fees.
 */
export const scenarioOf = Effect.fnUntraced(function*(given: Inputs) {
  const { fees, scenario: path } = given
  let scenario = path === undefined
    ? Scenario.make({})
    : withPathsOf(path, yield* readConfigurationFile(Scenario, path))
  if (given["base-fee"] !== undefined) {
    const reason = "--fees names the base fees already: omit one of them"
    if (fees !== undefined) return yield* new ConfigurationUnusable({ path: "--base-fee", reason })
    scenario = { ...scenario, l1: Struct.omit(scenario.l1, ["fees", "from"]) }
  }
  for (const [name, [field]] of Record.toEntries(fieldFlags)) {
    const text = given[name]
    if (text === undefined) continue
    const json = objectWith(field, name === "base-fee" ? [text] : text)
    scenario = withFieldOf(yield* decodeConfiguration(Scenario, `--${name}`)(json), field, scenario)
  }
  const isStated = given.duration !== undefined || !Duration.equals(scenario.duration, Scenario.make({}).duration)
  return isStated ? scenario : yield* fittedToFees(scenario)
})

/**
 * Warns of doubtful files, and asks for confirmation in a terminal. A script continues, because a simulation risks
 * nothing.
 */
export const confirmInputs = Effect.fnUntraced(function*({ read, warnings }: Study, mayAsk: boolean) {
  for (const warning of warnings) yield* Console.error(plainText(`WARN ${warning}`))
  if (warnings.length === 0 || !mayAsk || !(yield* canAsk)) return
  for (const line of table(readRows(read))) yield* Console.error(plainText(line))
  if (yield* promptYes("Simulate with these values?")) return
  return yield* new ConfigurationUnusable({ path: "these values", reason: "follow the warning, and run this again" })
})
