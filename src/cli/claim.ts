/**
 * `lignum claim`: draws the credit that a prover has earned.
 */
import { Effect, Option, Schema } from "effect"
import { Command } from "effect/cli"
import { ether } from "../domain/Ether.ts"
import { Address } from "../domain/Hash.ts"
import { owedLines } from "../domain/settling/Claiming.ts"
import { shellCommand } from "../domain/ShellCommand.ts"
import { claimCredit, readFunds } from "../chains/l1/account/ProverFunds.ts"
import { openCommandClient, L1Client } from "../chains/l1/L1Client.ts"
import { flagsOf } from "./support/configuration.ts"
import { withPlainLog } from "./support/log.ts"
import { json, print } from "./support/output.ts"
import { paying, proverAccount } from "./support/proverAccount.ts"

/** L1 does not know the address in `l1.earnings` yet. Nothing was claimed. */
class EarningsNotNamed extends Schema.TaggedError<EarningsNotNamed>()("EarningsNotNamed", {
  prover: Address,
  earnings: Address,
  register: Schema.String
}) {
  override get message() {
    return `L1 would pay the credit to ${this.prover}, and not to ${this.earnings}. Run ${this.register} first, which also locks a bond if the prover ` +
      `has none. Or claim to the prover's account with --l1-earnings ${this.prover}`
  }
}

export const claim = Command.make(
  "claim",
  { ...proverAccount, json },
  Effect.fn(function*({ json, ...given }) {
    const { contracts, earnings, prover } = yield* paying(given)
    const onL1 = Effect.provideService(L1Client, yield* openCommandClient(contracts))
    const { owed, payee } = yield* onL1(readFunds(contracts, prover))
    if (payee === prover && earnings !== prover) {
      const flags = [
        ...flagsOf(given),
        ...Option.toArray(given.keyFile).flatMap((file) => ["--account-key-file", file])
      ]
      return yield* new EarningsNotNamed({ prover, earnings, register: shellCommand("lignum", "register", ...flags) })
    }
    const drawn = yield* onL1(claimCredit(contracts, prover))
    if (drawn !== undefined) {
      const { claimed, gasCost, receiver } = drawn
      const to = receiver === prover ? "" : `, paid to ${receiver}`
      const line = `prover ${prover} has claimed ${ether(claimed)}${to}. The gas has cost ${ether(gasCost, claimed)}`
      const loss = gasCost > claimed
        ? ["That is more than the credit. Let the node claim: it waits until that pays"]
        : []
      return yield* print(json, { prover, claimed, receiver, gasCost, owed }, [line, ...loss, ...owedLines(owed)])
    }
    yield* print(json, { prover, claimed: 0n, receiver: null, gasCost: 0n, owed }, [
      `prover ${prover} has nothing to claim: its credit on L1 is 0 ETH`,
      ...owedLines(owed)
    ])
  }, withPlainLog)
).pipe(
  Command.withExamples([{
    command: "lignum claim --config prover.json",
    description: "Pay out the rewards, also while the node runs"
  }])
)
