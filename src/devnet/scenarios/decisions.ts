/**
 * Lets all validators of a devnet approve a decision, and sends it as `lignum decide` does.
 */
import { Effect } from "effect"
import type { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import { withL1Client } from "../../chains/l1/L1Client.ts"
import type { Decision } from "../../rollup/decisions/Proposal.ts"
import { approvalOf } from "../../rollup/decisions/Review.ts"
import { sendDecision } from "../../rollup/decisions/DecisionTransactions.ts"
import { proposalOf, readRegistry } from "../../rollup/decisions/DecisionProgress.ts"
import { certificateOf } from "../../rollup/decisions/Tally.ts"
import { l1Accounts } from "../Chain.ts"
import { devnetValidatorKeys } from "../ledger/Validators.ts"
import type { Stage } from "./Scenario.ts"

export const decideUnanimously = Effect.fnUntraced(function*(
  { config, deployment, url }: Stage["devnet"],
  decision: Decision
): Effect.fn.Return<void, L1StepFailed> {
  const sender = { account: l1Accounts.treasury, deployment, url }
  const registry = yield* withL1Client(readRegistry(sender), sender)
  const proposal = proposalOf(registry, decision, 3_600)
  const pairs = devnetValidatorKeys(config.ledger, registry.validators)
  const approvals = pairs.map((pair) => approvalOf(proposal, pair))
  yield* sendDecision(sender, proposal, certificateOf(approvals, registry.validators))
})

/** The step in which the validators switch off the verifier of Groth16, with its evidence. */
export const switchOffGroth16 = Effect.fnUntraced(function*(
  { devnet, onL1 }: Pick<Stage, "devnet" | "onL1">
): Effect.fn.Return<readonly [undefined, { readonly transaction: string }], L1StepFailed> {
  const { proofSystems, stateUpdate } = devnet.deployment
  yield* decideUnanimously(devnet, { kind: "switch-off", stateUpdate, system: proofSystems["groth16"]!.id })
  const { at } = yield* onL1((events) => events.find(({ _tag }) => _tag === "VerifierSwitchedOff"))
  return [undefined, { transaction: at.transaction }]
})
