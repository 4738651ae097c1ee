/**
 * A rollup with its L1 and its operators in virtual time: the real roles over the models, many nodes in one process.
 *
 * @example
 * ```ts
 * const program = Effect.gen(function*() {
 *   const alice = yield* makeOperator({ name: "alice", account: simulatedAccount(1) })
 *   yield* alice.start
 *   yield* Effect.sleep("1 day")
 *   return (yield* (yield* ModelChain).head).state.tip
 * })
 * await runVirtual(Effect.scoped(program.pipe(Effect.provide(layer({ seed: "a day" })))), { seed: "a day" })
 * ```
 */
import { Context, Duration, Effect, Exit, Layer, Option, Scope } from "effect"
import { Wei } from "../domain/Amount.ts"
import { overdueUpTo } from "../domain/fees/Backlog.ts"
import { signalOne } from "../domain/Block.ts"
import { genesisCheckpoint } from "../domain/Checkpoint.ts"
import { epochOf, multiplierIn } from "../domain/fees/FeeSignal.ts"
import { defaultRollupFor } from "./DefaultRollup.ts"
import { DelayedSignal } from "./DelayedSignal.ts"
import { type Address, toAddress } from "../domain/Hash.ts"
import { hasFund } from "../domain/contracts/MarketRules.ts"
import type { ProtocolParameters } from "../domain/contracts/ProtocolParameters.ts"
import { isLive } from "../domain/contracts/Registry.ts"
import { L1 } from "../chains/l1/L1.ts"
import type { LedgerSource } from "../chains/ledger/LedgerSource.ts"
import { Jobs } from "../prover/jobs/Jobs.ts"
import { ProvingHost } from "../prover/jobs/ProvingWorker.ts"
import { embeddedStore } from "../prover/node/EmbeddedStore.ts"
import { supervision } from "../platform/process/Loops.ts"
import { connectRoles, type NodePorts, type Roles, startRoles } from "../prover/node/ProverNode.ts"
import type { Supervisor } from "../platform/process/Supervisor.ts"
import { OtherSystems, ProofSystem } from "../proofs/ProofSystem.ts"
import { Alarms } from "../platform/telemetry/Alarms.ts"
import { CertificateCheck } from "../chains/l1/RollupView.ts"
import * as MemoryTransport from "../prover/rpc/MemoryTransport.ts"
import type { RoleName, RoleTransport } from "../prover/rpc/RoleTransport.ts"
import { Purchases } from "../prover/store/Purchases.ts"
import { Store } from "../prover/store/Store.ts"
import { checkCertificate } from "./ModelCertificates.ts"
import { layer as chainLayer, ModelChain, type ModelChainOptions } from "./ModelChain.ts"
import {
  consensusAccount,
  layer as consensusLayer,
  ModelConsensus,
  type ModelConsensusOptions,
  modelValidators
} from "./ModelConsensus.ts"
import { layer as l1Layer, ModelLine } from "./ModelL1.ts"
import {
  defaultModelLedger,
  layer as ledgerLayer,
  ModelLedger,
  type ModelLedgerOptions,
  placeIn
} from "./ModelLedger.ts"
import { layer as proofsLayer, ModelProver, type ModelProofsOptions } from "./ModelProofs.ts"
import { type OperatorSettings, settingsLayer } from "./SimulatedSettings.ts"
import { makeProcessAlarms } from "./ProcessAlarms.ts"
import { makeCrashes } from "./RoleCrashes.ts"

/** The account of the operator with a number, from 1 on. */
export const simulatedAccount = (number: number): Address => toAddress(`0x${number.toString(16).padStart(40, "0")}`)

export interface SimulationOptions {
  readonly seed: string
  /**
   * Default: those of a new rollup, with a fund, led runs and its price rule. `defaultParameters` has the open race.
   */
  readonly parameters?: ProtocolParameters
  readonly ledger?: Partial<Omit<ModelLedgerOptions, "seed" | "signalMultiplier" | "overdue">>
  readonly chain?: Partial<Omit<ModelChainOptions, "seed" | "parameters" | "genesis" | "validators" | "first">>
  readonly consensus?: Partial<Omit<ModelConsensusOptions, "seed">>
  /** For a ledger of a source's batches: the age of its multiplier, in seconds. */
  readonly signalDelay?: number | undefined
  /** Provers that take part in turns from the first block on, in this order (ST-6). */
  readonly provers?: ReadonlyArray<Address>
  /** What the vault holds for pots at first, in wei (RW-1). */
  readonly funds?: bigint
  /** What the protocol reserve holds at first, in wei (RW-6, ST-6). */
  readonly endowment?: bigint
  /** What the settlement fund holds at first, in wei. Default: consensus' `advance`, or else 1,000 ETH (RW-11). */
  readonly settlementFund?: bigint
}

