/**
 * A prover's node as a layer, for a program that embeds it.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Cause, Context, Deferred, Effect, Exit, Layer, Metric, Option, Schema, Scope, Stream } from "effect"
import type { NodeFields } from "../../schemas/options.js"
import { NodeUnfit } from "../domain/Condition.ts"
import type { ConfigurationUnusable } from "../platform/config/ConfigurationFile.ts"
import { nameSecrets } from "../platform/config/GivenSecrets.ts"
import { startNode } from "./Node.ts"
import type { NodeOptions } from "./node/buildNode.ts"
import type { KeptViews } from "./node/KeptViews.ts"
import { decodeNodeConfig } from "./node/NodeConfig.ts"
import type { ProverService, StartedNode } from "./node/ProverService.ts"
import { answerWith } from "./public/PublicAnswers.ts"
import { type NodeConnection, NodeLost, type NodeRoles, rolesOver, type Settlements } from "./public/PublicRoles.ts"
import { expectStrategy } from "./roles/planner/CheckedStrategy.ts"

/**
 * The fields of a node's configuration file, in the same form: `docs/reference/configuration.md`. Most nodes need only
 * `join`, `data` and `l1`, because the rollup's `join.json` has the rest. Relative paths start at the working
 * directory. A time may also be a `Duration`, an amount a `bigint` of wei, and a secret a `Redacted`.
 */
export type ProverConfig = NodeFields

/** A node cannot start, or has stopped by itself. The message says what to do, and `cause` is the original error. */
export class ProverFailed extends Schema.TaggedError<ProverFailed>()("ProverFailed", {
  /** The code in `docs/reference/conditions.md`, if the fault has one. */
  code: Schema.optionalKey(Schema.String),
  message: Schema.String,
  cause: Schema.Defect()
}) {}

const failedBy = (cause: { readonly message: string }): ProverFailed =>
  new ProverFailed({ ...cause instanceof NodeUnfit && { code: cause.condition._tag }, message: cause.message, cause })

/**
 * Makes every wait end with the node's failure. The node's own service only stops answering, so a program that waits
 * for an event would end as if all were well.
 *
 * @param failure is interrupted if the layer's scope closes first
 */
const withNodeFailure = (
  failure: Effect.Effect<never, ProverFailed>,
  node: StartedNode<unknown>
): ProverService<ProverFailed> => {
  const orFailure = <A>(answer: Effect.Effect<A>): Effect.Effect<A, ProverFailed> => {
    return Effect.catchCauseIf(answer, Cause.hasInterruptsOnly, () => failure)
  }
  const end = Effect.catchCauseIf(failure, Cause.hasInterruptsOnly, () => Effect.void)
  return {
    account: node.account,
    status: orFailure(node.status),
    alarms: orFailure(node.alarms),
    earnings: orFailure(node.earnings),
    events: Stream.concat(node.events, Stream.fromEffectDrain(end)),
    failure
  }
}

/** Creates the connection to a node in this process. Its calls fail with `NodeLost` once the node stops. */
const inProcessConnection = (failure: Effect.Effect<never, ProverFailed>, views: KeptViews): NodeConnection => {
  const lost = Effect.catchCause(failure, (cause) => {
    const reason = Option.match(Cause.findErrorOption(cause), {
      onNone: () => "it has stopped",
      onSome: ({ message }) => message
    })
    return Effect.fail(new NodeLost({ reason }))
  })
  return {
    calls: answerWith(views),
    call: (call) => Effect.raceFirst(lost, Effect.catchCauseIf(call, Cause.hasInterruptsOnly, () => lost)),
    follow: (changes) => Stream.interruptWhen(changes, lost)
  }
}

/** Validates the configuration, starts a node, and returns a context with `Prover` and the node's roles. */
const start = Effect.fnUntraced(function*<E>(given: unknown, { proofSystem, ...others }: NodeOptions<E>) {
  const config = yield* decodeNodeConfig(given, "the configuration of `Prover.layer`")
  yield* expectStrategy(others, "`Prover.layer`")
  const options = {
    ...others,
    ...proofSystem && { proofSystem: Layer.succeedContext(yield* Layer.build(proofSystem)) }
  }
  const running = yield* Scope.fork(yield* Effect.scope)
  const node = yield* startNode(config, options).pipe(
    Scope.provide(running),
    // Each node's `/metrics` counts only its own work.
    Effect.provideService(Metric.MetricRegistry, new Map()),
    Effect.mapError(failedBy)
  )
  // An unfit node must stop, even if its program does not wait for `failure`.
  const failed = yield* Deferred.make<never, ProverFailed>()
  yield* Effect.mapError(node.failure, failedBy).pipe(
    Effect.tapError(({ message }) => Effect.logError(`the node stops: ${message}`)),
    Effect.ensuring(Scope.close(running, Exit.void)),
    Deferred.into(failed),
    Effect.forkScoped
  )
  // This makes the service follow the roles. In a cluster, they may run only when another host has joined.
  yield* Effect.forkScoped(node.status)
  const failure = Deferred.await(failed)
  return Context.add(rolesOver(inProcessConnection(failure, node.views)), Prover, withNodeFailure(failure, node))
})

/**
 * A prover's node that runs in this process.
 *
 * @example
 * ```ts
 * const program = Effect.gen(function*() {
 *   const prover = yield* Prover
 *   yield* Effect.log(`${prover.account} can claim ${(yield* prover.earnings).claimable} wei`)
 *   return yield* prover.failure
 * })
 * const prover = Prover.layer({ join: "join.json", data: "data", l1: { url, keyFile: "l1.key" } })
 * runMain(Effect.provide(program, prover))
 * ```
 */
export class Prover extends Context.Service<Prover, ProverService<ProverFailed>>()("lignum/Prover") {
  /**
   * Starts a node, which runs until the layer's scope closes. It logs to the caller's logger, handles no signal, and
   * ignores the variables that set fields of `lignum node`. Each node needs its own `data`, account and `api.port`.
   * With a `cluster` section, it is the first host, and `runHost` adds others. The layer also provides the node's
   * roles.
   *
   * The layer does not wait for L1 or the ledger. While they do not answer, the node has an alarm and tries again.
   */
  static readonly layer = <E = never>(
    config: ProverConfig,
    options: NodeOptions<E> = {}
  ): Layer.Layer<Prover | NodeRoles | Settlements, ConfigurationUnusable | ProverFailed | E> => {
    const { named, secrets } = nameSecrets(config)
    const starting = Effect.provideContext(start(named, options), secrets)
    return Layer.provide(Layer.effectContext(starting), NodeServices.layer)
  }
}
