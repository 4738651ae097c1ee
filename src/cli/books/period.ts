/**
 * The flags and the first steps that `rewards` and `statement` share.
 */
import { Effect, Option, Schema } from "effect"
import { Flag } from "effect/cli"
import { findPeriod, type Period, openThroughDay } from "../../chains/l1/accounting/Period.ts"
import { withL1Client } from "../../chains/l1/L1Client.ts"
import { openHistory } from "../../chains/l1/logs/Commands.ts"
import { dateOf, DateText, defaultDays } from "../../domain/Days.ts"
import type { Configuration } from "../support/configuration.ts"
import { moment } from "../support/output.ts"
import { watched, watchedProver } from "../support/proverAccount.ts"

/** Defines an optional command-line flag for a date such as 2027-01-01. */
const date = (name: string, description: string): Flag.Flag<Option.Option<string>> =>
  Flag.String(name).pipe(Flag.withSchema(DateText), Flag.withDescription(description), Flag.optional)

export const booksFlags = {
  ...watchedProver,
  from: date("from", "First day in UTC, such as 2027-01-01"),
  to: date("to", "Last day in UTC (default: today, as far as it has gone)"),
  days: Flag.Int("days").pipe(
    Flag.withSchema(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 10_000 }))),
    Flag.withDescription(`Number of finished days to cover, without --from (default ${defaultDays})`),
    Flag.optional
  )
}

interface Given extends Configuration {
  readonly account: Option.Option<string>
  readonly from: Option.Option<string>
  readonly to: Option.Option<string>
  readonly days: Option.Option<number>
}

/** Connects to L1, and resolves the flags to a prover, its gas account and a range of L1 blocks. */
export const openBooks = Effect.fnUntraced(function*({ days, from, to, ...given }: Given) {
  const { contracts, node, payer, prover } = yield* watched(given)
  const asked = { from: Option.getOrUndefined(from), to: Option.getOrUndefined(to), days: Option.getOrUndefined(days) }
  const history = yield* withL1Client(openThroughDay(openHistory(contracts.deployment), asked.to), contracts)
  return { history, node, owner: { payer, prover }, period: yield* findPeriod(history, asked) }
})

/**
 * Formats a period, like "from 2027-01-01 to the end of 2027-01-07 UTC".
 *
 * @param now L1's time in seconds
 */
export const periodText = ({ first, isOpen, last }: Period, now: bigint): string =>
  `from ${dateOf(first)} to ${isOpen ? moment(1_000 * Number(now)).slice(0, 16) : `the end of ${dateOf(last)}`} UTC`

/** Returns a period for JSON output: its first and last date, whether it is over, and its first and last L1 block. */
export const periodJson = ({ first, from, isOpen, last, to }: Period) => {
  return { from: dateOf(first), to: dateOf(last), isFinished: !isOpen, firstL1Block: from, lastL1Block: to }
}

/** Formats Unix seconds as an ISO 8601 time in UTC. */
export const isoTime = (seconds: bigint): string => new Date(1_000 * Number(seconds)).toISOString()
