/**
 * Answers the public calls through a node's own roles, wherever those run. An embedded node, `rpc.port`, a cluster and
 * `lignum/testing` all answer with this adapter.
 */
import { Context, Effect, Equal, Layer, Predicate, type Scope, Stream, Struct } from "effect"
import { ProverGas } from "../../domain/Amount.ts"
import type { Proof } from "../../domain/Proof.ts"
import { describeFile, ProofFiles } from "../../proofs/ProofFiles.ts"
import { ProofInvalid } from "../../proofs/ProofSystem.ts"
import type { ForestProof } from "../api/NodeState.ts"
import { chainOnL1, sections, type Views } from "../api/sections.ts"
import type { KeptViews, NodeClients } from "../node/KeptViews.ts"
import { RewardAuditor } from "../roles/auditor/RewardAuditor.ts"
import { offerWithFile } from "../roles/exchange/ProofIntake.ts"
import { FeeController } from "../roles/fees/FeeController.ts"
import { TreePlanner } from "../roles/planner/TreePlanner.ts"
import { serveRole } from "../rpc/RoleService.ts"
import type { RoleTransport } from "../rpc/RoleTransport.ts"
import {
  type AuditorState,
  HistoryRpcs,
  OfferFailed,
  type PlannerState,
  type PublicCalls,
  PublicRpcs,
  type WatcherState
} from "./PublicRpcs.ts"

/** Summarises a proof without its bytes: id, block range, proof system and each block's prover. */
const forestProof = ({ id, statement: { from, leaves, to }, system }: Proof): ForestProof => {
  return { id, from: from.number, to: to.number, system, provers: leaves.map(({ prover }) => prover) }
}

const watcherState = ({ l1, settledHeight }: Views): typeof WatcherState.Type | undefined => {
  return l1 && { ...chainOnL1(l1, settledHeight), updates: l1.newestUpdates }
}

const plannerState = ({ planner }: Views): typeof PlannerState.Type | undefined => {
  return planner &&
    { ...Struct.pick(planner, ["head", "provenTo", "tip"]), heaviest: planner.heaviest.map(forestProof) }
}

const auditorState = (views: Views): typeof AuditorState.Type | undefined => {
  const earnings = sections.earnings(views)
  return views.audit && earnings && { account: views.audit.own.account, ...earnings }
}

/**
 * Hands a proof to the planner, and returns whether it was taken. Fails with `ProofInvalid` if its file does not match.
 */
const offer = Effect.fnUntraced(
  function*(clients: Context.Context<NodeClients>, proof: Proof, file?: Uint8Array) {
    const planner = Context.get(clients, TreePlanner)
    if (proof.files === undefined) return yield* planner.offer({ proof })
    if (proof.files.length > 1) {
      return yield* new ProofInvalid({ reason: "it has several files, so offer the proofs of its blocks one by one" })
    }
    // Other bytes would replace the file of a proof that the node has.
    if (file === undefined || !Equal.equals(describeFile(file), proof.files[0])) {
      return yield* new ProofInvalid({ reason: "its file is not the one that it names" })
    }
    if (!(yield* planner.wants({ statement: proof.statement }))) return false
    return yield* offerWithFile(planner, Context.get(clients, ProofFiles), proof, file)
  },
  Effect.catchTag(
    ["BlocksUnknown", "ProofNotStored"],
    ({ message }) => Effect.fail(new OfferFailed({ reason: message }))
  )
)

/**
 * Implements the public calls with a node's views and roles.
 *
 * @param views their clients' context must have the node's `ProofFiles`
 */
export const answerWith = ({ changes, clients }: KeptViews): PublicCalls => {
  const statesOf = <State>(stateOf: (views: Views) => State | undefined) => (): Stream.Stream<State> =>
    changes.pipe(
      // A tool that stops reading must not fill the node's memory.
      Stream.buffer({ capacity: 1, strategy: "sliding" }),
      Stream.map(stateOf),
      Stream.filter(Predicate.isNotUndefined),
      Stream.changes
    )
  return {
    hello: () => Effect.void,
    watcherChanges: statesOf(watcherState),
    plannerChanges: statesOf(plannerState),
    poolChanges: statesOf(sections.work),
    feeChanges: statesOf(sections.price),
    settlerChanges: statesOf(sections.settling),
    auditorChanges: statesOf(auditorState),
    offer: ({ file, proof }) => Effect.flatMap(clients, (all) => offer(all, proof, file)),
    quote: ({ blocks, proverGas }) => {
      const request = { blocks, proverGas: ProverGas.make(proverGas) }
      return Effect.flatMap(clients, (all) => Context.get(all, FeeController).quote(request))
    },
    history: (question) => Effect.flatMap(clients, (all) => Context.get(all, RewardAuditor).history(question)),
    claim: () => Effect.flatMap(clients, (all) => Context.get(all, RewardAuditor).claim())
  }
}

const Answers = Context.Service<PublicCalls>("lignum/PublicAnswers")

/** Serves the public calls on the transport until the scope closes. */
export const servePublic = (views: KeptViews): Effect.Effect<void, never, RoleTransport | Scope.Scope> => {
  const first = serveRole("public-v1", PublicRpcs, Answers)
  const server = Layer.build(Layer.merge(first, serveRole("public-v2", HistoryRpcs, Answers)))
  return Effect.asVoid(Effect.provideService(server, Answers, answerWith(views)))
}
