/**
 * The scenario file: everything about a rollup's market that `rollup.json` does not say. Both engines run it.
 * Costs are plain numbers in the currency of `etherPrice`.
 */
import { Duration, Schema } from "effect"
import { defaulting } from "../../domain/Defaulting.ts"
import { AmountWithUnit, ConfiguredWei } from "../../domain/Ether.ts"
import { FiniteDuration } from "../../domain/FiniteDuration.ts"
import { SettlingConfig } from "../../prover/node/NodeConfig.ts"
import { playerNames } from "./Players.ts"

const between = (minimum: number, maximum: number) => Schema.Finite.check(Schema.isBetween({ minimum, maximum }))
const count = (maximum: number) => Schema.Int.check(Schema.isBetween({ minimum: 1, maximum }))

const time = (minimum: Duration.Duration, maximum: Duration.Duration, expected: string) =>
  FiniteDuration.check(
    Schema.makeFilter((given: Duration.Duration) => Duration.between(given, { minimum, maximum }) || expected)
  )

export const RunTime = time(Duration.minutes(10), Duration.days(366), "a duration from 10 minutes to 366 days")
const Moment = time(Duration.zero, Duration.days(366), "a duration of at most 366 days")
const ProofTime = time(Duration.millis(1), Duration.days(1), "a duration from 1 millisecond to 1 day")

export const BaseFee = AmountWithUnit.check(
  Schema.makeFilter((wei: bigint) => wei <= 10n ** 15n || "a base fee of at most 1000000 gwei")
)

const isDay = (text: string): boolean => {
  return /^\d{4}-\d\d-\d\d$/.test(text) && new Date(text).toJSON()?.startsWith(text) === true
}

export const Day = Schema.String.check(
  Schema.makeFilter((text: string) => isDay(text) || "a date like 2024-03-02")
)

const Name = Schema.optionalKey(Schema.NonEmptyString)

/** What a file of base fees does not show by itself. */
const FeeFormat = Schema.Struct({
  timeColumn: Name,
  feeColumn: Name,
  feeUnit: Schema.optionalKey(Schema.Literals(["gwei", "wei"])),
  dateOrder: Schema.optionalKey(Schema.Literals(["day-first", "month-first"])),
  /** The chain whose rows count. Default: Ethereum, if the file names it. */
  chain: Name
})
export type FeeFormat = typeof FeeFormat.Type

/** What a file of proving times does not show by itself. */
const TimesFormat = Schema.Struct({ column: Name, unit: Schema.optionalKey(Schema.Literals(["ms", "s", "min"])) })
export type TimesFormat = typeof TimesFormat.Type

const L1 = Schema.Struct({
  /** One run for each constant base fee. */
  baseFees: defaulting(Schema.NonEmptyArray(BaseFee), [10n ** 8n, 10n ** 9n, 10n ** 10n]),
  /** A CSV file of base fees, or "fitted". It replaces `baseFees`. */
  fees: Schema.optionalKey(Schema.NonEmptyString),
  ...FeeFormat.fields,
  /** The day on which the run starts. Default: at the first fee, or near the end of a file of over a year. */
  from: Schema.optionalKey(Day),
  /** Whether a node sees its rivals' pending updates. If not, it may pay for an update that comes too late. */
  seesPending: defaulting(Schema.Boolean, false)
})

const Demand = Schema.Struct({
  /** The prover gas that users want at the floor, in targets. A full block has two. */
  targets: defaulting(between(0, 1_000), 1),
  /** Demand falls with this power of the price. */
  elasticity: defaulting(between(0, 10), 0.5),
  /** Each block differs from that demand by at most this part, by chance. */
  spread: defaulting(between(0, 1), 0)
})

/** The default times are fitted to 499 Ethereum blocks on eight RTX 5090. The time of a merge is an assumption. */
const Proving = Schema.Struct({
  /** Default: the first proof system of the rollup. */
  system: Schema.optionalKey(Schema.Literals(["groth16", "ultrahonk"])),
  /** The time that one worker takes for a block at the target. */
  time: defaulting(ProofTime, Duration.millis(16_200)),
  /** The part of that time that an empty block takes. */
  emptyPart: defaulting(between(0, 1), 0.21),
  /** A CSV file of such times, which replaces `time`. */
  times: Schema.optionalKey(Schema.NonEmptyString),
  ...TimesFormat.fields,
  /** Takes only the rows of that file whose column `client` begins so. */
  client: Schema.optionalKey(Schema.NonEmptyString),
  /** The time of a merge, and of the proof for L1, in a system that merges. */
  mergeTime: defaulting(ProofTime, Duration.seconds(2)),
  /** The gas of an update with a verifier that lignum has not measured. */
  gas: Schema.optionalKey(Schema.Struct({ update: count(10 ** 8), block: count(10 ** 8) }))
})

