/**
 * Drafts and describes a switch-off (ST-11), of the active `StateUpdate` contract or of its pending successor.
 */
import { Effect } from "effect"
import type { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import {
  readEnabledVerifiers,
  type Objections,
  readObjections,
  sameKeys,
  systemsOf
} from "../../chains/l1/contracts/Objections.ts"
import { readVerifierAddress, verifiersIn } from "../../chains/l1/contracts/Successors.ts"
import { type L1Client, readL1 } from "../../chains/l1/L1Client.ts"
import { explainRevivals, type Revival, revivalCure } from "../../domain/contracts/Revival.ts"
import { type Address, zeroAddress } from "../../domain/Hash.ts"
import type { Registry } from "./DecisionProgress.ts"
import { type Decision, type DecisionOf, refuse } from "./Proposal.ts"
import type { L1Step } from "./RollupFiles.ts"
import { keysIn, type Lines, type Review, spanOf } from "./SuccessorReview.ts"

/** Reads the objections to installing a successor, which need not be pending yet. */
export const objectionsTo = (
  { deployment }: RollupContracts,
  { address, blockNumber, inOffice }: Registry,
  successor: Address
): Effect.Effect<Objections, L1StepFailed, L1Client> =>
  readL1("reading the successor's verifiers", (client) => {
    const succession = { registry: address, active: inOffice, successor, block: blockNumber }
    return readObjections(client, succession, systemsOf(deployment))
  })

/** Returns the pending successor's verifiers that have the keys of a proof system in `join.json`. */
const twinsOf = async (
  { client, deployment, registry }: Pick<Review, "client" | "registry"> & RollupContracts,
  name: string | undefined
): Promise<ReadonlyArray<Revival>> => {
  if (registry.named === zeroAddress) return []
  const verifiers = await readEnabledVerifiers(
    client,
    { registry: registry.address, block: registry.blockNumber },
    registry.named
  )
  return sameKeys(verifiers, systemsOf(deployment).filter(({ system }) => system === name))
}

/**
 * Drafts the decision that disables a proof system's verifier in the active contract or the pending successor. Fails if
 * it is unknown or off already, or if the active contract has another verifier than `join.json`.
 */
export const draftSwitchOff = Effect.fnUntraced(function*(
  rollup: RollupContracts,
  registry: Registry,
  name: string,
  inSuccessor: boolean = false
): L1Step<Decision> {
  const { inOffice, named } = registry
  const { proofSystems } = rollup.deployment
  if (!Object.hasOwn(proofSystems, name)) {
    return yield* refuse(
      `the rollup has no proof system ${name}. Name one of these: ${Object.keys(proofSystems).join(", ")}`
    )
  }
  const readTwins = readL1(
    "reading the successor's verifiers",
    (client) => twinsOf({ ...rollup, client, registry }, name)
  )
  if (inSuccessor) {
    if (named === zeroAddress) return yield* refuse("no successor is named. Leave --in-successor out")
    const [twin] = yield* readTwins
    if (twin !== undefined) return { kind: "switch-off", stateUpdate: named, system: twin.id }
    return yield* refuse(
      `the named successor ${named} has no verifier on with the keys of ${name}. ` +
        "To switch off one with new keys, name the rollup with --join join.next.json and --l1"
    )
  }
  const { id, verifier } = proofSystems[name]!
  const found = yield* readL1("reading the verifier", (client) => readVerifierAddress(client, inOffice, id))
  if (found === zeroAddress) {
    const twins = yield* readTwins
    const left = twins.length === 0
      ? ""
      : `. But the named successor ${named} ${explainRevivals(twins)}. ${revivalCure(twins)}`
    return yield* refuse(`${name} is switched off already${left}`)
  }
  // A successor numbers its proof systems anew.
  if (found !== verifier)
    return yield* refuse("join.json is not that of the active contract StateUpdate. `lignum deploy` writes it again")
  return { kind: "switch-off", stateUpdate: inOffice, system: id }
})

/**
 * Returns the review's lines on which verifier a switch-off disables and how many stay on, with a warning if it is the
 * last.
 */
export const describeSwitchOff = async (
  review: Review,
  { stateUpdate, system }: DecisionOf<"switch-off">
): Promise<Lines> => {
  const { client, deployment, registry: { delay, inOffice, named } } = review
  const verifier = await readVerifierAddress(client, stateUpdate, system)
  const keys = await keysIn(review, verifier)
  const others = (await verifiersIn(client, stateUpdate)).length - 1
  const subject = [
    `It is proof system ${system} of ${stateUpdate}.`,
    `Its verifier is ${verifier}, with the verifying keys ${keys}.`
  ]
  if (stateUpdate !== inOffice) {
    const [twin] = sameKeys([{ id: system, keys: keys ?? null }], systemsOf(deployment))
    return [
      `SWITCH-OFF IN THE SUCCESSOR: the named successor will refuse the proofs of ${
        twin?.system ?? `system ${system}`
      }. ` +
      "The active contract does not change.",
      ...subject,
      others > 0
        ? `Verifiers that stay on in it: ${others}.`
        : "WARNING: it is the successor's last verifier. If any account installs that, no block settles until a further upgrade."
    ]
  }
  const name = Object.entries(deployment.proofSystems).find(([, known]) => known.verifier === verifier)?.[0]
  const twins = await twinsOf(review, name)
  const ofSuccessor = twins.length === 0
    ? `The named successor ${named} keeps its verifiers. Withdraw it if they have the same flaw.`
    : `WARNING: the named successor ${named} ${explainRevivals(twins)}. ${revivalCure(twins)}`
  return [
    `SWITCH-OFF: from now on, L1 refuses the proofs of ${name ?? `system ${system}`}. Only an upgrade can undo that.`,
    ...subject,
    others > 0
      ? `Verifiers that stay on: ${others}.`
      : `WARNING: it is the last verifier. No block settles until an upgrade, which takes ${spanOf(delay)}.`,
    ...named === zeroAddress ? [] : [ofSuccessor]
  ]
}
