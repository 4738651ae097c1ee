/**
 * Version 1 of the public calls: what a tool may ask of a node's roles (ND-2).
 *
 * The calls between roles change with lignum. These do not, because a tool outlives the node that it was written for. A
 * call may gain an optional field that either side can ignore. Any other change needs a second group with a protocol
 * name of its own, which nodes then serve beside this one. `test/e2e/promises/PublicCalls.test.ts` checks that.
 */
import { Duration, Schema, Struct } from "effect"
import { Rpc, RpcGroup } from "effect/rpc"
import { Quote } from "../../domain/fees/Quote.ts"
import { Address } from "../../domain/Hash.ts"
import { Proof } from "../../domain/Proof.ts"
import { ProofInvalid } from "../../proofs/ProofSystem.ts"
import {
  ChainSection,
  EarningsSection,
  Forest,
  ForestProof,
  PriceSection,
  SettlingSection,
  WorkSection
} from "../api/NodeState.ts"
import { Deadline } from "../rpc/Deadline.ts"
import type { RoleShape } from "../rpc/RoleService.ts"
import { historyRpc } from "./History.ts"

export const WatcherState = Schema.Struct({
  ...Struct.pick(ChainSection.fields, ["tip", "settledHeight", "l1Block", "checkpoints", "waiting"]),
  /** The newest state updates, oldest first. */
  updates: Forest.fields.updates
})
export type WatcherState = typeof WatcherState.Type

export const PlannerState = Schema.Struct({
  ...Struct.pick(ChainSection.fields, ["head", "provenTo", "tip"]),
  /** The proofs of the heaviest tree from the tip on, for as many blocks as fit into one update. */
  heaviest: Schema.Array(ForestProof)
})
export type PlannerState = typeof PlannerState.Type

export const AuditorState = Schema.Struct({
  /** The L1 account that is registered and paid. */
  account: Address,
  ...EarningsSection.fields
})
export type AuditorState = typeof AuditorState.Type

export const QuoteRequest = Schema.Struct({
  /** The transaction's prover gas, below 2^32. */
  proverGas: Schema.BigIntFromString.check(Schema.isBetweenBigInt({ minimum: 0n, maximum: (1n << 32n) - 1n })),
  /** For how many blocks the cap must suffice, from 1 to 1,000. */
  blocks: Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 1_000 }))
})

/** The node could not verify or store a proof. That says nothing about the proof. */
export class OfferFailed extends Schema.TaggedError<OfferFailed>()("OfferFailed", { reason: Schema.String }) {
  override get message(): string {
    return `the node has not taken the proof, because ${this.reason}: offer it again later, if its blocks are the rollup's`
  }
}

/** The public calls. Each waits while its role restarts or moves, for as long as its caller does. */
export const PublicRpcs = RpcGroup.make(
  /** Shows that a node answers. */
  Rpc.make("hello"),
  Rpc.make("watcherChanges", { success: WatcherState, stream: true }),
  Rpc.make("plannerChanges", { success: PlannerState, stream: true }),
  Rpc.make("poolChanges", { success: WorkSection, stream: true }),
  Rpc.make("feeChanges", { success: PriceSection, stream: true }),
  Rpc.make("settlerChanges", { success: SettlingSection, stream: true }),
  Rpc.make("auditorChanges", { success: AuditorState, stream: true }),
  Rpc.make("offer", {
    payload: { proof: Proof, file: Schema.optionalKey(Schema.Uint8ArrayFromBase64) },
    success: Schema.Boolean,
    error: Schema.Union([ProofInvalid, OfferFailed])
  }),
  Rpc.make("quote", { payload: QuoteRequest, success: Quote }),
  Rpc.make("claim")
).annotateRpcs(Deadline, Duration.infinity)

/** The second group, which came with the history. The same rules hold for it. */
export const HistoryRpcs = RpcGroup.make(Rpc.make("hello").annotate(Deadline, Duration.infinity), historyRpc)

/** The calls as methods, of a node or of its client. */
export type PublicCalls = RoleShape<typeof PublicRpcs> & RoleShape<typeof HistoryRpcs>