/** A node's section `settling`. The rollup has the defaults of the sizes, and its market those of the limits. */
const Settling = Schema.Struct({
  ...SettlingConfig.fields,
  blocksPerUpdate: Schema.optionalKey(count(2_048)),
  maxBlocks: Schema.optionalKey(count(2_048)),
  patience: Schema.optionalKey(FiniteDuration),
  maxFeePerGas: Schema.optionalKey(ConfiguredWei),
  dailyBudget: Schema.optionalKey(ConfiguredWei)
})

/** Provers that are alike. */
export const ProverGroup = Schema.Struct({
  /** Default: the player's name. */
  name: Schema.optionalKey(Schema.NonEmptyString),
  count: defaulting(count(1_000), 1),
  player: defaulting(Schema.Literals(playerNames), "honest"),
  /** Proofs that each makes at once. Default: as many as it needs to prove all blocks alone. */
  workers: Schema.optionalKey(count(1_000)),
  speed: defaulting(between(0.001, 1_000), 1),
  /** The cost of one worker while it proves. Default: eight cards at 0.76 each. */
  costPerHour: defaulting(between(0, 10 ** 9), 6.08),
  /** Whether the node has its cost as `flagging.provingCost`. */
  flags: defaulting(Schema.Boolean, false),
  /** Whether the node has its cost as `work.reservationPrice`. */
  skipsLosses: defaulting(Schema.Boolean, false),
  /** The node's `work.standBack`. Default: on, unless the player keeps its proofs to itself. */
  standsBack: Schema.optionalKey(Schema.Boolean),
  /** Their nodes are off before the first time, and from the second one on. They stay registered. */
  startsAt: Schema.optionalKey(Moment),
  stopsAt: Schema.optionalKey(Moment),
  settling: defaulting(Settling, Settling.make({}))
}).check(
  Schema.makeFilter(({ startsAt = Duration.zero, stopsAt = Duration.infinity }) =>
    Duration.isLessThan(startsAt, stopsAt) || { path: ["stopsAt"], issue: "Expected a time after `startsAt`" }
  )
)
export type ProverGroup = typeof ProverGroup.Type

export const nameOf = ({ name, player }: ProverGroup): string => name ?? player

const Factor = Schema.optionalKey(between(0, 1_000))

/** Multiplies costs, demand or fees, or stops provers. Without `for`, it lasts until the end. */
const Shock = Schema.Struct({
  at: Moment,
  for: Schema.optionalKey(Moment),
  provingCost: Factor,
  demand: Factor,
  baseFee: Factor,
  outage: Schema.optionalKey(Schema.Union([Schema.Literal("all"), Schema.NonEmptyArray(Schema.String)]))
}).check(
  Schema.makeFilter(({ baseFee, demand, outage, provingCost }) =>
    (baseFee ?? demand ?? outage ?? provingCost) !== undefined ||
    "a shock with `provingCost`, `demand`, `baseFee` or `outage`"
  )
)
export type Shock = typeof Shock.Type

const Fields = Schema.Struct({
  duration: defaulting(RunTime, Duration.days(2)),
  seed: defaulting(Schema.Int, 1),
  etherPrice: defaulting(between(0.001, 10 ** 12), 3_000),
  l1: defaulting(L1, L1.make({})),
  demand: defaulting(Demand, Demand.make({})),
  proving: defaulting(Proving, Proving.make({})),
  provers: defaulting(Schema.NonEmptyArray(ProverGroup), [ProverGroup.make({ count: 3 })]),
  shocks: defaulting(Schema.Array(Shock), [])
})

/** Finds an outage of provers that the scenario does not have. */
const unknownOutage = ({ provers, shocks }: typeof Fields.Type) => {
  const names = provers.map(nameOf)
  const isUnknown = (name: string) => !names.includes(name)
  const index = shocks.findIndex(({ outage = "all" }) => outage !== "all" && outage.some(isUnknown))
  return index < 0 ||
    { path: ["shocks", index, "outage"], issue: `Expected "all", or names of provers: ${names.join(", ")}` }
}

export const Scenario = Fields.check(Schema.makeFilter(unknownOutage))
export type Scenario = typeof Scenario.Type

/** A scenario as its file has it. */
export type ScenarioJson = typeof Scenario.Encoded
