/**
 * A prover of a test's rollup: a node's real roles and store, which are watched through the same service as a real node.
 */
import { Context, type Duration, Effect, Exit, Layer, Option, Redacted, Ref, Schema, Scope, Stream, Struct, SubscriptionRef } from "effect"
import { keccak256, stringToHex } from "viem/utils"
import { defaulting } from "../../domain/Defaulting.ts"
import { complete } from "../../platform/config/ConfigurationFields.ts"
import { type ConfigurationUnusable, decodeConfiguration } from "../../platform/config/ConfigurationFile.ts"
import type { Supervisor } from "../../platform/process/Supervisor.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { ProofSystem } from "../../proofs/ProofSystem.ts"
import { HintSigner, makeHintSigner } from "../../prover/gossip/HintSignature.ts"
import { ProofGossip } from "../../prover/gossip/ProofGossip.ts"
import { keepViews } from "../../prover/node/KeptViews.ts"
import { L1Config, NodeConfig, ProvingConfig, SettlingConfig } from "../../prover/node/NodeConfig.ts"
import { costsOf, NodeService } from "../../prover/node/NodeService.ts"
import { type ProverService, proverService } from "../../prover/node/ProverService.ts"
import { roleSettings } from "../../prover/node/RoleSettings.ts"
import type { ProverConfig } from "../../prover/Prover.ts"
import { AuditorOptions } from "../../prover/roles/auditor/RewardAuditor.ts"
import { FeeOptions } from "../../prover/roles/fees/FeeController.ts"
import { PlannerOptions } from "../../prover/roles/planner/TreePlanner.ts"
import { SettlerOptions } from "../../prover/roles/settler/Settler.ts"
import { type RoleName, roleNames } from "../../prover/rpc/RoleTransport.ts"
import { usualSettling } from "../market/Market.ts"
import { MemoryNetwork } from "../MemoryGossip.ts"
import { ModelChain, modelContracts } from "../ModelChain.ts"
import { sendAs } from "../ModelConsensus.ts"
import type { OperatorSettings } from "../OperatorSettings.ts"
import { makeOperator, type Operator, type OperatorOptions } from "../Simulation.ts"
import type { Lockstep } from "./Lockstep.ts"
import { provingWith } from "./OwnProofs.ts"
import { durationOf, maxBlocksIn, testSystem, type TestWorld } from "./TestWorld.ts"

/** A prover that a test has started. Its `status`, `alarms`, `earnings` and `events` are those of a real node. */
export interface TestProver extends ProverService<never> {
  /** Stops the node at once, if it runs. Its store survives. Until `start`, its status and earnings are out of date. */
  readonly stop: Effect.Effect<void>
  /** Starts a stopped node again, with its store. */
  readonly start: Effect.Effect<void>
  /** Makes a role of the running node fail. The supervisor restarts it after a pause, so adjust the clock. */
  readonly crash: (role: RoleName) => Effect.Effect<void>
}

/** What a test decides about a prover. `work`, `settling` and `flagging` are the sections of a node's configuration. */
export interface TestProverOptions<E = never> extends Pick<ProverConfig, "work" | "settling" | "flagging"> {
  /** Whether it registers on L1, so that it gets turns. Default: true. */
  readonly registered?: boolean
  /** How long the modelled proof system takes for a block. Default: 10 seconds. */
  readonly provingTime?: Duration.Input
  /** How many proofs the modelled proof system makes at once. Default: 1. */
  readonly workers?: number
  /**
   * A proof system in the place of the modelled one. It is built anew for each prover, and must wait for nothing but the
   * `Clock`. L1 runs no verifier contract, and takes the proofs that the system's own `verify` accepts.
   */
  readonly proofSystem?: Layer.Layer<ProofSystem, E>
}

const Decisions = Schema.Struct({
  ...Struct.pick(NodeConfig.fields, ["work", "settling", "flagging"]),
  workers: ProvingConfig.fields.workers,
  registered: defaulting(Schema.Boolean, true),
  provingTime: Schema.optional(Schema.Unknown),
  proofSystem: Schema.optional(Schema.Unknown.check(
    Schema.makeFilter((value) => Layer.isLayer(value) || "a layer, such as `Layer.effect(ProofSystem, …)`")
  ))
})

const L1Decisions = Schema.Struct(Struct.pick(L1Config.fields, ["pollInterval", "confirmations"]))

/** Checks a test's options as a node checks its file. They complete what the rollup's `join.json` would say. */
const decodeOptions = <E>({ terms }: TestWorld, name: string, options: TestProverOptions<E>) => {
  const settling = Schema.encodeSync(SettlingConfig)(usualSettling(terms, testSystem))
  const fields = complete(options, { settling })
  return decodeConfiguration(Decisions, `the options of the prover ${name}`)(fields)
}

