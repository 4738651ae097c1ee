/**
 * Decides whether a deployed refund still covers an update (RW-11).
 *
 * A submitter can waste gas to get the refund raised. So receipts only start a simulation, and the simulation decides.
 * A new fork starts one, too, because provers may stop sending updates that the fund does not cover.
 */
import { Effect } from "effect"
import type { SystemLimits } from "../BuiltInSystems.ts"
import { type MarketRules, refundGas } from "../contracts/MarketRules.ts"
import { presentRevision } from "../contracts/Revision.ts"
import { isMeasured } from "./CallGas.ts"
import type { L1Fork } from "./ForkGas.ts"
import { samplesWanted } from "./MeasuredGas.ts"
import { gasOfUpdate, type GasTerms, knownGas, underRevision, type UpdateGas, worstShape } from "./ReceiptGas.ts"

/** An update's gas, and the gas that the fund refunds for it. */
export interface Cover {
  readonly gas: bigint
  readonly refund: bigint
}

export interface Gap extends Cover {
  /** `trial` stands for a simulation. Conditions carry that value between programs. */
  readonly evidence: "trial" | "table" | "receipts"
}

export interface Verifier extends Pick<GasTerms, "verifierGas"> {
  /** Its number on L1. */
  readonly id: number
  readonly system: SystemLimits
}

export interface RefundFacts {
  readonly rules: MarketRules
  /** The revision of the `StateUpdate` contract. Default: the present one. */
  readonly revision?: number
  readonly fork: L1Fork
  /** Default: every update ends at the next checkpoint. */
  readonly checkpointInterval?: number | undefined
  /** Those that are switched on. */
  readonly verifiers: ReadonlyArray<Verifier>
  /** Of the newest updates, oldest first. */
  readonly receipts: ReadonlyArray<Cover & { readonly verifier: number }>
}

/** Measures updates on L1. Undefined if the provider cannot do that. */
export type GasSimulation = (facts: RefundFacts, verifier: Verifier) => Effect.Effect<UpdateGas | undefined>

/** Whether the fund refunds less gas than the update uses. */
export const isShort = ({ gas, refund }: Cover): boolean => refund < gas

/**
 * Whether a verifier's gas is measured or stated. For any other, simulation and table give only the gas of lignum's
 * contracts.
 */
export const isKnown = ({ system, verifierGas }: Verifier): boolean =>
  isMeasured(system.id) || verifierGas !== undefined

/** Whether the refund fell short for all recent updates. A single one may have paid for a new prover's storage. */
export const areReceiptsShort = ({ receipts }: RefundFacts): boolean =>
  receipts.length >= samplesWanted && receipts.every(isShort)

/** The costliest full update, by a simulation's gas or else by the fork's table. */
export const fullUpdate = (facts: RefundFacts, { id, system, verifierGas }: Verifier, measured?: UpdateGas): Gap => {
  const { checkpointInterval, fork, revision = presentRevision, rules } = facts
  const blocks = Math.min(rules.updateBlocks, system.maxBlocks)
  const shape = worstShape(blocks, checkpointInterval ?? blocks)
  const present = measured ?? knownGas(system, { ...rules, verifierGas }, fork)
  return {
    evidence: measured === undefined ? "table" : "trial",
    gas: gasOfUpdate(underRevision(present, system, fork, revision), shape),
    refund: refundGas(rules, blocks, 0n, { system: id, distance: shape.headers })
  }
}

export interface FoundGap extends Gap {
  readonly verifier: Verifier
}

/**
 * Finds a verifier whose updates take more gas than the fund refunds, if there is one.
 *
 * @param before the gap that the last check of the same contracts found. Only evidence ends it: a simulation may time
 * out, and receipts run out when provers stop
 */
export const findGap = Effect.fnUntraced(function*(
  facts: RefundFacts,
  simulation: GasSimulation,
  before?: FoundGap
): Effect.fn.Return<FoundGap | undefined> {
  for (const stated of facts.verifiers) {
    const open = before?.verifier.id === stated.id ? before : undefined
    // `rollup.json` may be unreadable while the team edits it.
    const verifier = open === undefined || isKnown(stated) ? stated : open.verifier
    const receipt = areReceiptsShort(facts)
      ? facts.receipts.findLast((each) => each.verifier === verifier.id)
      : undefined
    if (open === undefined && receipt === undefined && !isShort(fullUpdate(facts, verifier))) continue
    const measured = yield* simulation(facts, verifier)
    if (measured === undefined && open?.evidence === "trial") return open
    const gap = fullUpdate(facts, verifier, measured)
    if (isShort(gap)) return { ...gap, verifier }
    if (isKnown(verifier)) continue
    // No simulation can refute these receipts, so the gap is reported as unconfirmed.
    if (receipt !== undefined) return { ...receipt, evidence: "receipts", verifier }
    if (open?.evidence === "receipts" && facts.receipts.every(isShort)) return open
  }
  return undefined
})