const ether = 10n ** 18n

const makeRollup = Effect.fnUntraced(function*(options: SimulationOptions) {
  const { endowment = ether, funds = 1_000n * ether, provers = [], seed } = options
  const { parameters, price } = options.parameters === undefined
    ? defaultRollupFor({ ...defaultModelLedger, ...options.ledger })
    : { parameters: options.parameters, price: defaultModelLedger.price }
  const { settlementFund = hasFund(parameters) ? options.consensus?.advance ?? 1_000n * ether : 0n } = options
  const advance = { kind: "fundSettlement", amount: Wei.make(settlementFund) } as const
  const consensus = {
    seed,
    validators: 1,
    lag: Duration.seconds(1),
    upTo: Number.POSITIVE_INFINITY,
    ...options.consensus
  }

  /** The ledger is there before the chain that it looks at. */
  let chain: typeof ModelChain.Service | undefined
  const delayed = options.signalDelay === undefined ? undefined : new DelayedSignal(parameters, options.signalDelay)
  const signalMultiplier = Effect.suspend(() =>
    chain === undefined
      ? Effect.succeed(signalOne)
      : Effect.map(chain.head, ({ state: { signal }, timestamp }) => {
        return delayed?.multiplierAt(timestamp, signal) ??
          multiplierIn(parameters, signal, epochOf(parameters, timestamp))
      })
  )
  const overdue = (timestamp: bigint): Effect.Effect<bigint> =>
    Effect.gen(function*() {
      if (chain === undefined) return 0n
      const { state: { registry, tip } } = yield* chain.head
      const checkpoints = [...registry.records].filter(([id, { number }]) =>
        number > tip.number && isLive(registry, id)
      ).map(([, record]) => record)
      const upTo = overdueUpTo({ tip: tip.number, checkpoints }, timestamp, BigInt(parameters.targetLag))
      const rollup = yield* ledger.rollup
      return rollup.blocks.slice(placeIn(rollup, tip.number + 1), placeIn(rollup, upTo + 1)).reduce(
        (sum, { header }) => sum + header.proverGasUsed,
        0n
      )
    })

  const ledgerContext = yield* Layer.build(
    ledgerLayer({ ...defaultModelLedger, price, ...options.ledger, seed, signalMultiplier, overdue })
  )
  const ledger = Context.get(ledgerContext, ModelLedger)
  const genesis = (yield* ledger.rollup).blocks[0]!.header
  const chainContext = yield* Layer.build(chainLayer({
    ...options.chain,
    seed,
    parameters,
    genesis: genesisCheckpoint(genesis.ref, genesis.stateRoot),
    validators: modelValidators(consensus.seed, consensus.validators),
    first: [
      { sender: consensusAccount, call: { kind: "fund", amount: Wei.make(funds) } },
      { sender: consensusAccount, call: { kind: "endow", amount: Wei.make(endowment) } },
      ...settlementFund === 0n ? [] : [{ sender: consensusAccount, call: advance }],
      ...provers.map((sender) => ({ sender, call: { kind: "join" } }) as const)
    ]
  }))
  chain = Context.get(chainContext, ModelChain)
  const both = Context.merge(ledgerContext, chainContext)
  return Context.merge(both, yield* Layer.build(consensusLayer(consensus)).pipe(Effect.provideContext(both)))
})

/** The world that operators share: L1, the rollup's ledger, and consensus between them. */
export const layer = (
  options: SimulationOptions
): Layer.Layer<ModelChain | ModelLedger | LedgerSource | ModelConsensus> => Layer.effectContext(makeRollup(options))

export interface OperatorOptions extends OperatorSettings {
  /** Told apart from other operators by it. */
  readonly name: string
  readonly account: Address
  readonly proofs?: Partial<ModelProofsOptions>
  /** A second proof system, UltraHonk unless told. Without it, the node has one. */
  readonly secondProofs?: Partial<ModelProofsOptions>
  /** Its first proof system, made of the model's. */
  readonly programs?: (model: ProofSystem["Service"]) => ProofSystem["Service"]
  /** Its provider of L1, made of an honest one. */
  readonly provider?: (l1: L1["Service"]) => L1["Service"]
}

