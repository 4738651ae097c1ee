/**
 * Chooses the proof systems that this node uses: those whose proofs L1 accepts, in the rollup's order. The first one
 * proves blocks and updates, and the others prove redundancy turns (RW-4). When the validators switch the first one
 * off, the next one takes over (ST-11).
 *
 * An operator may also configure the keys of a successor (ST-10). They are spare until L1 accepts them, and the former
 * keys are spare from then on, in case a reorg undoes the installation. A node without the active keys is paused. The
 * systems' ids and the parameters come from L1, too, so that no upgrade needs a new `join.json`.
 */
import { Array, Context, Effect, Layer, Option, Record, Schema, Stream, SubscriptionRef } from "effect"
import { L1, type L1Unavailable, type ProofSystems, systemIdOf } from "../../chains/l1/L1.ts"
import { fetchActiveParameters } from "../../chains/l1/upgrades/ActiveParameters.ts"
import { ProtocolParameters } from "../../domain/contracts/ProtocolParameters.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { type RoleFibers, runLoops } from "../../platform/process/RoleFibers.ts"
import { allSystems, type ProofSystem, systemsContext } from "../../proofs/ProofSystem.ts"
import { SettlerOptions } from "../roles/settler/SettlerOptions.ts"
import {
  onUpgradeStateChange,
  idOnL1,
  IsPaused,
  type UpgradeState,
  SpareSystems
} from "../roles/settler/UpgradeWatch.ts"
import type { RollupView } from "../../chains/l1/RollupView.ts"
import { keysNote, Store } from "../store/Store.ts"
import { withParameters } from "./RoleSettings.ts"
import { type PlannerOptions } from "../roles/planner/PlannerOptions.ts"

type System = ProofSystem["Service"]
type RoleRules = L1 | PlannerOptions | SettlerOptions
type Systems = Effect.Success<typeof allSystems>

interface Choice {
  readonly systems: Systems
  readonly ids: ProofSystems
  readonly parameters: ProtocolParameters
  readonly isPaused: boolean
}

const isSame = (one: Choice, other: Choice): boolean => {
  const idsOf = ({ ids, systems }: Choice) =>
    systems.map(({ id, verifyingKeys }) => [id, verifyingKeys, ids[id]?.id].join())
  const hasSameRules = Schema.toEquivalence(ProtocolParameters)(one.parameters, other.parameters)
  return one.isPaused === other.isPaused && hasSameRules && idsOf(one).join() === idsOf(other).join()
}

/** Names a choice's proof systems for a message, with their keys if two configured systems share a name. */
const nameOf = ({ isPaused, systems }: Choice, all: Systems): string => {
  const hasTwin = (system: System): boolean => all.some((other) => other !== system && other.id === system.id)
  const names = systems.map((each) => hasTwin(each) ? `${each.id} with the keys ${each.verifyingKeys}` : each.id)
  return isPaused ? "keys that this node lacks" : names.join(" and ")
}

/** Keeps the first system of each name, because the roles identify a system by its name. */
const oneOfEach = (systems: Systems): Systems => Array.dedupeWith(systems, (one, other) => one.id === other.id)

/** L1 accepts proofs of other systems than before. The role restarts with them. */
export class SystemsChanged
  extends Schema.TaggedError<SystemsChanged>()("SystemsChanged", { before: Schema.String, now: Schema.String })
{
  readonly isPlanned = true

  override get message() {
    if (this.before === this.now) return "the contract StateUpdate has other parameters or ids than before"
    return `L1 took proofs of ${this.before}, and now takes those of ${this.now}`
  }
}

/**
 * Returns the choice that holds until L1 answers: the keys of the stored proofs. Other keys would have those proofs
 * deleted.
 */
const firstChoice = Effect.fnUntraced(
  function*(all: Systems): Effect.fn.Return<Choice, never, L1 | SettlerOptions | Store> {
    const { parameters } = yield* SettlerOptions
    const { proofSystems: ids } = yield* L1
    const { note } = yield* Store
    const keysOf = Effect.fnUntraced(function*(system: System) {
      const twins = all.filter(({ id }) => id === system.id)
      const last = twins.length > 1 ? yield* note(keysNote(system.id)) : Option.none()
      return twins.find(({ verifyingKeys }) => Option.contains(last, verifyingKeys)) ?? system
    })
    return { systems: yield* Effect.forEach(oneOfEach(all), keysOf), ids, parameters, isPaused: false }
  }
)

/** Returns the node's systems whose proofs L1 accepts, in the order of their ids. */
const takenOnL1 = Effect.fnUntraced(
  function*(l1: L1["Service"], all: Systems, { switchedOff }: UpgradeState, mustAsk: boolean) {
    const found = yield* Effect.forEach(all, (system) => {
      const asked = mustAsk ? idOnL1(l1, system) : Effect.succeed(systemIdOf(l1, system.id))
      return Effect.map(asked, (id) => id === undefined || switchedOff.includes(id) ? [] : [{ id, system }])
    })
    return Array.dedupeWith(found.flat(), (one, other) => one.system.id === other.system.id).toSorted((one, other) =>
      one.id - other.id
    )
  }
)

