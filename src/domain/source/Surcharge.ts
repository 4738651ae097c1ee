/**
 * The prover gas of a source's block (FM-1): its execution gas, plus a surcharge for work that is costly to prove.
 *
 * The node only counts, and the rollup's terms have the rates. So a rate can change without a new script or client.
 *
 * Example: a block has 10 million gas, of which KZG checks have used 200,000. With the schedule
 * `{ "KZG_POINT_EVALUATION": 40 }`, it has 18 million prover gas.
 */
import { Result, Schema } from "effect"
import { cappedGas, sumOf, Uint64 } from "../Amount.ts"

const most = { counters: 64, rate: 1_000_000 }

/** Whether a counter's name is a letter followed by up to 39 letters, digits or underscores. */
const isName = (name: string): boolean => /^[a-z]\w{0,39}$/i.test(name)

/** The prover gas that each unit of a counter adds, by the counter's name. */
export const GasSchedule = Schema.Record(
  Schema.String,
  Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: most.rate }))
)
  .check(
    Schema.makeFilter((schedule) => {
      const names = Object.keys(schedule)
      if (names.length === 0 || names.length > most.counters) return `1 to ${most.counters} counters`
      return names.every(isName) || `names of counters like "MODEXP", with letters, digits and underscores`
    })
  )
export type GasSchedule = typeof GasSchedule.Type

/** How much of each kind of work a block has. A node also states the counters that are 0. */
export const Usage = Schema.Record(Schema.String, Uint64)
export type Usage = typeof Usage.Type

/** Computes a block's surcharge from its counters. Fails with the name of a counter that the node has not stated. */
export const surchargeOf = (schedule: GasSchedule, usage: Usage): Result.Result<bigint, string> => {
  const unknown = Object.keys(schedule).find((name) => !Object.hasOwn(usage, name))
  if (unknown !== undefined) return Result.fail(unknown)
  return Result.succeed(cappedGas(sumOf(Object.entries(schedule).map(([name, rate]) => BigInt(rate) * usage[name]!))))
}

/** Formats a schedule, with the same text for equal schedules. */
export const scheduleText = (schedule: GasSchedule | undefined): string => {
  if (schedule === undefined) return "none"
  return Object.entries(schedule).map(([name, rate]) => `${name} ${rate}`).toSorted().join(", ")
}

export const isSameSchedule = (one: GasSchedule | undefined, other: GasSchedule | undefined): boolean => {
  return one === other || scheduleText(one) === scheduleText(other)
}
