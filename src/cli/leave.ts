/**
 * `lignum leave`: ends a prover's registration on L1.
 */
import { Effect } from "effect"
import { Command } from "effect/cli"
import { leaveRegistry } from "../chains/l1/account/Registration.ts"
import { recordDeparture } from "./launch/BondFile.ts"
import { withPlainLog } from "./support/log.ts"
import { json, print } from "./support/output.ts"
import { contractsOf, proverAccount } from "./support/proverAccount.ts"

export const leave = Command.make(
  "leave",
  { ...proverAccount, json },
  Effect.fn(function*({ json, ...given }) {
    const contracts = yield* contractsOf(given)
    const { account: { address } } = contracts
    const unlocks = yield* leaveRegistry(contracts)
    if (unlocks !== undefined) yield* recordDeparture(given, contracts)
    yield* print(json, { prover: address, unlocksAt: unlocks ?? null }, [
      unlocks === undefined
        ? `prover ${address} is not registered, and has no bond`
        : `prover ${address} has left. From ${unlocks.toISOString()} on, \`lignum withdraw\` returns its bond`
    ])
  }, withPlainLog)
).pipe(
  Command.withExamples([{
    command: "lignum leave --config prover.json",
    description: "Stop leading runs and taking turns; the node can still prove and settle"
  }])
)
