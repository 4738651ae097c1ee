/**
 * The model of the contract `CheckpointRegistry`: the chain of checkpoints, and its validator set (CP-1 to CP-4).
 */
import { Result } from "effect"
import { BlockNumber } from "../Amount.ts"
import type { Checkpoint, QuorumCertificate } from "../Checkpoint.ts"
import { type Address, type CheckpointId, zeroAddress } from "../Hash.ts"
import { maxValidators, quorumOf, signerIndices, type ValidatorKey } from "../QuorumCertificate.ts"
import type { Outcome } from "./Emission.ts"
import { type Governed, requireGovernor, requireUnexpired } from "./Governor.ts"
import { type Refusal, refuse } from "./Refusal.ts"

/** What L1 knows of a checkpoint. */
export interface CheckpointRecord {
  readonly number: BlockNumber
  /** L1 time in seconds. */
  readonly registeredAt: bigint
  /** L1 time of its child's registration; 0 while it has none (ST-4). */
  readonly continuedAt: bigint
  /** Registered provers at that time; 0 while it has no child (ST-6, RW-4). */
  readonly continuedAmong: number
  /** How many checkpoints lie between it and genesis, itself counted: what a redundancy turn is drawn from (RW-4). */
  readonly depth: number
  /** Reverts before its registration (CP-4). */
  readonly generation: number
}

export interface Registry extends Governed {
  readonly records: ReadonlyMap<CheckpointId, CheckpointRecord>
  readonly headId: CheckpointId
  /** Depth of the checkpoint that each revert fell back to; there are as many as the generation says. */
  readonly revertedTo: ReadonlyArray<number>
  /** No checkpoint at or below this block can be registered: the tip at the last revert, or genesis (CP-4). */
  readonly floor: BlockNumber
  readonly epoch: bigint
  readonly validators: number
}

/** Returns the registry's state right after its deployment. */
export const startRegistry = (genesis: Checkpoint, validators: number, now: bigint): Registry => ({
  records: new Map([[
    genesis.id,
    { number: genesis.number, registeredAt: now, continuedAt: 0n, continuedAmong: 0, depth: 0, generation: 0 }
  ]]),
  headId: genesis.id,
  revertedTo: [],
  floor: genesis.number,
  epoch: 0n,
  validators
})

/** The number of reverts so far. */
export const generationOf = ({ revertedTo }: Registry): number => revertedTo.length

/**
 * Whether a checkpoint is registered and no revert took it back: the first one after its registration decides (CP-4).
 */
export const isLive = (registry: Registry, id: CheckpointId): boolean => {
  const record = registry.records.get(id)
  if (record === undefined) return false
  const fallenTo = registry.revertedTo[record.generation]
  return fallenTo === undefined || record.depth <= fallenTo
}

/**
 * The maximum number of blocks from one checkpoint to the next, or from the last settled block after a revert (CP-1).
 */
export const maxSpan = 2_048

/** A quorum certificate, and whether its signature is one of its signers over the digest at stake. */
export interface Signed {
  readonly certificate: QuorumCertificate
  readonly signatureHolds: boolean
  /** The caller. A governor needs no certificate for its decisions (CP-5). */
  readonly sender?: Address
}

/** Checks that more than two thirds of the validators signed (CP-2). */
export const requireCertificate = (
  { validators }: Registry,
  { certificate: { signers }, signatureHolds }: Signed
): Result.Result<void, Refusal> => {
  if (signers >> BigInt(validators) !== 0n) return refuse("CP2_UnknownSigner", signers, BigInt(validators))
  const given = signerIndices(signers).length
  const needed = quorumOf(validators)
  if (given < needed) return refuse("CP2_QuorumNotReached", BigInt(given), BigInt(needed))
  return signatureHolds ? Result.void : refuse("CP2_SignatureInvalid")
}

/**
 * Appends a checkpoint to the chain (CP-1, CP-2).
 *
 * @param provers how many are registered
 */
