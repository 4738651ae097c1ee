/**
 * A prover of a test's rollup: a node's real roles and store, which are watched through the same service as a real
 * node.
 */
import {
  Context,
  type Duration,
  Effect,
  Exit,
  Layer,
  Option,
  Redacted,
  Ref,
  Schema,
  Scope,
  Stream,
  Struct,
  SubscriptionRef
} from "effect"
import { keccak256, stringToHex } from "viem/utils"
import { defaulting } from "../../domain/Defaulting.ts"
import type { CustomStrategy } from "../../domain/planning/CustomStrategy.ts"
import { complete } from "../../platform/config/ConfigurationFields.ts"
import { decodeConfiguration } from "../../platform/config/ConfigurationFile.ts"
import type { Supervisor } from "../../platform/process/Supervisor.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import type { ProofSystem } from "../../proofs/ProofSystem.ts"
import { HintSigner, makeHintSigner } from "../../prover/gossip/HintSignature.ts"
import { ProofGossip } from "../../prover/gossip/ProofGossip.ts"
import { keepViews } from "../../prover/node/KeptViews.ts"
import { L1Config, NodeConfig, ProvingConfig, SettlingConfig } from "../../prover/node/NodeConfig.ts"
import { costsOf, NodeService } from "../../prover/node/NodeService.ts"
import { type ProverService, proverService } from "../../prover/node/ProverService.ts"
import { roleSettings } from "../../prover/node/RoleSettings.ts"
import type { ProverConfig } from "../../prover/Prover.ts"
import { servePublic } from "../../prover/public/PublicAnswers.ts"
import { type NodeLost, type NodeRoles, rolesOver, type Settlements } from "../../prover/public/PublicRoles.ts"
import { openNodeConnection, defaultNodeTimeout } from "../../prover/public/RemoteLine.ts"
import { AuditorOptions } from "../../prover/roles/auditor/RewardClaims.ts"
import { FeeOptions } from "../../prover/roles/fees/FeeOptions.ts"
import { StrategyOption } from "../../prover/roles/planner/CheckedStrategy.ts"
import { PlannerOptions } from "../../prover/roles/planner/PlannerOptions.ts"
import { SettlerOptions } from "../../prover/roles/settler/SettlerOptions.ts"
import { type RoleName, roleNames, RoleTransport } from "../../prover/rpc/RoleTransport.ts"
import { usualSettling } from "../market/Market.ts"
import { MemoryNetwork } from "../MemoryGossip.ts"
import { ModelChain, modelContracts } from "../ModelChain.ts"
import { sendAs } from "../ModelConsensus.ts"
import { over } from "../ModelL1.ts"
import type { OperatorSettings } from "../SimulatedSettings.ts"
import { makeOperator, type Operator } from "../Simulation.ts"
import { install, type ProvingTime } from "./InstalledSystem.ts"
import type { Lockstep } from "./Lockstep.ts"
import { testSystem } from "./OwnProofs.ts"
import { SystemOption } from "./Releases.ts"
import type { TestWorld } from "./TestWorld.ts"

/** A prover that a test has started. Its `status`, `alarms`, `earnings` and `events` are those of a real node. */
export interface TestProver extends ProverService<never> {
  /** Stops the node at once, if it runs. Its store survives. Until `start`, its status and earnings are out of date. */
  readonly stop: Effect.Effect<void>
  /** Starts a stopped node again, with its store. */
  readonly start: Effect.Effect<void>
  /** Makes a role of the running node fail. The supervisor restarts it after a pause, so adjust the clock. */
  readonly crash: (role: RoleName) => Effect.Effect<void>
  /** Stops the node, installs the rollup's newest keys and proof system, and starts the node again. */
  readonly upgrade: Effect.Effect<void>
  /**
   * How long its workers have spent on proofs that have ended, cancelled ones included. Needs the modelled proof
   * system.
   */
  readonly busyTime: Effect.Effect<Duration.Duration>
  /**
   * Its roles, as `connectToNode` provides them. Their calls fail with `NodeLost` once it has been stopped for a
   * minute.
   */
  readonly roles: Layer.Layer<NodeRoles | Settlements, NodeLost>
}

/** What a test decides about a prover. `work`, `settling` and `flagging` are the sections of a node's configuration. */
export interface TestProverOptions<E = never> extends Pick<ProverConfig, "work" | "settling" | "flagging"> {
  /** Whether it registers on L1, so that it gets turns. Default: true. */
  readonly registered?: boolean
  /** The modelled proof system's time for a block, or a function that returns it for any gas. Default: 10 seconds. */
  readonly provingTime?: ProvingTime
  /** How many proofs the modelled proof system makes at once. Default: 1. */
  readonly workers?: number
  /**
   * A proof system in the place of the rollup's, such as a faster or a dishonest one. L1 still verifies with the
   * rollup's. If the rollup was given none, L1 verifies with the first system that had the same `id` and
   * `verifyingKeys`.
   */
  readonly proofSystem?: Layer.Layer<ProofSystem, E>
  /** Chooses which proofs the node starts. */
  readonly strategy?: CustomStrategy
}