/** A prover node and what it stands on. Its store and its machines outlive it. */
export interface Operator {
  readonly name: string
  readonly account: Address
  readonly line: typeof ModelLine.Service
  readonly prover: typeof ModelProver.Service
  readonly store: typeof Store.Service
  readonly jobs: typeof Jobs.Service
  /** What the node's roles stand on. */
  readonly ports: Context.Context<NodePorts | RoleTransport>
  /** The seven roles as clients, whether or not the node runs. */
  readonly roles: Context.Context<Roles>
  /** Starts the node, unless it runs. It buys its proofs if the caller provides `Purchases`. */
  readonly start: Effect.Effect<void>
  /** Ends it wherever it stands, as a power cut does. Its alarms end with it. */
  readonly stop: Effect.Effect<void>
  readonly supervisor: Effect.Effect<Option.Option<Supervisor>>
  /** Makes a role of a running node fail. */
  readonly crash: (role: RoleName) => Effect.Effect<void>
  readonly alarms: Alarms["Service"]
}

/** What control roles of an operator stand on, beside the rollup: its own sight of L1, and its settings. */
export const operatorPorts = (account: Address, settings: OperatorSettings = {}) =>
  Layer.merge(l1Layer(account), settingsLayer(settings))

/** An operator's proof systems. `ModelProver` is that of the first. */
export const proofsOf = Effect.fnUntraced(function*({ name, programs, proofs, secondProofs }: OperatorOptions) {
  const model = yield* Layer.build(proofsLayer({ seed: name, ...proofs }))
  const first = programs === undefined
    ? model
    : Context.add(model, ProofSystem, programs(Context.get(model, ProofSystem)))
  if (secondProofs === undefined) return first
  const second = yield* Layer.build(proofsLayer({ seed: name, system: "ultrahonk", ...secondProofs }))
  return Context.add(first, OtherSystems, [Context.get(second, ProofSystem)])
})

/** Sets an operator up; its node is not started yet. */
export const makeOperator = Effect.fnUntraced(function*(
  options: OperatorOptions
): Effect.fn.Return<Operator, never, ModelChain | ModelLedger | LedgerSource | Scope.Scope> {
  const { account, name } = options
  const shared = yield* Effect.context<ModelChain | ModelLedger | LedgerSource>()
  const { alarms, forget } = yield* makeProcessAlarms
  const ports: Layer.Layer<NodePorts | ModelLine | ModelProver | Alarms | RoleTransport> = Layer.mergeAll(
    operatorPorts(account, options),
    Layer.provideMerge(Layer.orDie(embeddedStore(":memory:")), Layer.effectContext(proofsOf(options))),
    Purchases.layerNone,
    Layer.succeed(Alarms, alarms),
    MemoryTransport.layer
  ).pipe(Layer.provideMerge(Layer.succeedContext(shared)))
  const context = yield* Layer.build(ports)
  const roles = yield* Layer.build(connectRoles).pipe(Effect.provideContext(context))

  let running: { readonly scope: Scope.Closeable; readonly supervisor: Supervisor } | undefined
  const stop = Effect.suspend(() => {
    const scope = running?.scope
    running = undefined
    return scope === undefined ? Effect.void : Effect.andThen(Scope.close(scope, Exit.void), forget)
  })
  yield* Effect.addFinalizer(() => stop)

  const { crash, crashable } = yield* makeCrashes

  const start = Effect.gen(function*() {
    if (running !== undefined) return
    const scope = yield* Scope.make()
    const supervisor = yield* startRoles(supervision, crashable).pipe(
      Effect.provideService(Purchases, Option.getOrUndefined(yield* Effect.serviceOption(Purchases))),
      Effect.provideService(L1, options.provider?.(Context.get(context, L1)) ?? Context.get(context, L1)),
      Effect.provideContext(Context.add(context, Scope.Scope, scope)),
      Effect.provideService(CertificateCheck, checkCertificate),
      // The machine that runs a simulation is not part of it.
      Effect.provideService(ProvingHost, { name, sizes: ["small", "big"], cores: 2, memory: 1_000_000 })
    )
    running = { scope, supervisor }
  })

  return {
    name,
    account,
    line: Context.get(context, ModelLine),
    prover: Context.get(context, ModelProver),
    store: Context.get(context, Store),
    jobs: Context.get(context, Jobs),
    ports: context,
    roles,
    start,
    stop,
    crash,
    alarms,
    supervisor: Effect.sync(() => Option.map(Option.fromUndefinedOr(running), ({ supervisor }) => supervisor))
  }
})
