/**
 * What a rollup decides on (CP-3, CP-5, CP-7, ST-10, ST-11), and the two files that carry a decision between machines.
 */
import { Schema } from "effect"
import { concat, encodeFunctionData, type Hex } from "viem"
import { checkpointRegistryAbi as abi } from "../../chains/l1/contracts/abi.ts"
import { Header } from "../../domain/Block.ts"
import type { QuorumCertificate } from "../../domain/Checkpoint.ts"
import { Address, type Bytes32, HexBytes } from "../../domain/Hash.ts"
import { handOverDigest, successorDigest, switchOffDigest, ValidatorKey } from "../../domain/QuorumCertificate.ts"
import { StatedRollup } from "../config/RollupFile.ts"

/** A decision cannot be proposed, approved or carried out. The reason says what to do. */
export class DecisionRefused
  extends Schema.TaggedError<DecisionRefused>()("DecisionRefused", { reason: Schema.String })
{
  override get message(): string {
    return this.reason
  }
}

/** Creates the error that refuses a decision. */
export const refuse = (reason: string): DecisionRefused => new DecisionRefused({ reason })

/** Returns the schema of an integer from 0 to `maximum`. */
const upTo = (maximum: number): Schema.Int => Schema.Int.check(Schema.isBetween({ minimum: 0, maximum }))
const Count = upTo(Number.MAX_SAFE_INTEGER)

/** The last second of the year 9999. */
export const latestTime = 253_402_300_799

export const Created = Schema.Struct({ contract: Address, fromBlock: Count })
export type Created = typeof Created.Type

export const Decision = Schema.Union([
  Schema.Struct({ kind: Schema.Literal("hand-over"), validators: StatedRollup.fields.validators }),
  Schema.Struct({ kind: Schema.Literal("switch-off"), stateUpdate: Address, system: upTo(255) }),
  Schema.Struct({
    kind: Schema.Literal("successor"),
    /** The successor. The zero address withdraws the pending one. */
    contract: Address,
    /** How often the validators decided on a successor before. */
    namings: Count,
    /** Where to look for the transactions that created the contracts. A wrong block only makes their code unknown. */
    created: Schema.Array(Created),
    /**
     * The header of the block at which it resumes (ST-11). No signature covers it, so a review checks it by its hash.
     */
    header: Schema.optionalKey(Header)
  })
])
export type Decision = typeof Decision.Type
export type DecisionOf<Kind extends Decision["kind"]> = Extract<Decision, { readonly kind: Kind }>

/** A decision that awaits the validators' approvals. It has no field for prose, which a validator might believe. */
export const Proposal = Schema.Struct({
  chainId: Count,
  registry: Address,
  /** The epoch of the validators that decide. */
  epoch: Count,
  /** L1's time, in seconds since 1970. */
  validUntil: upTo(latestTime),
  decision: Decision
})
export type Proposal = typeof Proposal.Type

/** The two steps in which the governor's role moves (CP-5). Naming the zero address withdraws the offer. */
const RoleChange = Schema.Union([
  Schema.Struct({ kind: Schema.Literal("name-governor"), next: Address }),
  Schema.Struct({ kind: Schema.Literal("accept-governor"), next: Address })
])
export type RoleChange = typeof RoleChange.Type

/**
 * The decision to revert all unsettled checkpoints. Only a governor makes it. It holds for one settled tip and one
 * number of reverts (CP-7).
 */
const EarlyRevert = Schema.Struct({
  kind: Schema.Literal("revert"),
  stateUpdate: Address,
  tip: Count,
  generation: upTo(2 ** 32 - 1)
})
export type EarlyRevert = typeof EarlyRevert.Type

/** A proposal to the validators or to a governor. */
export const AnyProposal = Schema.Struct({
  ...Proposal.fields,
  decision: Schema.Union([Decision, RoleChange, EarlyRevert])
})
export type AnyProposal = typeof AnyProposal.Type
export type AnyDecision = AnyProposal["decision"]

/** Encodes a proposal as the JSON of its file. */
export const encodeProposal: (proposal: AnyProposal) => typeof AnyProposal.Encoded = Schema.encodeSync(AnyProposal)

export const isRoleChange = (decision: AnyDecision): decision is RoleChange => "next" in decision

/** One validator's signature of a proposal. */
export const Approval = Schema.Struct({ proposal: Proposal, validator: ValidatorKey, signature: HexBytes })
export type Approval = typeof Approval.Type

export const keysOf = (validators: ReadonlyArray<{ readonly publicKey: ValidatorKey }>): ReadonlyArray<ValidatorKey> =>
  validators.map(({ publicKey }) => publicKey)

/**
 * Computes the digest that validators sign for a proposal.
 * The registry returns the digest, too, but a lying provider could answer with the digest of a false checkpoint.
 */
export const digestOf = ({ chainId, decision, epoch, registry, validUntil }: Proposal): Bytes32 => {
  const domain = { chainId: BigInt(chainId), registry, epoch: BigInt(epoch) }
  switch (decision.kind) {
    case "hand-over":
      return handOverDigest(domain, keysOf(decision.validators), BigInt(validUntil))
    case "switch-off":
      return switchOffDigest(domain, decision.stateUpdate, decision.system, BigInt(validUntil))
    case "successor":
      return successorDigest(domain, decision.contract, BigInt(decision.namings), BigInt(validUntil))
  }
}

/** Encodes the registry call that executes a decision. */
export const callOf = ({ decision, validUntil }: Proposal, { signature, signers }: QuorumCertificate): Hex => {
  const signed = [BigInt(validUntil), signers, signature] as const
  switch (decision.kind) {
    case "hand-over": {
      const keys = concat(keysOf(decision.validators))
      const possessions = concat(decision.validators.map(({ possession }) => possession))
      return encodeFunctionData({ abi, functionName: "handOver", args: [keys, possessions, ...signed] })
    }
    case "switch-off":
      return encodeFunctionData({
        abi,
        functionName: "switchOff",
        args: [decision.stateUpdate, decision.system, ...signed]
      })
    case "successor":
      return encodeFunctionData({ abi, functionName: "nameSuccessor", args: [decision.contract, ...signed] })
  }
}

export { timeOf } from "../../domain/SpanText.ts"

/**
 * Returns an address whole. Abbreviates a longer key to its last 16 bytes, which are too many to find another key that
 * has them.
 */
export const shortKey = (key: ValidatorKey): string => key.length <= 42 ? key : `…${key.slice(-32)}`
