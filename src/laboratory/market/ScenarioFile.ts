/**
 * The scenario file: everything about a rollup's market that `rollup.json` does not say. Both engines run it.
 * Costs are plain numbers in the currency of `etherPrice`.
 */
import { Duration, Schema } from "effect"
import { defaulting } from "../../domain/Defaulting.ts"
import { AmountWithUnit, Budget, FeePerGas } from "../../domain/Ether.ts"
import { FiniteDuration } from "../../domain/FiniteDuration.ts"
import { L1Fork, newestFork } from "../../domain/fees/ForkGas.ts"
import { defaultMaxPriorityFeePerGas } from "../../domain/outbox/GasPolicy.ts"
import { field } from "../../platform/config/ConfigurationFields.ts"
import { SettlingConfig } from "../../prover/node/NodeConfig.ts"
import { behaviours, playerNames } from "./Players.ts"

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
  timeColumn: field("The heading of the column with the times", Name),
  feeColumn: field("The heading of the column with the fees", Name),
  feeUnit: field("The unit of the fees", Schema.optionalKey(Schema.Literals(["gwei", "wei"]))),
  dateOrder: field(
    "How to read a date like 01/02/2024",
    Schema.optionalKey(Schema.Literals(["day-first", "month-first"]))
  ),
  chain: field("The chain whose rows count. Default: Ethereum, if the file names it", Name)
})
export type FeeFormat = typeof FeeFormat.Type

/** What a file of proving times does not show by itself. */
const TimesFormat = Schema.Struct({
  column: field("The heading of the column with the proving times", Name),
  unit: field(
    "The unit of the proving times",
    Schema.optionalKey(Schema.Literals(["ms", "s", "min"]))
  )
})
export type TimesFormat = typeof TimesFormat.Type

const Tip = AmountWithUnit.check(
  Schema.makeFilter((wei: bigint) =>
    2n * wei <= defaultMaxPriorityFeePerGas || "at most 2.5 gwei, a node's highest first priority fee"
  )
)

const L1 = Schema.Struct({
  baseFees: field(
    "One simulation for each constant base fee",
    defaulting(Schema.NonEmptyArray(BaseFee), [10n ** 8n, 10n ** 9n, 10n ** 10n])
  ),
  fees: field(
    "A CSV file of base fees, or \"fitted\". It replaces `baseFees`",
    Schema.optionalKey(Schema.NonEmptyString)
  ),
  ...FeeFormat.fields,
  from: field(
    "The day on which the simulation starts. Default: at the first fee, or near the end of a file of over a year",
    Schema.optionalKey(Day)
  ),
  fork: field("The fork of Ethereum whose gas costs apply", defaulting(L1Fork, newestFork)),
  tip: field("The priority fee that providers suggest. Default: a tenth of the base fee", Schema.optionalKey(Tip)),
  needsTip: field(
    "Whether builders refuse less than `tip`. Default: they take any",
    Schema.optionalKey(Schema.Boolean)
  ),
  seesPending: field(
    "Whether a node sees its rivals' pending updates. If not, it may pay for an update that comes too late",
    defaulting(Schema.Boolean, false)
  ),
  relay: field(
    "Whether nodes have `l1.sendUrl`. The relay drops an update that comes too late, and the node pays to cancel it",
    defaulting(Schema.Boolean, false)
  )
}).check(
  Schema.makeFilter(({ needsTip, tip }) =>
    !needsTip || tip !== undefined || { path: ["needsTip"], issue: "Expected `tip` beside it" }
  )
)

const Demand = Schema.Struct({
  targets: field(
    "The prover gas that users want at the floor, in targets. A full block has two. If a source's traffic is known, a multiple of that",
    defaulting(between(0, 1_000), 1)
  ),
  elasticity: field("Demand falls with this power of the price", defaulting(between(0, 10), 0.5)),
  spread: field("Each block differs from that demand by at most this part, by chance", defaulting(between(0, 1), 0))
})

/** The default times are fitted to 499 Ethereum blocks on eight RTX 5090. The time of a merge is an assumption. */
const Proving = Schema.Struct({
  system: field(
    "The proof system. Default: the first one of the rollup",
    Schema.optionalKey(Schema.Literals(["groth16", "ultrahonk"]))
  ),
  time: field(
    "The time that one worker takes for a block at the target",
    defaulting(ProofTime, Duration.millis(16_200))
  ),
  emptyPart: field("The part of that time that an empty block takes", defaulting(between(0, 1), 0.21)),
  times: field("A CSV file of such times, which replaces `time`", Schema.optionalKey(Schema.NonEmptyString)),
  ...TimesFormat.fields,
  client: field(
    "Takes only the rows of that file whose column `client` begins so",
    Schema.optionalKey(Schema.NonEmptyString)
  ),
  mergeTime: field(
    "The time of a merge, and of the final proof, in a system that merges",
    defaulting(ProofTime, Duration.seconds(2))
  ),
  encodeTime: field(
    "The time of the final proof. Default: `durations.encode` in the proving-key folder",
    Schema.optionalKey(ProofTime)
  ),
  gas: field(
    "The gas of an update with a verifier that lignum has not measured",
    Schema.optionalKey(Schema.Struct({
      update: field("Gas without the blocks", count(10 ** 8)),
      block: field("Gas of each block", count(10 ** 8))
    }))
  )
})

