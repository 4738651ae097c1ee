/**
 * `lignum rewards`: lists what L1 has credited to a prover.
 */
import { Effect, Schema } from "effect"
import { Command, Flag } from "effect/cli"
import { ether } from "../domain/Ether.ts"
import { creditKinds } from "../domain/contracts/Rewards.ts"
import { owedLines } from "../domain/settling/Claiming.ts"
import type { Credited } from "../chains/l1/Events.ts"
import { readGasCosts } from "../chains/l1/account/GasCosts.ts"
import { readCredits } from "../chains/l1/account/History.ts"
import { readFunds } from "../chains/l1/account/ProverFunds.ts"
import { commandClient, L1Client } from "../chains/l1/L1Client.ts"
import { hasSource } from "../prover/node/hasSource.ts"
import { json, moment, print, table } from "./support/output.ts"
import { watched, watchedProver } from "./support/proverAccount.ts"
import { csvLines } from "./support/rewardsCsv.ts"
import { countOf } from "../domain/CountText.ts"

const timeOf = ({ at }: Credited): string => moment(1_000 * Number(at.timestamp))

const sum = (credits: ReadonlyArray<Credited>): bigint => credits.reduce((total, { amount }) => total + amount, 0n)

/** One line for each day or update, with the amount of each kind that occurs. */
const rows = (credits: ReadonlyArray<Credited>, by: "day" | "update", unit: string): ReadonlyArray<ReadonlyArray<string>> => {
  const kinds = creditKinds.filter((kind) => credits.some((credit) => credit.kind === kind))
  const groups = Map.groupBy(credits, (credit) => by === "day" ? timeOf(credit).slice(0, 10) : credit.at.transaction)
  return [
    [by === "day" ? "day" : "time", unit, ...kinds, "total", by === "day" ? "updates" : "transaction"],
    ...[...groups.values()].map((group) => {
      const blocks = group.map(({ block }) => block)
      const [first, last] = [Math.min(...blocks), Math.max(...blocks)]
      const transactions = new Set(group.map(({ at }) => at.transaction))
      return [
        by === "day" ? timeOf(group[0]!).slice(0, 10) : timeOf(group[0]!),
        first === last ? `${first}` : `${first} to ${last}`,
        ...kinds.map((kind) => ether(sum(group.filter((credit) => credit.kind === kind)))),
        ether(sum(group)),
        by === "day" ? `${transactions.size}` : group[0]!.at.transaction
      ]
    })
  ]
}

export const rewards = Command.make(
  "rewards",
  {
    ...watchedProver,
    days: Flag.Int("days").pipe(
      Flag.withSchema(Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 10_000 }))),
      Flag.withDescription("Number of days to look back (default 30)"),
      Flag.withDefault(30)
    ),
    by: Flag.Literals("by", ["day", "update"]).pipe(Flag.withDescription("Add up each day or each update (default day)"), Flag.withDefault("day" as const)),
    csv: Flag.Boolean("csv").pipe(Flag.withDescription("Print every credit as a line of CSV, in wei and ETH, with its gas cost"), Flag.withDefault(false)),
    json
  },
  Effect.fn(function*({ by, csv, days, json, ...given }) {
    const { contracts, node, payer, prover } = yield* watched(given)
    const onL1 = Effect.provideService(L1Client, yield* commandClient(contracts))
    const found = yield* onL1(readCredits(contracts, prover, days * 24 * 60 * 60))
    const credits = found.filter((event) => event._tag === "Credited")
    const skipped = found.filter(({ _tag }) => _tag === "LogsSkipped").map(({ at }) => at.block)
    if (skipped.length > 0) {
      yield* Effect.logWarning(
        `the result lacks the credits in ${countOf(skipped.length, "L1 block")}, from block ${skipped[0]} on: ` +
          "the provider does not return so many logs. `lignum balance` shows the exact credit"
      )
    }
    const flat = credits.map(({ amount, at, block, kind }) => ({
      time: new Date(1_000 * Number(at.timestamp)).toISOString(),
      l1Block: at.block,
      transaction: at.transaction,
      block,
      kind,
      amount
    }))
    const { owed } = yield* Effect.catch(onL1(readFunds(contracts, prover)), ({ message }) => {
      return Effect.as(Effect.logWarning(`the result lacks what the vault owes: ${message}`), { owed: undefined })
    })
    if (csv) {
      for (const line of owedLines(owed)) yield* Effect.logWarning(line)
      const costs = yield* onL1(readGasCosts(contracts, [payer, prover], new Set(flat.map(({ transaction }) => transaction))))
      const unknown = [...costs.values()].filter((cost) => cost === undefined).length
      if (unknown > 0) yield* Effect.logWarning(`the L1 provider gave no receipt of ${countOf(unknown, "transaction")}, so their gas costs are empty`)
      return yield* print(false, {}, csvLines(flat, costs))
    }
    const unit = (yield* hasSource(node)) ? "batches" : "blocks"
    const period = days === 1 ? "the last day" : `the last ${days} days`
    yield* print(
      json,
      { prover, total: sum(credits), credits: flat, owed, ...skipped.length > 0 && { skippedL1Blocks: skipped } },
      [
        ...credits.length === 0 ? [] : [...table(rows(credits, by, unit)), ""],
        `prover ${prover} was credited ${credits.length === 0 ? "nothing" : ether(sum(credits))} in ${period}`,
        ...owedLines(owed)
      ]
    )
  })
).pipe(
  Command.withExamples([
    { command: "lignum rewards --config prover.json", description: "Add up each day of the last month" },
    { command: "lignum rewards --config prover.json --days 365 --csv", description: "Export a year, for bookkeeping" }
  ])
)