export const register = (
  registry: Registry,
  checkpoint: Checkpoint,
  signed: Signed,
  provers: number,
  now: bigint
): Result.Result<Outcome<Registry>, Refusal> => {
  const { floor, headId, records } = registry
  if (checkpoint.parent !== headId) return refuse("CP1_ParentIsNotHead", checkpoint.parent, headId)
  const head = records.get(headId)!
  const highest = Math.max(head.number, floor)
  if (checkpoint.number <= highest) return refuse("CP1_NumberNotAboveHead", BigInt(checkpoint.number), BigInt(highest))
  if (checkpoint.number - highest > maxSpan)
    return refuse("CP1_TooFar", BigInt(checkpoint.number), BigInt(highest + maxSpan))
  const { id } = checkpoint
  if (records.has(id)) return refuse("CP4_Reverted", id)
  return Result.map(requireCertificate(registry, signed), () => ({
    state: {
      ...registry,
      records: new Map(records).set(headId, { ...head, continuedAt: now, continuedAmong: provers }).set(id, {
        number: checkpoint.number,
        registeredAt: now,
        continuedAt: 0n,
        continuedAmong: 0,
        depth: head.depth + 1,
        generation: generationOf(registry)
      }),
      headId: id
    },
    effects: [{
      _tag: "CheckpointRegistered",
      id,
      parentId: checkpoint.parent,
      number: checkpoint.number,
      blockHash: checkpoint.blockHash,
      stateRoot: checkpoint.stateRoot,
      totalProverFees: checkpoint.totalProverFees,
      totalProverGas: checkpoint.totalProverGas,
      signers: signed.certificate.signers,
      signature: signed.certificate.signature
    }]
  }))
}

/** A validator's key, and whether its proof of possession is valid. */
export interface NewValidator {
  readonly key: ValidatorKey
  readonly possessionHolds: boolean
}

/**
 * Checks that a decision is unexpired, and comes from the governor. Only without a governor does a quorum of validators
 * decide (CP-3, CP-5, ST-10).
 */
export const requireDecision = (
  registry: Registry,
  { validUntil, ...signed }: Signed & { readonly validUntil: bigint },
  now: bigint
): Result.Result<void, Refusal> =>
  Result.flatMap(requireUnexpired(validUntil, now), () => {
    const { governor = zeroAddress } = registry
    return governor === zeroAddress ? requireCertificate(registry, signed) : requireGovernor(registry, signed.sender)
  })

/**
 * Replaces the validator set (CP-3).
 *
 * @param validUntil the last L1 time at which it can be executed
 */
export const handOver = (
  registry: Registry,
  validators: ReadonlyArray<NewValidator>,
  validUntil: bigint,
  signed: Signed,
  now: bigint
): Result.Result<Outcome<Registry>, Refusal> =>
  Result.gen(function*() {
    yield* requireDecision(registry, { ...signed, validUntil }, now)
    for (const [index, { key, possessionHolds }] of validators.entries()) {
      const first = validators.findIndex((each) => each.key === key)
      if (first < index) return yield* refuse("CP3_DuplicateKey", BigInt(first), BigInt(index))
      if (!possessionHolds) return yield* refuse("CP3_PossessionInvalid", BigInt(index))
    }
    if (validators.length === 0 || validators.length > maxValidators) {
      return yield* refuse("CP3_ValidatorCount", BigInt(validators.length), BigInt(maxValidators))
    }
    const epoch = registry.epoch + 1n
    return {
      state: { ...registry, epoch, validators: validators.length },
      effects: [{
        _tag: "ValidatorSetChanged",
        epoch,
        validators: validators.length,
        keys: validators.map(({ key }) => key)
      }]
    }
  })

/**
 * Reverts the registry to a live checkpoint (CP-4). Its descendants are void, and the next one must lie beyond the tip.
 */
export const revertTo = (registry: Registry, id: CheckpointId, tipNumber: BlockNumber): Outcome<Registry> => {
  const head = registry.records.get(id)!
  const revertedTo = [...registry.revertedTo, head.depth]
  return {
    state: {
      ...registry,
      records: new Map(registry.records).set(id, { ...head, continuedAt: 0n, continuedAmong: 0 }),
      headId: id,
      revertedTo,
      floor: tipNumber
    },
    effects: [{
      _tag: "CheckpointsReverted",
      generation: revertedTo.length,
      headId: id,
      headNumber: head.number,
      tipNumber
    }]
  }
}
