/**
 * `lignum claim`: draws the credit that a prover has earned.
 */
import { Effect } from "effect"
import { Command } from "effect/cli"
import { NodeUnfit } from "../domain/Condition.ts"
import { ether } from "../domain/Ether.ts"
import { claimCredit, readFunds } from "../rollup/ProverFunds.ts"
import { flagsOf } from "./configuration.ts"
import { withPlainLog } from "./log.ts"
import { json, print } from "./output.ts"
import { paying, proverAccount } from "./proverAccount.ts"

export const claim = Command.make(
  "claim",
  { ...proverAccount, json },
  Effect.fn(function*({ json, ...given }) {
    const { contracts, earnings, prover } = yield* paying(given)
    const { payee, updates } = yield* readFunds(contracts, prover)
    // The credit would go to the key that the operator wants to keep it from.
    if (payee === prover && earnings !== prover)
      return yield* new NodeUnfit({ condition: { _tag: "EarningsElsewhere", account: prover, payee, earnings, flags: flagsOf(given) } })
    const drawn = yield* claimCredit(contracts, prover)
    if (drawn !== undefined) {
      const { claimed, receiver } = drawn
      const to = receiver === prover ? "" : `, paid to ${receiver}`
      return yield* print(json, { prover, claimed, receiver }, [`prover ${prover} has claimed ${ether(claimed)}${to}`])
    }
    const why = updates === 0n ? "no update on L1 has included its proofs yet" : "it has claimed all that it earned"
    yield* print(json, { prover, claimed: 0n, receiver: null }, [`prover ${prover} has nothing to claim: ${why}`])
  }, withPlainLog)
).pipe(
  Command.withDescription("Draw the credit that a prover has earned"),
  Command.withExamples([{ command: "lignum claim --config prover.json", description: "Pay out the rewards, also while the node runs" }])
)
