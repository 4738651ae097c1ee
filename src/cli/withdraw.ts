/**
 * `lignum withdraw`: returns the bond of a prover that has left.
 */
import { Effect } from "effect"
import { Command } from "effect/cli"
import { ether } from "../domain/Ether.ts"
import { withdrawBond } from "../chains/l1/account/Registration.ts"
import { recordDeparture } from "./launch/BondFile.ts"
import { withPlainLog } from "./support/log.ts"
import { json, print } from "./support/output.ts"
import { contractsOf, proverAccount } from "./support/proverAccount.ts"

export const withdraw = Command.make(
  "withdraw",
  { ...proverAccount, json },
  Effect.fn(function*({ json, ...given }) {
    const contracts = yield* contractsOf(given)
    const { account: { address } } = contracts
    const bond = yield* withdrawBond(contracts)
    if (bond > 0n) yield* recordDeparture(given, contracts)
    yield* print(json, { prover: address, returned: bond }, [
      bond === 0n
        ? `prover ${address} has no bond to withdraw: it is registered, or never was`
        : `prover ${address} got ${ether(bond)} back`
    ])
  }, withPlainLog)
).pipe(
  Command.withExamples([{
    command: "lignum withdraw --config prover.json",
    description: "Get the bond back, a day after `lignum leave`"
  }])
)
