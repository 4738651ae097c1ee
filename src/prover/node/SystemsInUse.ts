/**
 * Chooses the proof systems that this node uses: those whose proofs L1 takes, in the rollup's order. The first one proves blocks and
 * updates, and the others prove redundancy turns (RW-4). When the validators switch the first one off, the next one takes over (ST-11).
 *
 * An operator may also name the keys of a successor (ST-10). They wait until L1 takes them, and the former keys wait
 * from then on, in case a reorganisation takes the installation back. A node without the keys in office is paused.
 */
import { Array, Context, Effect, Layer, Option, Schema, Stream, SubscriptionRef } from "effect"
import { L1, systemIdOf } from "../../chains/l1/L1.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { RoleFibers } from "../../platform/process/RoleFibers.ts"
import { allSystems, type ProofSystem, systemsContext } from "../../proofs/ProofSystem.ts"
import { followOffice, IsPaused, type Office, SpareSystems } from "../roles/settler/OfficeWatch.ts"
import type { RollupView } from "../../chains/l1/RollupView.ts"
import { keysNote, Store } from "../store/Store.ts"

type System = ProofSystem["Service"]
type Systems = Effect.Success<typeof allSystems>

interface Choice {
  readonly systems: Systems
  readonly isPaused: boolean
}

const nameOf = ({ isPaused, systems }: Choice, all: Systems): string => {
  const hasTwin = (system: System): boolean => all.some((other) => other !== system && other.id === system.id)
  const names = systems.map((each) => hasTwin(each) ? `${each.id} with the keys ${each.verifyingKeys}` : each.id)
  return isPaused ? "keys that this node lacks" : names.join(" and ")
}

/** The roles know a system by its name, so they get only the first one of each name. */
const oneOfEach = (systems: Systems): Systems => Array.dedupeWith(systems, (one, other) => one.id === other.id)

/** L1 takes proofs of other systems than before. The role starts again with them. */
export class SystemsChanged extends Schema.TaggedError<SystemsChanged>()("SystemsChanged", { before: Schema.String, now: Schema.String }) {
  readonly isPlanned = true

  override get message() {
    return `L1 took proofs of ${this.before}, and now takes those of ${this.now}`
  }
}

/** Until L1 answers, the keys of the stored proofs count. Other keys would have those proofs deleted. */
const firstChoice = Effect.fnUntraced(function*(all: Systems): Effect.fn.Return<Choice, never, Store> {
  const { note } = yield* Store
  const keysOf = Effect.fnUntraced(function*(system: System) {
    const twins = all.filter(({ id }) => id === system.id)
    const last = twins.length > 1 ? yield* note(keysNote(system.id)) : Option.none()
    return twins.find(({ verifyingKeys }) => Option.contains(last, verifyingKeys)) ?? system
  })
  return { systems: yield* Effect.forEach(oneOfEach(all), keysOf), isPaused: false }
})

const make = Effect.fnUntraced(function*() {
  const l1 = yield* L1
  const all = yield* allSystems
  const inUse = yield* SubscriptionRef.make(yield* firstChoice(all))
  const hasTwins = oneOfEach(all).length < all.length
  /** The number of upgrades at the last choice. */
  let upgrades: number | undefined

  const decide = Effect.fnUntraced(function*({ predecessors, successor, switchedOff }: Office, before: Choice) {
    const switchedOn = all.filter(({ id }) => !switchedOff.includes(systemIdOf(l1, id)))
    // The start has compared the keys with the first state update, so L1 is asked only if there is another one.
    const mustAsk = hasTwins || predecessors > 0 || successor !== null || before.isPaused
    const taken = yield* Effect.filter(switchedOn, ({ id, verifyingKeys }) => {
      return mustAsk ? l1.takesProofs(systemIdOf(l1, id), verifyingKeys) : Effect.succeed(true)
    })
    if (Array.isReadonlyArrayNonEmpty(taken)) return { systems: oneOfEach(taken), isPaused: false }
    // While its verifiers are only switched off, the node goes on, because a successor may take the same proofs.
    return switchedOn.length === 0 ? before : { ...before, isPaused: true }
  })

  const choose = Effect.fnUntraced(function*(office: Office) {
    const before = yield* SubscriptionRef.get(inUse)
    const next = yield* decide(office, before)
    const isUpgrade = upgrades !== office.predecessors
    upgrades = office.predecessors
    if (nameOf(next, all) === nameOf(before, all)) return
    // A provider that is behind gives a wrong answer, and acting on it would cost all running proofs. But after an
    // upgrade, such a provider would not know the new keys.
    const hasNewKeys = next.systems[0].id === before.systems[0].id && next.systems[0] !== before.systems[0]
    const isSure = (isUpgrade && hasNewKeys) || (office.predecessors === 0 && office.switchedOff.length > 0)
    if (!isSure && !before.isPaused) {
      yield* Effect.sleep("1 minute")
      if (nameOf(yield* decide(office, before), all) !== nameOf(next, all)) return
    }
    yield* SubscriptionRef.set(inUse, next)
  })
  yield* superviseLoops({ "choice of proof systems": followOffice(choose) })
  return { all, changes: SubscriptionRef.changes(inUse) }
})

export class SystemsInUse extends Context.Service<SystemsInUse, {
  /** All that the operator has named. */
  readonly all: Systems
  /** The current choice, then every change. */
  readonly changes: Stream.Stream<Choice>
}>()("lignum/SystemsInUse") {
  static readonly layer: Layer.Layer<SystemsInUse, never, ProofSystem | L1 | RollupView | Store> = Layer.effect(
    SystemsInUse,
    make()
  )

  /** Gives a role the systems in use. The role fails when they change, so that it starts again with the new ones. */
  static readonly forRole: Layer.Layer<ProofSystem, never, SystemsInUse | RoleFibers> = Layer.effectContext(
    Effect.gen(function*() {
      const { all, changes } = yield* SystemsInUse
      const { fork } = yield* RoleFibers
      const now = yield* Effect.orDie(Effect.flatMap(Stream.runHead(changes), Effect.fromOption))
      const changed = (next: Choice) => new SystemsChanged({ before: nameOf(now, all), now: nameOf(next, all) })
      yield* fork(Stream.runForEach(changes, (next) => next === now ? Effect.void : Effect.fail(changed(next))))
      return systemsContext(now.systems).pipe(
        Context.add(SpareSystems, all.filter((system) => !now.systems.includes(system))),
        Context.add(IsPaused, now.isPaused)
      )
    })
  )
}
