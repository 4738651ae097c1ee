/**
 * What a poster reads from the contracts' state before it pays. Logs come from one provider, while all providers are
 * asked for state. A simulation replaces this service.
 */
import { Context, type Effect, Layer, Struct } from "effect"
import { min } from "effect/BigInt"
import type { PublicClient } from "viem"
import { type L1StepFailed, onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import {
  activeStateUpdate,
  gettersOf,
  readAt,
  readOne,
  registryGetters,
  stateUpdateGetters,
  validatorsAt,
  vaultGetters
} from "../../chains/l1/contracts/Getters.ts"
import { readMarketRules } from "../../chains/l1/contracts/MarketCheck.ts"
import { noObjections, type Objections, readObjections, systemsOf } from "../../chains/l1/contracts/Objections.ts"
import { isWindDown, windDownAbi } from "../../chains/l1/contracts/Successors.ts"
import { L1Client } from "../../chains/l1/L1Client.ts"
import { hasFund, type MarketRules } from "../../domain/contracts/MarketRules.ts"
import { isRevertEarly } from "../../domain/contracts/Turns.ts"
import type { Address, CheckpointId } from "../../domain/Hash.ts"
import type { ValidatorSet } from "../../domain/QuorumCertificate.ts"
import { DisownedDebts } from "./DisownedDebts.ts"

export interface HeadAndFees {
  readonly head: CheckpointId
  /** The epoch of the active validators. */
  readonly epoch: bigint
  /** The prover fees that any account has ever paid. */
  readonly paid: bigint
  /** What the settlement fund holds. */
  readonly fund: bigint
  /** The debts for which the vault has the money, and which it has not credited yet (RW-9). */
  readonly backed: bigint
  /** What the vault owes for blocks that a recovery has disowned (ST-11). Default: 0. */
  readonly disowned?: bigint
}

/** Reads the registry's head and epoch and the vault's totals at an L1 block. Throws after a wind-down. */
export const readHeadAndFees = async (
  client: PublicClient,
  deployment: Deployment,
  block: number,
  debts: DisownedDebts = new DisownedDebts(client, deployment)
): Promise<HeadAndFees> => {
  const active = await activeStateUpdate(client, deployment, block)
  const { epoch, fund, headId, isWoundDown, owed, settledFees, unallocated } = await readAt(client, block, {
    ...Struct.pick(registryGetters(deployment), ["headId", "epoch"]),
    ...Struct.pick(vaultGetters(deployment), ["unallocated", "owed", "fund"]),
    settledFees: stateUpdateGetters(active).settledFees,
    isWoundDown: { ...gettersOf(windDownAbi, active)("woundDownTo", () => true), ifMissing: false }
  })
  // A wind-down empties the vault, so the fees and the fund would seem due again.
  if (isWoundDown) {
    throw new Error("a decision has wound the rollup down, so nothing is posted or paid. Stop this program")
  }
  // Each wei that was paid for blocks is unallocated, or has paid the fees of a settled block. The fees of blocks
  // that a recovery skipped (ST-11) count as both. No prover gets them, so they pay for later blocks.
  const paid = unallocated + settledFees - owed
  const backed = min(owed, unallocated)
  return { head: headId, epoch, fund, paid, backed, disowned: await debts.at({ active, backed, block, owed, paid }) }
}

/** Reads the active contracts' market rules from L1, or undefined if the rollup has no settlement fund. */
export const readFundRules = async (client: PublicClient, deployment: Deployment): Promise<MarketRules | undefined> => {
  const market = await readMarketRules(client, {
    ...deployment,
    stateUpdate: await activeStateUpdate(client, deployment)
  })
  return hasFund({ market }) ? market : undefined
}

/** What a poster needs to know before it completes a decision. */
export interface Office {
  readonly stateUpdate: Address
  /** Whether a revert is announced that only the governor can have announced (CP-7). */
  readonly isRevertEarly: boolean
  readonly namesWindDown: boolean
  /** The objections to the scheduled successor. Default: none. */
  readonly objections?: Objections
  /** The delay before a successor can be installed, in seconds. */
  readonly successionDelay: number
}

/** Reads the active `StateUpdate` contract, whether a revert is early, and the objections to a successor at a block. */
const readOffice = async (client: PublicClient, deployment: Deployment, block: number): Promise<Office> => {
  const wanted = Struct.pick(registryGetters(deployment), ["stateUpdate", "successor", "successionDelay"])
  const { stateUpdate, successionDelay, successor } = await readAt(client, block, wanted)
  const times = Struct.pick(stateUpdateGetters(stateUpdate), [
    "idleSince",
    "revertDueAt",
    "turnLength",
    "proofDeadline"
  ])
  const succession = successor &&
    { registry: deployment.registry, active: stateUpdate, successor: successor.contract, block }
  return {
    stateUpdate,
    objections: succession === null ? noObjections : await readObjections(client, succession, systemsOf(deployment)),
    successionDelay,
    isRevertEarly: isRevertEarly(await readAt(client, block, times)),
    namesWindDown: successor !== null && await isWindDown(client, successor.contract)
  }
}

type Step<A> = Effect.Effect<A, L1StepFailed>

export class PostingGetters extends Context.Service<PostingGetters, {
  /** Whether there are several providers to compare. */
  readonly isCrossChecked: boolean
  readonly stateAt: (block: number) => Step<HeadAndFees>
  readonly officeAt: (block: number) => Step<Office>
  readonly validators: Step<ValidatorSet>
  /** The block of a registered checkpoint. */
  readonly numberOf: (id: CheckpointId) => Step<number>
  /** The rules of the vault and the active `StateUpdate` contract, or undefined if the vault has no settlement fund. */
  readonly fundRules: Step<MarketRules | undefined>
}>()("lignum/PostingGetters") {
  static readonly layer = (deployment: Deployment): Layer.Layer<PostingGetters, never, L1Client> =>
    Layer.effect(PostingGetters, L1Client.useSync((l1) => make(l1, deployment)))
}

/** Builds the poster's contract reads on an L1 client. Each fails with the name of its step. */
const make = ({ reader, urls }: L1Client["Service"], deployment: Deployment): PostingGetters["Service"] => {
  const step = "reading the registry's head"
  const { record } = registryGetters(deployment)
  const validators = async (): Promise<ValidatorSet> => validatorsAt(reader, await reader.getBlockNumber(), deployment)
  const debts = new DisownedDebts(reader, deployment)
  return {
    isCrossChecked: urls.length > 1,
    stateAt: (block) => onL1Step(step, () => readHeadAndFees(reader, deployment, block, debts)),
    officeAt: (block) => onL1Step("reading the decisions", () => readOffice(reader, deployment, block)),
    validators: onL1Step("reading the validators", validators),
    numberOf: (id) => onL1Step(step, async () => (await readOne(reader, "latest", record(id))).number),
    fundRules: onL1Step("reading the settlement fund's rules", () => readFundRules(reader, deployment))
  }
}
