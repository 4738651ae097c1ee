/**
 * Chooses the proof systems that this node uses: those whose proofs L1 takes, in the rollup's order. The first one proves blocks and
 * updates, and the others prove redundancy turns (RW-4). When the validators switch the first one off, the next one takes over (ST-11).
 */
import { Context, Effect, Layer, Schema, Stream, SubscriptionRef } from "effect"
import { L1, systemIdOf } from "../../chains/l1/L1.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { RoleFibers } from "../../platform/process/RoleFibers.ts"
import { allSystems, type ProofSystem, systemsContext } from "../../proofs/ProofSystem.ts"
import { followOffice, type Office } from "../roles/settler/OfficeWatch.ts"
import type { RollupView } from "../../chains/l1/RollupView.ts"

type Systems = Effect.Success<typeof allSystems>

const namesOf = (systems: ReadonlyArray<ProofSystem["Service"]>): string => systems.map(({ id }) => id).join(" and ")

/** L1 takes proofs of other systems than before. The role starts again with them. */
export class SystemsChanged extends Schema.TaggedError<SystemsChanged>()("SystemsChanged", { before: Schema.String, now: Schema.String }) {
  override get message() {
    return `L1 took proofs of ${this.before}, and now takes those of ${this.now}`
  }
}

export class SystemsInUse extends Context.Service<SystemsInUse, {
  /** The current systems, then every change. */
  readonly changes: Stream.Stream<Systems>
}>()("lignum/SystemsInUse") {
  static readonly layer: Layer.Layer<SystemsInUse, never, ProofSystem | L1 | RollupView> = Layer.effect(
    SystemsInUse,
    Effect.gen(function*() {
      const l1 = yield* L1
      const all = yield* allSystems
      const inUse = yield* SubscriptionRef.make<Systems>(all)
      /** Only a successor of the first state update can have other verifiers, so only then L1 has to be asked. */
      const taken = ({ predecessors, switchedOff }: Office) =>
        Effect.filter(all, ({ id, verifyingKeys }) => {
          const system = systemIdOf(l1, id)
          if (switchedOff.includes(system)) return Effect.succeed(false)
          return predecessors === 0 ? Effect.succeed(true) : l1.takesProofs(system, verifyingKeys)
        })
      const choose = Effect.fnUntraced(function*(office: Office) {
        const [first, ...others] = yield* taken(office)
        // Without any, the node waits for the successor of the state update with what it has.
        if (first === undefined) return
        const next: Systems = [first, ...others]
        if (namesOf(next) === namesOf(yield* SubscriptionRef.get(inUse))) return
        if (office.predecessors > 0) {
          // A provider that is behind gives a wrong answer, and acting on it would cost all running proofs.
          yield* Effect.sleep("1 minute")
          if (namesOf(yield* taken(office)) !== namesOf(next)) return
        }
        yield* SubscriptionRef.set(inUse, next)
      })
      if (all.length > 1) yield* superviseLoops({ "choice of proof systems": followOffice(choose) })
      return SystemsInUse.of({ changes: SubscriptionRef.changes(inUse) })
    })
  )

  /** Gives a role the systems in use. The role fails when they change, so that it starts again with the new ones. */
  static readonly forRole: Layer.Layer<ProofSystem, never, SystemsInUse | RoleFibers> = Layer.effectContext(
    Effect.gen(function*() {
      const { changes } = yield* SystemsInUse
      const { fork } = yield* RoleFibers
      const now = yield* Effect.orDie(Effect.flatMap(Stream.runHead(changes), Effect.fromOption))
      yield* fork(
        Stream.runForEach(changes, (next) => next === now ? Effect.void : Effect.fail(new SystemsChanged({ before: namesOf(now), now: namesOf(next) })))
      )
      return systemsContext(now)
    })
  )
}
