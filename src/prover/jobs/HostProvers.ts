/**
 * What a host can do, by its machine and by what its provers say when they start.
 *
 * A rollup's manifest states the memory of a proof on a CPU, and the operator states a number of workers. Only the
 * running prover knows that it has four GPUs, or that a service does the work.
 */
import { Effect, Equal, Stream } from "effect"
import type { ProofSystem, ProverOffer } from "../../proofs/ProofSystem.ts"
import type { Capabilities } from "./Jobs.ts"
import { ProofJobKind, proofSystemOf } from "./ProofJobs.ts"

type System = ProofSystem["Service"]
type Machine = Pick<Capabilities, "sizes" | "cores" | "memory">

/** Returns the MiB that this host needs for each kind of job of a system, at zero prover gas. */
const memoryByKind = ({ memoryFor }: System): Record<string, number> =>
  Object.fromEntries(ProofJobKind.literals.map((kind) => [kind, memoryFor?.(kind, 0n) ?? 0]))

export class HostProvers {
  readonly #systems: readonly [System, ...ReadonlyArray<System>]
  readonly #machine: Machine
  readonly #offers = new Map<System, ProverOffer>()

  constructor(systems: readonly [System, ...ReadonlyArray<System>], machine: Machine) {
    this.#systems = systems
    this.#machine = machine
  }

  /** Returns the system whose prover has started for this one. Keys before and after an upgrade have the same prover. */
  #startedFor(system: System): System | undefined {
    return this.#offers.has(system) ? system : this.#offers.keys().find(({ id }) => id === system.id)
  }

  get can(): Capabilities {
    const systems = this.#systems
    const offered = systems.flatMap((system) => {
      const started = this.#startedFor(system)
      return started === undefined ? [] : [[proofSystemOf(system), memoryByKind(started)] as const]
    })
    const slotsOf = (system: System): number =>
      (this.#offers.get(this.#startedFor(system) ?? system) ?? system).capacity
    return {
      ...this.#machine,
      ...offered.length > 0 && { memoryFor: Object.fromEntries(offered) },
      proofSystems: systems.map(proofSystemOf),
      slots: Math.max(...systems.map(slotsOf)),
      forUpdates: systems.some(({ updateWork }) => updateWork) ? 1 : 0
    }
  }

  /** Reports each change of `can`. */
  readonly follow = Effect.fnUntraced(
    function*(this: HostProvers, onChange: (can: Capabilities) => Effect.Effect<void>) {
      // A host gets no job for which it seems too small, so no request might ever start its prover.
      for (const [first] of Map.groupBy(this.#systems, ({ id }) => id).values()) {
        const seemsTooSmall = Object.values(memoryByKind(first!)).some((needed) => needed > this.#machine.memory)
        if (seemsTooSmall) yield* first!.resident?.wake ?? Effect.void
      }
      let announced = this.can
      const offers = this.#systems.map((system) =>
        Stream.map(system.resident?.offers ?? Stream.empty, (offer) => ({ system, offer }))
      )
      yield* Stream.runForEach(Stream.mergeAll(offers, { concurrency: "unbounded" }), ({ offer, system }) => {
        const before = announced
        this.#offers.set(system, offer)
        announced = this.can
        return Equal.equals(before, announced) ? Effect.void : onChange(announced)
      })
    }
  )

  /**
   * Stops the idle provers of a system's other keys. After an upgrade, the prover of the former keys would keep the
   * GPUs for ever.
   */
  makeRoomFor(system: System): Effect.Effect<void> {
    const twins = this.#systems.filter((other) => other !== system && other.id === system.id)
    return Effect.forEach(twins, ({ resident }) => resident?.release ?? Effect.void, { discard: true })
  }
}
