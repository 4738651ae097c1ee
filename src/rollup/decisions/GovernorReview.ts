/**
 * The parts of a review that only a rollup with a governor has (CP-5): a change of the role, and what its owners sign.
 */
import { type PublicClient, size } from "viem"
import { describeAccountKind, readAccountKind, unusedWarning } from "../../chains/l1/contracts/Governance.ts"
import { type Address, zeroAddress } from "../../domain/Hash.ts"
import type { Registry } from "./DecisionProgress.ts"
import { type AnyProposal, type RoleChange, timeOf } from "./Proposal.ts"
import { governorCallOf, safeTxHashOf, targetOf } from "./SafeFile.ts"
import type { Lines } from "./SuccessorReview.ts"

/** Says what L1 has at an address that gets money or power. */
export const describeAccount = async (client: PublicClient, address: Address): Promise<string> => {
  const kind = await readAccountKind(client, address)
  if (kind.is === "unused") return `WARNING: ${unusedWarning(address)}.`
  return `${address} appears to be ${describeAccountKind(kind)}. Confirm the address with its owners.`
}

/** Returns the review's lines for an offer of the governor's role, its acceptance or its withdrawal. */
export const describeRoleChange = async (
  client: PublicClient,
  { governor, pendingGovernor }: Registry,
  { kind, next }: RoleChange
): Promise<Lines> => {
  if (next === zeroAddress) return [`WITHDRAWAL: ${pendingGovernor} can no longer accept the governor's role.`]
  if (kind === "accept-governor") return [`NEW GOVERNOR: ${next} takes the role at once, and ${governor} loses it.`]
  return [
    `NEW GOVERNOR: ${next} can take the role at any time, and ${governor} then loses it.`,
    await describeAccount(client, next),
    "WARNING: a governor can replace the validators at once, and install any contract after the delay.",
    ...pendingGovernor === zeroAddress ? [] : [`This cancels the earlier offer to ${pendingGovernor}.`]
  ]
}

/** The account that must send a decision. */
export const executorOf = ({ governor }: Registry, { decision }: AnyProposal): Address => {
  return decision.kind === "accept-governor" ? decision.next : governor
}

/**
 * Describes the governor's transaction, with the hash that a Safe's owners must sign.
 * An owner signs in a wallet, which may have got another transaction than the file's.
 */
export const describeTransaction = async (
  client: PublicClient,
  registry: Registry,
  proposal: AnyProposal,
  givenNonce?: number
): Promise<Lines> => {
  const executor = executorOf(registry, proposal)
  const account = await readAccountKind(client, executor)
  const until = proposal.decision.kind === "accept-governor" ? "" : ` until ${timeOf(proposal.validUntil)}`
  const lines = [
    `${executor}, ${describeAccountKind(account)}, can send this${until}.`,
    `It is one call of ${targetOf(proposal)}, with ${size(governorCallOf(proposal))} bytes of data and no ether.`
  ]
  if (account.is !== "safe") return lines
  const nonce = givenNonce ?? account.nonce
  return [
    ...lines,
    `With the Safe's nonce ${nonce}, sign only the safeTxHash ${safeTxHashOf(proposal, executor, nonce)}.`
  ]
}
