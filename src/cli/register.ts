/**
 * `lignum register`: registers a prover on L1, so that it gets turns and other provers follow its hints.
 */
import { Effect, Schema } from "effect"
import { Command, Flag } from "effect/cli"
import { AmountWithUnit, exactEther } from "../domain/Ether.ts"
import { toAddress } from "../domain/Hash.ts"
import { defaultParameters } from "../domain/contracts/ProtocolParameters.ts"
import { expectRegistrable, payEarningsTo, registerProver } from "../chains/l1/account/Registration.ts"
import { accountText, readAccountKind, unusedWarning } from "../chains/l1/contracts/Governance.ts"
import { commandClient, L1Client, readL1 } from "../chains/l1/L1Client.ts"
import { readConfiguration } from "./support/configuration.ts"
import { mayGoOn } from "./support/goOn.ts"
import { withPlainLog } from "./support/log.ts"
import { json, print } from "./support/output.ts"
import { contractsOf, proverAccount } from "./support/proverAccount.ts"
import { faultOfKeys } from "./support/provingKeys.ts"

/** The operator has declined after a warning. */
class RegistrationDeclined extends Schema.TaggedError<RegistrationDeclined>()("RegistrationDeclined", {
  cure: Schema.String
}) {
  override get message() {
    return `nothing was sent: ${this.cure}, and run this again`
  }
}

/** A script may register where no node runs, or for a new cold wallet. So it goes on unless a person declines. */
const confirmDespite = Effect.fnUntraced(function*(fault: string, question: string, cure: string, mayAsk: boolean) {
  yield* Effect.logWarning(fault)
  if (mayAsk && !(yield* mayGoOn(question))) return yield* new RegistrationDeclined({ cure })
})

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
    const onL1 = Effect.provideService(L1Client, yield* commandClient(contracts))
    const { account: { address } } = contracts
    const node = yield* readConfiguration(given)
    const { earnings } = node.l1
    // Naming the address cannot be undone, so a registration that would fail must fail before it.
    const isBondDue = yield* onL1(expectRegistrable(contracts, maxBond))
    const keysFault = isBondDue ? yield* faultOfKeys(node, contracts.deployment) : undefined
    if (keysFault !== undefined) {
      yield* confirmDespite(keysFault, "Lock the bond all the same?", "get the rollup's proving keys", !json)
    }
    if (earnings !== undefined && earnings !== address) {
      const kind = yield* onL1(readL1("reading l1.earnings", (client) => readAccountKind(client, earnings)))
      const question = "Pay all rewards to it for ever?"
      if (kind.is === "unused") yield* confirmDespite(unusedWarning(earnings), question, "check l1.earnings", !json)
      else yield* Effect.logInfo(`on this L1, ${earnings} of l1.earnings is ${accountText(kind)}`)
    }
    // Before the bond is paid, because this fails if a thief of the key was faster.
    yield* onL1(payEarningsTo(contracts, earnings ?? toAddress(address)))
    const bond = yield* onL1(registerProver(contracts, maxBond))
    yield* print(json, { prover: address, paid: bond, earnings: earnings ?? address }, [
      bond === 0n ? `prover ${address} was registered already` : `prover ${address} is registered with a bond of ${exactEther(bond)}`,
      ...(earnings === undefined ? [] : [`L1 pays out its rewards to ${earnings}, and only that address can change this`])
    ])
  }, withPlainLog)
).pipe(
  Command.withExamples([{ command: "lignum register --config prover.json", description: "Register the node's account, unless it is registered" }])
)
