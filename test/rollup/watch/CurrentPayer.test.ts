import { expect, it } from "vitest"
import { cureOf, severityOf } from "../../../src/domain/Condition.ts"
import { conditionsOf } from "../../../src/rollup/watch/RollupConditions.ts"
import { possiblePayers, currentPayer } from "../../../src/rollup/watch/CurrentPayer.ts"
import { summarize } from "../../../src/rollup/watch/Summary.ts"
import { config, eth, hour, readingOf } from "./readings.ts"

const paid = (by, amount = eth) => ({ _tag: "Funded", at: { transaction: by }, by, amount })
const before = { events: [paid("old"), paid("old")], posters: ["old"] }
const after = { events: [...before.events, paid("new")], posters: ["old", "new"] }
const emptied = { old: 0n, new: 300n * eth, stranger: 0n }

/** The alarm's severity, and the account for which it asks. */
const adviceOn = (evidence, balances) => {
  const accounts = possiblePayers({ isOwn: false, ...evidence }).map((address) => ({
    address,
    balance: balances[address]
  }))
  const reading = { ...readingOf(), account: currentPayer(accounts, evidence.named) }
  const found = conditionsOf(summarize(reading, config, { plannedWait: hour, validators: [] }), config)
  const alarm = found.find(({ _tag }) => _tag === "PayerRunningOut")
  return alarm && `${severityOf(alarm)} for ${/Send ether to (\w+)/.exec(cureOf(alarm))?.[1] ?? "no address"}`
}

it.for([
  ["join.json is new, and only the old account has paid", { ...before, named: "new" }, emptied, undefined],
  ["join.json is old, and the new account has paid", { ...after, named: "old" }, emptied, undefined],
  [
    "join.json is old, and both accounts are empty",
    { ...after, named: "old" },
    { old: 0n, new: 0n },
    "warning for no address"
  ],
  [
    "join.json is old, and nobody has paid for a day",
    { events: [], posters: [], before: ["old", "new"], named: "old" },
    emptied,
    undefined
  ],
  ["no file names an account, and the new one has paid", after, emptied, undefined],
  ["no file names an account, and only the old one has paid", before, emptied, "warning for no address"],
  ["the new account runs empty", { ...after, named: "new" }, { old: eth, new: 0n }, "blocking for new"],
  [
    "the poster's own account is empty",
    { ...before, named: "new", isOwn: true },
    { old: eth, new: 0n },
    "blocking for new"
  ],
  [
    "a stranger has paid one wei",
    { ...before, events: [paid("old"), paid("stranger", 1n)], named: "old" },
    emptied,
    "blocking for old"
  ],
  [
    "a standby has registered without paying",
    { ...before, posters: ["old", "new"], named: "old" },
    emptied,
    "blocking for old"
  ]
])("asks for ether only for the present account: %s", ([, evidence, balances, advice]) => {
  expect(adviceOn(evidence, balances)).toBe(advice)
})
