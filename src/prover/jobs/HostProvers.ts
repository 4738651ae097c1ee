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

/** Returns the most memory that a proof system states for any kind of job at zero prover gas, in MiB, or 0. */
const statedMemory = ({ memoryFor }: System): number =>
  Math.max(...ProofJobKind.literals.map((kind) => memoryFor?.(kind, 0n) ?? 0))

export class HostProvers {
  readonly #systems: readonly [System, ...ReadonlyArray<System>]
  readonly #machine: Machine
  readonly #offers = new Map<System, ProverOffer>()

  constructor(systems: readonly [System, ...ReadonlyArray<System>], machine: Machine) {
    this.#systems = systems
    this.#machine = machine
  }

  /**
   * The host's capabilities. Jobs require the manifest's memory, so a host whose prover needs less, and fits, reports
   * that it has that amount.
   */
  get can(): Capabilities {
    const systems = this.#systems
    const machine = this.#machine
    const fitting = systems.filter((system) => (this.#offers.get(system)?.memory ?? Infinity) <= machine.memory)
    // Keys before and after an upgrade have one name, and the same prover.
    const offerOf = (system: System) =>
      this.#offers.get(system) ?? [...this.#offers].find(([{ id }]) => id === system.id)?.[1]
    return {
      ...machine,
      memory: Math.max(machine.memory, ...fitting.map(statedMemory)),
      proofSystems: systems.map(proofSystemOf),
      slots: Math.max(...systems.map((system) => (offerOf(system) ?? system).capacity)),
      forUpdates: systems.some(({ updateWork }) => updateWork) ? 1 : 0
    }
  }

  /** Reports each change of `can`. */
  readonly follow = Effect.fnUntraced(
    function*(this: HostProvers, onChange: (can: Capabilities) => Effect.Effect<void>) {
      const [first] = this.#systems
      // A host that seems too small gets no job, so no request would ever start its prover.
      if ((first.memoryFor?.("block", 0n) ?? 0) > this.#machine.memory) yield* first.resident?.wake ?? Effect.void
      const offers = this.#systems.map((system) =>
        Stream.map(system.resident?.offers ?? Stream.empty, (offer) => ({ system, offer }))
      )
      yield* Stream.runForEach(Stream.mergeAll(offers, { concurrency: "unbounded" }), ({ offer, system }) => {
        const before = this.can
        this.#offers.set(system, offer)
        return Equal.equals(before, this.can) ? Effect.void : onChange(this.can)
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