const Decisions = Schema.Struct({
  ...Struct.pick(NodeConfig.fields, ["work", "settling", "flagging"]),
  workers: ProvingConfig.fields.workers,
  registered: defaulting(Schema.Boolean, true),
  provingTime: Schema.optional(Schema.Unknown),
  proofSystem: SystemOption,
  strategy: StrategyOption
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

/**
 * Starts and stops a node together with its connection to the other provers, and with what `serve` runs. Tells the
 * states of its roles.
 */
const makeSwitch = Effect.fnUntraced(function*(operator: Operator, signer: HintSigner) {
  const { join } = yield* MemoryNetwork
  const scope = yield* Effect.scope
  const roles = yield* SubscriptionRef.make<Supervisor["changes"]>(Stream.empty)
  let running: Scope.Closeable | undefined
  const start = Effect.fnUntraced(function*(serve: Effect.Effect<void, never, Scope.Scope>) {
    if (running !== undefined) return
    running = yield* Scope.fork(scope)
    const gossip = yield* Scope.provide(join(operator.name), running)
    yield* Scope.addFinalizer(running, operator.stop)
    yield* operator.start.pipe(Effect.provideService(ProofGossip, gossip), Effect.provideService(HintSigner, signer))
    yield* SubscriptionRef.set(roles, Option.getOrThrow(yield* operator.supervisor).changes)
    yield* Scope.provide(serve, running)
  })
  const stop = Effect.gen(function*() {
    if (running !== undefined) yield* Scope.close(running, Exit.void)
    running = undefined
  })
  return { start, stop, changes: Stream.switchMap(SubscriptionRef.changes(roles), (changes) => changes) }
})

/** Connects as a tool does. The node has done all that a call sets going before the test goes on. */
const connectInStep = Effect.fnUntraced(function*(inStep: Lockstep) {
  // A transport within one process has no secret.
  const line = yield* inStep(Effect.catchTag(openNodeConnection(defaultNodeTimeout), "SecretRefused", Effect.die))
  return rolesOver({ ...line, call: (call) => inStep(line.call(call)) })
})

/** Registers and starts a prover, which runs until the scope closes. Its key follows from its name. */
export const startProver = Effect.fnUntraced(
  function*<E>(world: TestWorld, inStep: Lockstep, name: string, options: TestProverOptions<E>) {
    const decisions = yield* decodeOptions(world, name, options)
    const { chainId, mine } = yield* ModelChain
    const key = Redacted.make(keccak256(stringToHex(`lignum test prover ${name}`)))
    const signer = makeHintSigner({ chainId, stateUpdate: modelContracts.stateUpdate }, key)
    const account = signer.prover
    const installed = yield* install(world, { ...options, name, workers: decisions.workers })
    const operator = yield* makeOperator({
      ...settingsOf(world, decisions),
      name,
      account,
      programs: () => installed.system,
      provider: (l1) => over(world.isL1Stopped, installed.named(l1))
    })
    if (decisions.registered) yield* Effect.andThen(sendAs(account, { kind: "join" }), mine)

    const { changes, start: startWith, stop } = yield* makeSwitch(operator, signer)
    const ports = Context.add(Context.merge(operator.ports, operator.roles), Alarms, operator.alarms)
    const node = yield* NodeService.make({ account, chainId }, { changes }, () => Effect.void).pipe(
      Effect.provideContext(ports)
    )
    const views = yield* keepViews(Effect.succeed(Context.add(ports, NodeService, node)))
    const service = proverService(account, views, Effect.never)
    const transport = Context.pick(RoleTransport)(ports)
    const start = startWith(Effect.provideContext(servePublic(views), transport))
    yield* start
    yield* service.status

    const asProver = (action: Effect.Effect<void>): Effect.Effect<void> => {
      return inStep(Effect.annotateLogs(action, { prover: name }))
    }
    const crash = (role: RoleName): Effect.Effect<void> => {
      if (roleNames.includes(role)) return asProver(operator.crash(role))
      return Effect.die(new RangeError(`a node has no role "${role}": name one of ${roleNames.join(", ")}`))
    }
    const upgrade = Effect.all([stop, installed.upgrade, start], { discard: true })
    const roles = Layer.effectContext(Effect.provideContext(connectInStep(inStep), transport))
    const actions = { start: asProver(start), stop: asProver(stop), upgrade: asProver(upgrade), crash }
    const prover: TestProver = { ...service, ...actions, roles, busyTime: installed.busyTime }
    return prover
  },
  (effect, { models }, inStep, name) => {
    return inStep(Effect.annotateLogs(Effect.provideContext(effect, models), { prover: name }))
  }
)