/**
 * Chooses the systems and parameters for L1's current state. If L1 accepts none of the node's systems, the previous
 * ones stay, and the node is paused unless their proofs may still become useful.
 */
const decide = Effect.fnUntraced(function*(
  all: Systems,
  office: UpgradeState,
  before: Choice
): Effect.fn.Return<Choice, L1Unavailable, L1 | SettlerOptions> {
  const l1 = yield* L1
  const { named, predecessors, successor, switchedOff } = office
  const parameters = yield* fetchActiveParameters(
    l1,
    { predecessors, successor: named },
    (yield* SettlerOptions).parameters
  )
  const isInFile = ({ id, verifyingKeys }: System): boolean => {
    return id in l1.proofSystems && (l1.proofSystems[id]!.verifyingKeys ?? verifyingKeys) === verifyingKeys
  }
  const hasOthers = oneOfEach(all).length < all.length || !all.every(isInFile)
  // Until the first decision, the file describes the active `StateUpdate` contract.
  const taken = yield* takenOnL1(l1, all, office, hasOthers || predecessors > 0 || named !== null || before.isPaused)
  const systems = taken.map(({ system }) => system)
  if (Array.isReadonlyArrayNonEmpty(systems)) {
    // A name that the node lacks keeps its id for messages, unless another system has that id now.
    const others = Record.filter(l1.proofSystems, (known) => !taken.some(({ id }) => id === known.id))
    const ids = { ...others, ...Record.fromIterableWith(taken, ({ id, system }) => [system.id, { id }]) }
    return { systems, ids, parameters, isPaused: false }
  }
  // While its verifiers are only switched off, the node continues, because a successor may accept the same proofs.
  const isSwitchedOff = before.systems.every(({ id }) =>
    switchedOff.includes(systemIdOf({ proofSystems: before.ids }, id))
  )
  const isOfUse = isSwitchedOff &&
    (successor === null || (yield* idOnL1(l1, before.systems[0], successor.contract)) !== undefined)
  return { ...before, parameters, isPaused: !isOfUse }
})

/** Chooses the initial proof systems, and chooses again at each change of L1's upgrade state until the scope closes. */
const make = Effect.fnUntraced(function*() {
  const all = yield* allSystems
  const inUse = yield* SubscriptionRef.make(yield* firstChoice(all))
  const withPorts = Effect.provideContext(yield* Effect.context<L1 | SettlerOptions>())
  /** The number of upgrades at the last choice. */
  let upgrades: number | undefined

  const choose = Effect.fnUntraced(function*(office: UpgradeState) {
    const before = yield* SubscriptionRef.get(inUse)
    const next = yield* decide(all, office, before)
    const isUpgrade = upgrades !== office.predecessors
    upgrades = office.predecessors
    if (isSame(next, before)) return
    // A provider that is behind gives a wrong answer, and acting on it would cost all running proofs. But after an
    // upgrade, such a provider would not know the new keys.
    const hasLoss = next.isPaused ||
      (next.systems.length < before.systems.length && next.systems.every((each) => before.systems.includes(each)))
    const isSure = (isUpgrade && !hasLoss) ||
      (office.predecessors === 0 && office.switchedOff.length > 0 && !next.isPaused)
    if (!isSure && !before.isPaused) {
      yield* Effect.sleep("1 minute")
      if (!isSame(yield* decide(all, office, before), next)) return
    }
    yield* SubscriptionRef.set(inUse, next)
  }, withPorts)
  const { parameters } = yield* SettlerOptions
  yield* superviseLoops({ "choice of proof systems": onUpgradeStateChange(parameters, choose) })
  return { all, changes: SubscriptionRef.changes(inUse) }
})

export class SystemsInUse extends Context.Service<SystemsInUse, {
  /** All systems that the operator has configured. */
  readonly all: Systems
  /** The current choice, then every change. */
  readonly changes: Stream.Stream<Choice>
}>()("lignum/SystemsInUse") {
  static readonly layer: Layer.Layer<SystemsInUse, never, ProofSystem | L1 | RollupView | SettlerOptions | Store> =
    Layer.effect(
      SystemsInUse,
      make()
    )

  /**
   * Gives a role the systems in use, with their ids and the parameters on L1. The role fails when they change, so that
   * it starts again with the new ones.
   */
  static readonly forRole: Layer.Layer<
    IsPaused | ProofSystem | RoleRules,
    never,
    SystemsInUse | RoleFibers | RoleRules
  > = Layer.effectContext(
    Effect.gen(function*() {
      const { all, changes } = yield* SystemsInUse
      const now = yield* Effect.orDie(Effect.flatMap(Stream.runHead(changes), Effect.fromOption))
      const changed = (next: Choice) => new SystemsChanged({ before: nameOf(now, all), now: nameOf(next, all) })
      const endAtChange = Stream.runForEach(changes, (next) => next === now ? Effect.void : Effect.fail(changed(next)))
      yield* runLoops({ "follow the proof systems": endAtChange })
      return systemsContext(now.systems).pipe(
        Context.add(SpareSystems, all.filter((system) => !now.systems.includes(system))),
        Context.add(IsPaused, now.isPaused),
        Context.add(L1, { ...yield* L1, proofSystems: now.ids }),
        Context.merge(yield* withParameters(now.parameters))
      )
    })
  )
}
