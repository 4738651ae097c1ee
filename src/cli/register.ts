/**
 * `lignum register`: registers a prover on L1, so that it gets turns and other provers heed its hints.
 */
import { Effect } from "effect"
import { Command, Flag } from "effect/cli"
import { AmountWithUnit, ether } from "../domain/Ether.ts"
import { toAddress } from "../domain/Hash.ts"
import { defaultParameters } from "../domain/contracts/ProtocolParameters.ts"
import { expectRegistrable, payEarningsTo, registerProver } from "../chains/l1/account/Registration.ts"
import { readConfiguration } from "./configuration.ts"
import { withPlainLog } from "./log.ts"
import { json, print } from "./output.ts"
import { contractsOf, proverAccount } from "./proverAccount.ts"

export const register = Command.make(
  "register",
  {
    ...proverAccount,
    maxBond: Flag.String("max-bond").pipe(
      Flag.withSchema(AmountWithUnit),
      Flag.withDescription("Highest bond to pay, such as \"2 ETH\" (default 1 ETH)"),
      Flag.withDefault(defaultParameters.bond)
    ),
    json
  },
  Effect.fn(function*({ json, maxBond, ...given }) {
    const contracts = yield* contractsOf(given)
    const { account: { address } } = contracts
    const { l1: { earnings } } = yield* readConfiguration(given)
    // Naming the address cannot be undone, so a registration that would fail must fail before it.
    yield* expectRegistrable(contracts, maxBond)
    // Before the bond is paid, because this fails if a thief of the key was faster.
    yield* payEarningsTo(contracts, earnings ?? toAddress(address))
    const bond = yield* registerProver(contracts, maxBond)
    yield* print(json, { prover: address, paid: bond, earnings: earnings ?? address }, [
      bond === 0n ? `prover ${address} was registered already` : `prover ${address} is registered with a bond of ${ether(bond)}`,
      ...(earnings === undefined ? [] : [`L1 pays out its rewards to ${earnings}, and only that address can change this`])
    ])
  }, withPlainLog)
).pipe(
  Command.withDescription("Register a prover on L1 with its bond, for turns and hints"),
  Command.withExamples([{ command: "lignum register --config prover.json", description: "Register the node's account, unless it is registered" }])
)