export const usualProving: typeof Proving.Type = Proving.make({})

/** A node's section `settling`. The rollup has the defaults of the sizes, and its market those of the limits. */
const Settling = Schema.Struct({
  ...SettlingConfig.fields,
  blocksPerUpdate: field("The usual blocks of an update", Schema.optionalKey(count(2_048))),
  maxBlocks: field("The most blocks of an update", Schema.optionalKey(count(2_048))),
  patience: field("The wait before an incomplete or unprofitable update", Schema.optionalKey(FiniteDuration)),
  maxFeePerGas: field("The highest fee per gas", Schema.optionalKey(FeePerGas)),
  dailyBudget: field("The limit of a day's gas beyond earnings", Schema.optionalKey(Budget))
})

const playerList = playerNames.map((name) => `- \`${name}\`: ${behaviours[name]}`).join("\n")

/** Provers that are alike. */
export const ProverGroup = Schema.Struct({
  name: field("The group's name. Default: the player's", Schema.optionalKey(Schema.NonEmptyString)),
  count: field("The number of provers", defaulting(count(1_000), 1)),
  player: field(`How they behave:\n${playerList}`, defaulting(Schema.Literals(playerNames), "honest")),
  workers: field(
    "Proofs that each makes at once. Default: as many as it needs to prove all blocks alone",
    Schema.optionalKey(count(1_000))
  ),
  speed: field("How many times faster they prove than `proving` says", defaulting(between(0.001, 1_000), 1)),
  costPerHour: field(
    "The cost of one worker while it proves. Default: eight cards at 0.76 each",
    defaulting(between(0, 10 ** 9), 6.08)
  ),
  flags: field("Whether the node has its cost as `flagging.provingCost`", defaulting(Schema.Boolean, false)),
  skipsLosses: field("Whether the node has its cost as `work.reservationPrice`", defaulting(Schema.Boolean, false)),
  unblocksAtLoss: field("The node's `work.unblockAtLoss`. Default: on", Schema.optionalKey(Schema.Boolean)),
  standsBack: field(
    "The node's `work.standBack`. Default: on, unless the player keeps its proofs to itself",
    Schema.optionalKey(Schema.Boolean)
  ),
  startsAt: field(
    "Their nodes are off before this time. Only the player `visits` is not registered then",
    Schema.optionalKey(Moment)
  ),
  stopsAt: field(
    "Their nodes are off from this time on. Only the player `visits` leaves the registry",
    Schema.optionalKey(Moment)
  ),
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
  at: field("When the shock begins", Moment),
  for: field("How long it lasts. Default: until the end", Schema.optionalKey(Moment)),
  provingCost: field("Multiplies the cost of proving", Factor),
  demand: field("Multiplies the demand", Factor),
  baseFee: field("Multiplies L1's base fee", Factor),
  outage: field(
    "Stops all provers, or the groups of these names",
    Schema.optionalKey(Schema.Union([Schema.Literal("all"), Schema.NonEmptyArray(Schema.String)]))
  )
}).check(
  Schema.makeFilter(({ baseFee, demand, outage, provingCost }) =>
    (baseFee ?? demand ?? outage ?? provingCost) !== undefined ||
    "a shock with `provingCost`, `demand`, `baseFee` or `outage`"
  )
)
export type Shock = typeof Shock.Type

const Fields = Schema.Struct({
  duration: field("The simulated time", defaulting(RunTime, Duration.days(2))),
  seed: field("The same seed gives the same simulation", defaulting(Schema.Int, 1)),
  etherPrice: field("The price of 1 ETH, in the currency of all costs", defaulting(between(0.001, 10 ** 12), 3_000)),
  l1: defaulting(L1, L1.make({})),
  demand: defaulting(Demand, Demand.make({})),
  proving: defaulting(Proving, usualProving),
  provers: field(
    "Groups of provers that are alike",
    defaulting(Schema.NonEmptyArray(ProverGroup), [ProverGroup.make({ count: 3 })])
  ),
  shocks: field("Changes during the simulation", defaulting(Schema.Array(Shock), []))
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
