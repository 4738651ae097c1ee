/**
 * One prover of a plan: a whole node with the default configuration, its proving machines, its L1
 * providers and its place in the gossip network.
 */
import { Clock, Context, Duration, Effect, Exit, Option, Redacted, Ref, Scope, Stream } from "effect"
import type { L1 } from "../../src/chains/l1/L1.ts"
import type { Alarm } from "../../src/domain/Alarm.ts"
import type { ConditionCode } from "../../src/domain/Condition.ts"
import { remembered } from "../../src/domain/Remembered.ts"
import { HintSigner, makeHintSigner } from "../../src/prover/gossip/HintSignature.ts"
import { ProofGossip } from "../../src/prover/gossip/ProofGossip.ts"
import { SettlerOptions } from "../../src/prover/roles/settler/Settler.ts"
import { MemoryNetwork } from "../../src/laboratory/MemoryGossip.ts"
import { ModelChain, modelContracts } from "../../src/laboratory/ModelChain.ts"
import type { ModelProofsOptions } from "../../src/laboratory/ModelProofs.ts"
import { makeOperator, type Operator, type OperatorOptions } from "../../src/laboratory/Simulation.ts"
import { checkedL1 } from "./Conduct.ts"
import type { Journal } from "./Journal.ts"
import { Machines } from "./Machines.ts"
import { MachineTime } from "./MachineTime.ts"
import type { Plan } from "./Plan.ts"
import { viewOf } from "./providers/ChainView.ts"
import { makeProviders } from "./providers/Providers.ts"
import { Records } from "./Records.ts"
import { accountOf, keyOf, type World } from "./World.ts"

/** What all parts of a run share. */
export interface Run {
  readonly plan: Plan
  readonly journal: Journal
  /** The blocks that no node can prove now. */
  readonly unprovable: ReadonlySet<number>
}

/** What a scenario does to the node that it is about. */
export interface Script {
  /** The second from which the node may log warnings. */
  readonly since: number
  /** The alarms that the scenario explains, and those of them that outlast the run. */
  readonly explains: ReadonlyArray<ConditionCode>
  readonly leaves: ReadonlyArray<ConditionCode>
  /** Changes what the node's roles get from its L1 providers. */
  readonly overlay: (port: L1["Service"]) => L1["Service"]
}

const hintDomain = { chainId: 1n, stateUpdate: modelContracts.stateUpdate }
export const hintSignerOf: (prover: number) => HintSigner = remembered(
  (prover: number) => makeHintSigner(hintDomain, Redacted.make(keyOf(prover))),
  String
)

const merging = { system: "ultrahonk", mergeTime: Duration.seconds(6) } as const
const proofSystems: Readonly<Record<Plan["proofs"], Partial<ModelProofsOptions>>> = {
  joined: {},
  merged: merging,
  appended: { ...merging, maxAppended: 3 }
}

/** Costs that no price covers. */
const flagging = { costPerGas: 10n ** 18n, minMargin: 0n, leafShare: 7_500, flagAfter: 20n }

const optionsOf = (plan: Plan, prover: number, machines: Machines): OperatorOptions => ({
  name: `prover-${prover}`,
  account: accountOf(prover),
  proofs: {
    ...proofSystems[plan.proofs],
    seed: plan.seed,
    capacity: plan.provers[prover]!.workers,
    jitter: 0.5,
    // As for Groth16 with small keys.
    timeLimit: Duration.minutes(5),
    blockTime: machines.begin
  },
  ...plan.secondSystem && { secondProofs: { seed: plan.seed } },
  settling: { blocksPerUpdate: plan.blocksPerUpdate },
  ...plan.provers[prover]!.flags && { fees: { flagging } }
})

export class Node {
  /** Its place in the plan's provers. */
  readonly prover: number
  readonly operator: Operator
  /** The alarms that are on. */
  alarms: ReadonlyArray<Alarm> = []
  /** The second at which an alarm last ended. */
  alarmedUntil = -Infinity
  readonly time: MachineTime
  script: Script | undefined
  readonly records: Records
  readonly #journal: Journal
  #process: { readonly scope: Scope.Closeable; readonly since: number } | undefined

  constructor(prover: number, operator: Operator, journal: Journal, records: Records, time: MachineTime) {
    this.time = time
    this.records = records
    this.prover = prover
    this.operator = operator
    this.#journal = journal
  }

  static readonly make = Effect.fnUntraced(function*(
    run: Run,
    prover: number
  ): Effect.fn.Return<Node, never, World | Scope.Scope> {
    const chain = yield* ModelChain
    const [records, clock] = [new Records(), yield* Clock.Clock]
    const machines = new Machines(run, prover, records)
    const connect = makeProviders(run, chain, prover, records, clock)
    const options = optionsOf(run.plan, prover, machines)
    const time = new MachineTime(clock)
    const operator: Operator = yield* makeOperator({
      ...options,
      provider: (model) => {
        const port = connect(model, operator.alarms)
        return checkedL1(run, node, node.script?.overlay(port) ?? port)
      }
    }).pipe(
      Effect.provideService(ModelChain, viewOf(chain)),
      Effect.provideService(Clock.Clock, time.clock),
      Effect.provideContext(records.context),
      Effect.annotateLogs({ node: options.name })
    )
    yield* Ref.set(operator.prover.failure, machines.end)
    const node: Node = new Node(prover, operator, run.journal, records, time)
    yield* Effect.forkScoped(Stream.runForEach(operator.alarms.changes, (alarms) =>
      Effect.sync(() => {
        if (node.alarms.length > 0) node.alarmedUntil = run.journal.now
        node.alarms = alarms
      })))
    yield* Effect.addFinalizer(() => node.stop)
    return node
  })

  get name(): string {
    return this.operator.name
  }

  get settings(): SettlerOptions {
    return Context.get(this.operator.ports, SettlerOptions)
  }

  /** The second at which its process started. Infinite while none runs. */
  get runsSince(): number {
    return this.#process?.since ?? Infinity
  }

  /** Starts its process, unless one runs. */
  readonly start: Effect.Effect<void, never, MemoryNetwork> = Effect.gen({ self: this }, function*() {
    if (this.#process !== undefined) return
    const scope = yield* Scope.make()
    const gossip = yield* Scope.provide((yield* MemoryNetwork).join(this.name), scope)
    yield* Scope.addFinalizer(scope, this.operator.stop)
    this.#journal.write(this.name, "starts")
    this.#process = { scope, since: this.#journal.now }
    yield* this.operator.start.pipe(
      Effect.provideService(ProofGossip, gossip),
      Effect.provideService(HintSigner, hintSignerOf(this.prover)),
      Effect.annotateLogs({ node: this.name })
    )
  })

  readonly stop: Effect.Effect<void> = Effect.suspend(() => {
    const scope = this.#process?.scope
    this.#process = undefined
    return scope === undefined ? Effect.void : Scope.close(scope, Exit.void)
  })

  /** The last failure of each role of the present process that has failed. */
  readonly roleFailures: Effect.Effect<ReadonlyArray<string>> = Effect.gen({ self: this }, function*() {
    const supervisor = yield* this.operator.supervisor
    const roles = Option.isSome(supervisor) ? yield* supervisor.value.status : []
    return roles.flatMap(({ lastFailure, name }) => lastFailure === null ? [] : [`${name}: ${lastFailure}`])
  })
}
