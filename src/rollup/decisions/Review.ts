/**
 * Says in plain words what a proposal does, from its signed fields, L1 and the reader's own `join.json`.
 */
import { Effect, Result } from "effect"
import { onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import type { RollupContracts } from "../../chains/l1/account/Registration.ts"
import { describeAccountKind, lostKeyWarning, spareKeys, spareKeysText } from "../../chains/l1/contracts/Governance.ts"
import { type L1Client, l1Reader } from "../../chains/l1/L1Client.ts"
import { explainRevivals } from "../../domain/contracts/Revival.ts"
import { zeroAddress } from "../../domain/Hash.ts"
import {
  explainUnfitKey,
  quorumOf,
  signDigest,
  type ValidatorKey,
  type ValidatorKeyPair,
  verifyPossession
} from "../../domain/QuorumCertificate.ts"
import { describeRevert } from "./EarlyRevert.ts"
import { describeRoleChange, describeTransaction } from "./GovernorReview.ts"
import {
  type AnyDecision,
  type AnyProposal,
  type Approval,
  type DecisionOf,
  digestOf,
  isRoleChange,
  keysOf,
  type Proposal,
  refuse,
  shortKey,
  timeOf
} from "./Proposal.ts"
import { readRegistry, readProgress, type Registry } from "./DecisionProgress.ts"
import {
  describeSuccessor,
  type Lines,
  mayDoAnything,
  type Review,
  type ReviewFailed,
  skipsProofs,
  spanOf
} from "./SuccessorReview.ts"
import { describeSwitchOff, objectionsTo } from "./SwitchOff.ts"

export interface Reviewer extends RollupContracts, Partial<Pick<Review, "built" | "recorded">> {
  readonly deployment: Review["deployment"]
  /** The validator that is asked to sign. */
  readonly validator?: ValidatorKey
  /** The nonce with which the governor's Safe will execute the proposal. Default: its next one. */
  readonly nonce?: number | undefined
}

/**
 * Returns the review's lines on which validators leave, stay and join. Fails if the set is unchanged, a key is of
 * another signature scheme, or a proof of possession is wrong.
 */
const describeHandOver = Effect.fnUntraced(function*(
  { deployment, registry, validator }: Reviewer & Review,
  { validators }: DecisionOf<"hand-over">
): Effect.fn.Return<Lines, ReviewFailed, L1Client> {
  const before = registry.validators.publicKeys
  const after = keysOf(validators)
  if (before.join() === after.join()) {
    return yield* refuse("these validators are active already. Edit `validators` in rollup.json, and propose again")
  }
  for (const key of after) {
    const problem = explainUnfitKey(registry.validators, key)
    if (problem === undefined) continue
    return yield* refuse(
      `${shortKey(key)} ${problem}. ` +
        "Its owner must make a new key file with `lignum validator create`, in a folder that has this rollup's " +
        "join.json"
    )
  }
  const unproven = validators.find(({ possession, publicKey }) =>
    Result.isFailure(verifyPossession(publicKey, possession))
  )
  if (unproven !== undefined) {
    return yield* refuse(
      `the \`possession\` of ${shortKey(unproven.publicKey)} is wrong. \`lignum validator create\` prints it again`
    )
  }
  const line = (verb: string, key: ValidatorKey, proposed?: string): string => {
    const known = deployment.validators?.find(({ publicKey }) => publicKey === key)?.url
    // Parsing removes the control characters with which a proposer could overwrite other lines.
    const claim = proposed !== undefined && proposed !== known &&
      `(unchecked: to answer at ${new URL(proposed).origin})`
    return [`  ${verb} ${shortKey(key)}`, known, claim, key === validator && "(your key)"].filter(Boolean).join(" ")
  }
  const newcomers = after.filter((key) => !before.includes(key)).length
  const isGoverned = registry.governor !== zeroAddress
  const power = isGoverned ? "certify checkpoints, and can switch verifiers off" : "decide everything"
  const stop = isGoverned ? "until the next hand-over" : "for ever"
  return [
    `HAND-OVER: ${after.length} validators become active at once, and any ${quorumOf(after.length)} of them ${power}.`,
    ...before.filter((key) => !after.includes(key)).map((key) => line("leaves", key)),
    ...validators.map(({ publicKey, url }) => line(before.includes(publicKey) ? "stays " : "joins ", publicKey, url)),
    ...newcomers >= quorumOf(after.length) ? ["WARNING: the keys that join are a quorum by themselves."] : [],
    ...after.length - newcomers < quorumOf(after.length)
      ? [`WARNING: the keys that stay are no quorum. If the new ones cannot sign, the rollup stops ${stop}.`]
      : [],
    "The checkpoints that L1 has already stay valid.",
    ...registry.named === zeroAddress ? [] : [`The named successor ${registry.named} stays named.`]
  ]
})

const onlyIfSound = "Approve that only if those keys are sound."

/**
 * Whether a successor's review has a warning that no routine upgrade has: the successor skips proofs, has unknown code,
 * revives a disabled verifier, or pays the rollup's money to an unused address.
 */
export const hasGraveWarning = (review: Lines): boolean => {
  const marks = [skipsProofs, mayDoAnything, onlyIfSound, describeAccountKind({ is: "unused" })]
  return review.some((line) => marks.some((mark) => line.includes(mark)))
}

/** Returns the review's lines on what a decision of any kind does, with its warnings. */
const describe = Effect.fnUntraced(
  function*(review: Reviewer & Review, decision: AnyDecision): Effect.fn.Return<Lines, ReviewFailed, L1Client> {
    if (isRoleChange(decision)) {
      return yield* onL1Step(
        "reading the next governor",
        () => describeRoleChange(review.client, review.registry, decision)
      )
    }
    if (decision.kind === "revert") return yield* describeRevert(review.deployment, review.registry)
    if (decision.kind === "hand-over") return yield* describeHandOver(review, decision)
    if (decision.kind === "switch-off")
      return yield* onL1Step("reading the verifiers", () => describeSwitchOff(review, decision))
    const { delay, governor, inOffice, named } = review.registry
    if (decision.contract === zeroAddress) {
      if (named === zeroAddress) return yield* refuse("no successor is named, so there is none to withdraw")
      const later = "The call names no contract. If the governor names another successor first, it withdraws that one."
      return [
        `WITHDRAWAL: the named successor ${named} does not become active, and ${inOffice} stays.`,
        ...governor === zeroAddress ? [] : [later]
      ]
    }
    const described = yield* describeSuccessor({ ...review, ...decision })
    const { revivals } = yield* objectionsTo(review, review.registry, decision.contract)
    return [
      ...described,
      ...revivals.length === 0
        ? []
        : [`WARNING: it ${explainRevivals(revivals)}. ${onlyIfSound}`],
      ...named === zeroAddress ? [] : [`This cancels the earlier naming of ${named}.`],
      `It can become active ${spanOf(delay)} after the decision. Until it does, another decision can withdraw it.`
    ]
  }
)

/**
 * Returns the review's lines on how many approvals are needed and until when. Without a governor, also on how many keys
 * may be lost.
 */
const describeApprovals = ({ governor, validators }: Registry, { decision, validUntil }: AnyProposal): Lines => {
  const { length } = validators.publicKeys
  const after = decision.kind === "hand-over" ? decision.validators.length : length
  const losses = [
    `Afterwards, ${spareKeysText(after)}.`,
    ...spareKeys(after) > 0 ? [] : [`WARNING: ${lostKeyWarning}.`]
  ]
  return [
    ...governor === zeroAddress ? losses : [],
    `With the approvals of ${quorumOf(length)} of the ${length} validators, any account can send this ` +
    `until ${timeOf(validUntil)}. An approval cannot be taken back.`
  ]
}

/** Describes a proposal. Fails if L1 would refuse it, or the reviewer's signature. */
export const reviewProposal = Effect.fnUntraced(
  function*(reviewer: Reviewer, proposal: AnyProposal): Effect.fn.Return<Lines, ReviewFailed, L1Client> {
    const { built = [], nonce, validator } = reviewer
    const registry = yield* readRegistry(reviewer)
    const { publicKeys } = registry.validators
    const by = validator === undefined && registry.governor !== zeroAddress ? "governor" : "validators"
    const decisionState = yield* readProgress(registry, proposal, by)
    if (decisionState.is === "void") return yield* refuse(decisionState.reason)
    if (decisionState.is === "decided")
      return yield* refuse("L1 has this decision already, so there is nothing to approve")
    if (validator !== undefined && !publicKeys.includes(validator)) {
      return yield* refuse(
        `your key ${shortKey(validator)} is not an active validator, and only those approve. Check --key-file`
      )
    }
    const { decision } = proposal
    if (built.length > 0 && (decision.kind !== "successor" || decision.contract === zeroAddress)) {
      return yield* refuse("this proposal is not an upgrade. Leave --keys out to see what it is")
    }
    const client = yield* l1Reader
    return [
      `For the rollup with the registry ${registry.address} on chain ${registry.chainId}:`,
      ...yield* describe({ ...reviewer, built, registry, client }, decision),
      ...by === "governor"
        ? yield* onL1Step("reading the governor", () => describeTransaction(client, registry, proposal, nonce))
        : describeApprovals(registry, proposal)
    ]
  }
)

/** Signs a proposal with a validator's key. */
export const approvalOf = (proposal: Proposal, { publicKey, secretKey }: ValidatorKeyPair): Approval => ({
  proposal,
  validator: publicKey,
  signature: signDigest(secretKey, digestOf(proposal), "Decision")
})
