/**
 * A node's roles as services for programs. They offer what a tool needs, and none of the calls between the roles.
 *
 * Amounts are wei, and times are milliseconds since 1970. Sentences such as `activity` are for people, and may change.
 */
import { Context, Effect, Option, Schema, Stream } from "effect"
import type { Quote } from "../../domain/fees/Quote.ts"
import { Proof } from "../../domain/Proof.ts"
import { loadFile } from "../../proofs/ProofFiles.ts"
import { ProofInvalid } from "../../proofs/ProofSystem.ts"
import type { PriceSection, SettlingSection, WorkSection } from "../api/NodeState.ts"
import { maxMessageBytes } from "../gossip/Messages.ts"
import { type CursorRefused, eventsAfter, type HistoryGone, type SettlementEvent } from "./History.ts"
import {
  type AuditorState,
  type OfferFailed,
  type PlannerState,
  type PublicCalls,
  QuoteRequest,
  type WatcherState
} from "./PublicRpcs.ts"

/** The node has stopped, or could not be reached in time. A claim or an offer may still have reached it. */
export class NodeLost extends Schema.TaggedError<NodeLost>()("NodeLost", { reason: Schema.String }) {
  override get message(): string {
    return `the node does not answer (${this.reason}): check that it runs, and that this program has its address`
  }
}

/** The request for a quote is out of range. */
export class QuoteRefused extends Schema.TaggedError<QuoteRefused>()("QuoteRefused", {}) {
  override get message(): string {
    return "there is no quote for this request: give `proverGas` as a bigint from 0 to 2^32 - 1, and 1 to 1,000 whole `blocks`"
  }
}

/** What every role offers. While a role restarts or moves to another host, its last state stays, and its calls wait. */
export interface Role<State> {
  /** The current state. After a node's start, it waits until the role has read L1 and the ledger, if it needs them. */
  readonly state: Effect.Effect<State, NodeLost>
  /** The current state, then each new one. A slow reader skips to the newest. The stream ends only with an error. */
  readonly changes: Stream.Stream<State, NodeLost>
}

export type PoolState = typeof WorkSection.Type
export type FeeState = typeof PriceSection.Type
export type SettlerState = typeof SettlingSection.Type

/** Reads L1: the last settled block, the checkpoints that wait for proofs, and the newest updates. */
export class CheckpointWatcher extends Context.Service<CheckpointWatcher, Role<typeof WatcherState.Type>>()(
  "lignum/prover/CheckpointWatcher"
) {}

interface Planning extends Role<typeof PlannerState.Type> {
  /**
   * Hands in a proof, which the node verifies and then uses like a peer's. Returns `false` if the node had the proof,
   * or if its blocks are settled. Peers get the proof only when they ask for missing ones.
   */
  readonly offer: (proof: Proof) => Effect.Effect<boolean, ProofInvalid | OfferFailed | NodeLost>
}

/** Keeps the proofs of unsettled blocks, finds their heaviest tree, and decides what the node proves next. */
export class TreePlanner extends Context.Service<TreePlanner, Planning>()("lignum/prover/TreePlanner") {}

/** Schedules the proving jobs, and shows the proving hosts with what each of them works on. */
export class ProverPool extends Context.Service<ProverPool, Role<PoolState>>()("lignum/prover/ProverPool") {}

interface Pricing extends Role<FeeState> {
  /** A transaction's fee, and the cap to sign so that the transaction stays valid for some blocks. */
  readonly quote: (request: typeof QuoteRequest.Type) => Effect.Effect<Quote, QuoteRefused | NodeLost>
}

/** Follows the price of proving, and votes on L1 to raise it. */
export class FeeController extends Context.Service<FeeController, Pricing>()("lignum/prover/FeeController") {}

/** Submits state updates to L1, in the race or in the node's turn. */
export class Settler extends Context.Service<Settler, Role<SettlerState>>()("lignum/prover/Settler") {}

interface Auditing extends Role<typeof AuditorState.Type> {
  /**
   * Asks the node to claim its credit, however small it is. L1 pays the account's payee. The call does not wait for L1,
   * and the state's `claiming` tells what becomes of the claim. If the node or this role restarts before it has signed
   * the claim, it forgets the request. So ask again if `claimed` does not grow.
   */
  readonly claim: Effect.Effect<void, NodeLost>
}

/** Checks the node's credit on L1 against the rules, and claims it. */
export class RewardAuditor extends Context.Service<RewardAuditor, Auditing>()("lignum/prover/RewardAuditor") {}

/** The six roles of one node. */
export type NodeRoles = CheckpointWatcher | TreePlanner | ProverPool | FeeController | Settler | RewardAuditor

interface Following {
  /**
   * Each update of the rollup, and each credit of the node's account, in L1's order. A slow reader misses nothing. The
   * stream ends only with an error.
   *
   * @param cursor that of the last event which the program has handled. Default: begin with L1's newest 60 blocks
   */
  readonly events: (cursor?: string) => Stream.Stream<SettlementEvent, HistoryGone | CursorRefused | NodeLost>
}

/** Tells a program what L1 has settled and credited, and when that is final. */
export class Settlements extends Context.Service<Settlements, Following>()("lignum/prover/Settlements") {}

/** A connection to a node. `call` and `follow` decide what happens to a use of `calls` when the node goes away. */
export interface NodeConnection {
  readonly calls: PublicCalls
  readonly call: <A, E>(call: Effect.Effect<A, E>) => Effect.Effect<A, E | NodeLost>
  readonly follow: <A>(changes: Stream.Stream<A>) => Stream.Stream<A, NodeLost>
}

/** Makes the public services of the node behind a connection. */
export const rolesOver = ({ call, calls, follow }: NodeConnection): Context.Context<NodeRoles | Settlements> => {
  const roleOf = <State>(changes: Stream.Stream<State>): Role<State> => ({
    state: call(Effect.map(Stream.runHead(changes), Option.getOrThrow)),
    // After a lost connection, the stream begins with a state that the reader may have.
    changes: Stream.changes(follow(changes))
  })
  const offer = Effect.fnUntraced(function*(proof: Proof) {
    if (!Schema.is(Proof)(proof)) return yield* new ProofInvalid({ reason: "it is no instance of the class `Proof`" })
    // A message has the bytes as the same hexadecimal text.
    if (proof.bytes.length > maxMessageBytes) {
      return yield* new ProofInvalid({
        reason: "it fits into no message to peers: give its proof system `maxProofBytes`"
      })
    }
    const file = proof.files?.length === 1 ? { file: yield* loadFile(proof) } : {}
    return yield* call(calls.offer({ proof, ...file }))
  })
  const quote = Effect.fnUntraced(function*(request: typeof QuoteRequest.Type) {
    if (!Schema.is(QuoteRequest)(request)) return yield* new QuoteRefused()
    return yield* call(calls.quote(request))
  })
  return Context.mergeAll(
    Context.make(CheckpointWatcher, roleOf(calls.watcherChanges())),
    Context.make(TreePlanner, { ...roleOf(calls.plannerChanges()), offer }),
    Context.make(ProverPool, roleOf(calls.poolChanges())),
    Context.make(FeeController, { ...roleOf(calls.feeChanges()), quote }),
    Context.make(Settler, roleOf(calls.settlerChanges())),
    Context.make(Settlements, { events: (cursor) => eventsAfter((asked) => call(calls.history(asked)), cursor) }),
    Context.make(RewardAuditor, { ...roleOf(calls.auditorChanges()), claim: call(calls.claim()) })
  )
}