const settingsOf = ({ config, models }: TestWorld, decisions: typeof Decisions.Type): OperatorSettings => {
  const gasPrice = Effect.map(Ref.get(Context.get(models, ModelChain).gasPrice), Option.some)
  const all = { ...decisions, rollup: config, l1: L1Decisions.make({}), proving: ProvingConfig.make({}) }
  const settings = roleSettings(all, costsOf(decisions), gasPrice)
  return {
    settling: { ...Context.get(settings, SettlerOptions), hasGossip: true },
    planning: Context.get(settings, PlannerOptions),
    fees: Context.get(settings, FeeOptions),
    auditing: Context.get(settings, AuditorOptions)
  }
}

const proofsOf = Effect.fnUntraced(function*<E>(
  { mergeTime, terms }: TestWorld,
  { proofSystem, provingTime = "10 seconds" }: TestProverOptions<E>,
  workers: number
): Effect.fn.Return<Pick<OperatorOptions, "proofs" | "programs" | "provider">, ConfigurationUnusable | E, Scope.Scope> {
  if (proofSystem !== undefined) {
    return provingWith(Context.get(yield* Layer.build(Layer.fresh(proofSystem)), ProofSystem))
  }
  const time = yield* durationOf("provingTime", provingTime)
  return {
    proofs: { capacity: workers, blockTime: () => time, maxLeaves: maxBlocksIn(terms), ...mergeTime && { mergeTime } },
    // The model's circuits would need terabytes for a chain's batch.
    programs: (model) => ({ ...model, memoryFor: () => 0 })
  }
})

/** Starts and stops a node together with its connection to the other provers. Tells the states of its roles. */
const makeSwitch = Effect.fnUntraced(function*(operator: Operator, signer: HintSigner) {
  const { join } = yield* MemoryNetwork
  const scope = yield* Effect.scope
  const roles = yield* SubscriptionRef.make<Supervisor["changes"]>(Stream.empty)
  let running: Scope.Closeable | undefined
  const start = Effect.gen(function*() {
    if (running !== undefined) return
    running = yield* Scope.fork(scope)
    const gossip = yield* Scope.provide(join(operator.name), running)
    yield* Scope.addFinalizer(running, operator.stop)
    yield* operator.start.pipe(Effect.provideService(ProofGossip, gossip), Effect.provideService(HintSigner, signer))
    yield* SubscriptionRef.set(roles, Option.getOrThrow(yield* operator.supervisor).changes)
  })
  const stop = Effect.gen(function*() {
    if (running !== undefined) yield* Scope.close(running, Exit.void)
    running = undefined
  })
  return { start, stop, changes: Stream.switchMap(SubscriptionRef.changes(roles), (changes) => changes) }
})

/** Registers and starts a prover, which runs until the scope closes. Its key follows from its name. */
export const startProver = Effect.fnUntraced(
  function*<E>(world: TestWorld, inStep: Lockstep, name: string, options: TestProverOptions<E>) {
    const decisions = yield* decodeOptions(world, name, options)
    const { chainId, mine } = yield* ModelChain
    const key = Redacted.make(keccak256(stringToHex(`lignum test prover ${name}`)))
    const signer = makeHintSigner({ chainId, stateUpdate: modelContracts.stateUpdate }, key)
    const account = signer.prover
    const proofs = yield* proofsOf(world, options, decisions.workers)
    const operator = yield* makeOperator({ name, account, ...proofs, ...settingsOf(world, decisions) })
    if (decisions.registered) yield* Effect.andThen(sendAs(account, { kind: "join" }), mine)

    const { changes, start, stop } = yield* makeSwitch(operator, signer)
    yield* start
    const ports = Context.add(Context.merge(operator.ports, operator.roles), Alarms, operator.alarms)
    const node = yield* NodeService.make({ account, chainId }, { changes }, () => Effect.void).pipe(
      Effect.provideContext(ports)
    )
    const views = yield* keepViews(Effect.succeed(Context.add(ports, NodeService, node)))
    const service = proverService(account, views, Effect.never)
    yield* service.status

    const asProver = (action: Effect.Effect<void>): Effect.Effect<void> => {
      return inStep(Effect.annotateLogs(action, { prover: name }))
    }
    const crash = (role: RoleName): Effect.Effect<void> => {
      if (roleNames.includes(role)) return asProver(operator.crash(role))
      return Effect.die(new RangeError(`a node has no role "${role}": name one of ${roleNames.join(", ")}`))
    }
    const prover: TestProver = { ...service, start: asProver(start), stop: asProver(stop), crash }
    return prover
  },
  (effect, { models }, inStep, name) => {
    return inStep(Effect.annotateLogs(Effect.provideContext(effect, models), { prover: name }))
  }
)
