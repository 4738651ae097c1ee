/**
 * An answer in words and rows, which the terminal and the report both show.
 */
import { Array } from "effect"
import { gwei } from "../../domain/Ether.ts"
import { forkGas, type L1Fork } from "../../domain/fees/ForkGas.ts"
import { expensiveWeek } from "../../rollup/deploy/MarketWarnings.ts"
import type { Change } from "./Advice.ts"
import type { Answer, Verdict } from "./Answer.ts"
import { usersPay } from "./Books.ts"
import type { Period, Spread } from "./FeeSeries.ts"
import type { FileRead } from "./Inputs.ts"
import type { GasSource } from "./Market.ts"
import { counted, etherOf, feeOf, minuteOf, quoted, threeDigits, timeOf } from "./Wording.ts"

export type Rows = ReadonlyArray<ReadonlyArray<string>>

const spreadText = <Value>({ highest, lowest, median }: Spread<Value>, text: (value: Value) => string): string => {
  return `lowest ${text(lowest)}, median ${text(median)}, highest ${text(highest)}`
}

const feesText = (fees: Period & Spread<bigint>): string => {
  return `${minuteOf(fees.from)} to ${minuteOf(fees.to)} UTC: ${spreadText(fees, feeOf)}`
}

const sourceText = ({ columns, file, rows }: FileRead<unknown>): string => {
  return columns.length === 0 ? file : `${file}: ${counted(rows, "row")} of ${quoted(columns)}`
}

/** What the command has read from the user's CSV files. */
export const readRows = ({ fees, provingTimes: times }: Answer["read"]): Rows => [
  ...fees === null ? [] : [
    ["base fees", sourceText(fees)],
    ["  all", feesText(fees)],
    ["  simulated", feesText(fees.run)]
  ],
  ...times === null ? [] : [["proving times", sourceText(times)], ["  all", spreadText(times, timeOf)]]
]

const moneyOf = ({ etherPrice }: Answer, wei: bigint): string => {
  const amount = Math.abs(Number(wei)) / 1e18 * etherPrice
  return `${wei < 0n ? "-" : ""}$${amount >= 1 && amount < 100 ? amount.toFixed(2) : threeDigits(amount)}`
}

export const isSound = ({ isLate, losesMoney }: Verdict): boolean => !isLate && !losesMoney

export const stateOf = (run: Verdict): string => `${run.isLate ? "late" : "live"}${run.losesMoney ? ", at a loss" : ""}`

const listOf = (items: ReadonlyArray<string>): string => new Intl.ListFormat("en-GB").format(items)

export const verdictOf = ({ cases, read }: Answer): string => {
  const where = (some: Answer["cases"]): string => {
    return `${read.fees === null ? "at" : "with the fees"} ${listOf(some.map(({ name }) => name))}`
  }
  const states = Object.entries(Array.groupBy(cases, ({ isLate }): string => isLate ? "late" : "live"))
  const losing = cases.filter(({ losesMoney }) => losesMoney)
  return `The rollup is ${states.map(([state, some]) => `${state} ${where(some)}`).join(", and ")}.` +
    (losing.length === 0 ? "" : ` Honest provers lose money${cases.length > 1 ? ` ${where(losing)}` : ""}.`)
}

const liveLines = (answer: Answer): ReadonlyArray<string> => {
  const { liveUpTo: { baseFee, limitedBy }, liveWithOneProvider, obstacle } = answer
  if (obstacle !== null) return [`It stalls at any base fee: ${obstacle}.`]
  if (limitedBy === "maxBlocks") return ["Blocks can come faster than updates of settling.maxBlocks, at any base fee."]
  return [
    `By a cautious estimate, it is live up to a base fee of ${feeOf(baseFee)}. ` +
    `The limit is the nodes' settling.${limitedBy}.`,
    `That needs two L1 providers for each node. With one, the limit is ${feeOf(liveWithOneProvider.baseFee)}.`,
    ...baseFee < expensiveWeek ? [`Ethereum's base fee stayed near ${feeOf(expensiveWeek)} in early March 2024.`] : []
  ]
}

/** A run can be live although its fee file has a spike that the rollup would not survive. */
const headroomLines = ({ cases, read: { fees } }: Answer): ReadonlyArray<string> => {
  const { highestBaseFee } = (cases[0]!.changed ?? cases[0]!).values
  if (fees === null || highestBaseFee === 0n || fees.highest <= highestBaseFee) return []
  return [
    `market.highestBaseFee can never change, and its ${feeOf(highestBaseFee)} are below the ${feeOf(fees.highest)} ` +
    "that these fees reach. Users wait during such a spike: run its days with --from."
  ]
}

/** The sentences that qualify the verdict. */
export const limitsOf = (answer: Answer): ReadonlyArray<string> => {
  const { cases, paysUpTo, seconds, warnings } = answer
  const { allowedWait, values: { gas } } = cases[0]!
  const uncured = cases.filter((each) => !isSound(each.changed ?? each)).map(({ name }) => name)
  return [
    warnings.length > 0 && "A file may not hold what you mean, so read the notes before you rely on this.",
    seconds < Math.max(86_400, 2 * allowedWait) &&
    `A simulation of ${timeOf(seconds)} can end before a backlog shows, or a daily budget runs out.`,
    ...liveLines(answer),
    ...(answer.sizing?.warnings ?? []).map((warning) => `With these sizes, ${warning}.`),
    ...answer.sharingWarnings.map((warning) => `With these rules, ${warning}.`),
    ...answer.forecast.warnings.map((warning) => `${warning}.`),
    ...headroomLines(answer),
    paysUpTo === 0n
      ? "At the floor, provers lose money at any base fee."
      : `At the floor, provers earn money up to a base fee of ${feeOf(paysUpTo)}.`,
    gas.refund > 0n && gas.refund < gas.cost && "The fund refunds less gas than an update takes. Provers pay the rest.",
    uncured.length > 0 && `${listOf(uncured)}: the simulator finds no change that is enough.`
  ].filter((line) => line !== false)
}

/** The tables have a column for each case, and a second one if the case was run again with changes. */
export const headerOf = ({ cases }: Answer): ReadonlyArray<string> => {
  return ["base fee", ...cases.flatMap(({ changed, name }) => changed === null ? [name] : [name, `${name}, changed`])]
}

const rowsFor = ({ cases }: Answer, rows: ReadonlyArray<readonly [string, (run: Verdict) => string]>): Rows => {
  const runs = cases.flatMap((each) => each.changed === null ? [each] : [each, each.changed])
  return rows.map(([label, cell]) => [label, ...runs.map(cell)])
}

export const serviceRows = (answer: Answer): Rows => {
  const aDay = (count: number): string => threeDigits(count * 86_400 / answer.seconds)
  return rowsFor(answer, [
    ["the rollup is", stateOf],
    [
      `${answer.sizing ? "batches" : "blocks"} settled`,
      ({ blocks, settledBlocks }) => `${(100 * settledBlocks / Math.max(blocks, 1)).toFixed(1)} %`
    ],
    ["settlement latency, median", ({ medianWait }) => timeOf(medianWait)],
    ["settlement latency, longest", ({ longestWait }) => timeOf(longestWait)],
    ["a revert was possible", ({ revertPossibleAt: at }) => at === null ? "no" : `after ${timeOf(at)}`],
    ["highest price, in floors", ({ highestPrice }) => threeDigits(highestPrice)],
    ["updates a day", ({ updates }) => aDay(updates)],
    ["redundant proofs a day", ({ redundantProofs }) => aDay(redundantProofs)],
    ["gas of an update", ({ values }) => threeDigits(Number(values.gas.cost))],
    ["  refunded", ({ values }) => threeDigits(Number(values.gas.refund))]
  ])
}

export const costRows = (answer: Answer): Rows => {
  const money = (amount: (run: Verdict) => bigint) => (run: Verdict): string => moneyOf(answer, amount(run))
  const seconds = BigInt(Math.round(answer.seconds))
  const daily = (part: (perBlock: Verdict["perBlock"]) => bigint) => {
    return money(({ blocks, perBlock }) => part(perBlock) * BigInt(86_400 * blocks) / seconds)
  }
  const profits = answer.cases[0]!.provers.map(({ count, name }, i) => {
    const label = `profit a day, ${name}${count > 1 ? ` (each of ${count})` : ""}`
    return [label, money(({ provers }) => provers[i]!.profitPerDay)] as const
  })
  return rowsFor(answer, [
    ["a day costs the rollup", daily(usersPay)],
    ["  prover fees", daily(({ proverFees }) => proverFees)],
    ["  settlement fund", daily(({ settlement }) => settlement)],
    ["  checkpoints", daily(({ checkpoints }) => checkpoints)],
    [answer.sizing ? "a batch costs" : "a block costs its users", money(({ perBlock }) => usersPay(perBlock))],
    ["the fund needs at most", ({ fundPeak, values }) => values.highestBaseFee === 0n ? "no fund" : etherOf(fundPeak)],
    ...profits
  ])
}

export const changeRows = (changes: ReadonlyArray<Change>): Rows => {
  return changes.map(({ because, field, file, value }) => [file, field, JSON.stringify(value), because])
}

const gasSources = (fork: L1Fork): Readonly<Record<GasSource, string>> => ({
  "groth16": `as measured with Groth16 under ${fork}`,
  "ultrahonk": `as measured with UltraHonk under ${fork}`,
  "proving.gas": "the scenario's `proving.gas`",
  "market.verifierGas": `\`market.verifierGas\`, and lignum's contracts as measured under ${fork}`,
  "market.gas": "`market.gas`, which also sets the refund. To see a gap, state the real gas in `proving.gas`"
})

const tipText = ({ tips }: Answer): string =>
  tips === undefined
    ? "the priority fee is a tenth of the base fee"
    : `providers suggest a priority fee of ${gwei(tips.suggested)}, and builders ${
      tips.wanted > 0n ? "want it" : "take any"
    }`

export const assumedRows = (answer: Answer): Rows => {
  const { cases, etherPrice, gasSource, provingCost, provingTime, seconds, seed, seesPending, system } = answer
  const byPlayer = Map.groupBy(cases[0]!.provers, ({ player }) => player)
  const countOf = (groups: ReadonlyArray<{ count: number }>) => groups.reduce((sum, { count }) => sum + count, 0)
  const provers = listOf([...byPlayer].map(([player, groups]) => `${countOf(groups)} ${player}`))
  const checkpoint = threeDigits(answer.checkpointGas)
  const payment = threeDigits(Number(forkGas[answer.fork].posting.payment))
  const sending = answer.hasRelay ? "send through a relay" : `${seesPending ? "see" : "do not see"} pending updates`
  return [
    ["simulated", `${timeOf(seconds)}, seed ${seed}`],
    ["provers", `${provers}, each with two L1 providers; they ${sending}`],
    [
      "proving",
      `${system}; a ${answer.sizing ? "half-full batch" : "block"} takes ${timeOf(provingTime)} and costs ${
        moneyOf(answer, provingCost)
      }`
    ],
    ["gas of updates", gasSources(answer.fork)[gasSource]],
    ["gas of checkpoints", `${checkpoint} with four validators, and ${payment} to pay the prover fees`],
    ["L1", `${tipText(answer)}; the rollup's data is not counted`],
    ["money", `an ether costs $${threeDigits(etherPrice)}; $ stands for the currency of \`etherPrice\``]
  ]
}
