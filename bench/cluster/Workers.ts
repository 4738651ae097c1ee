/**
 * Gives the model's proof system the queues of a real prover: one for its workers, and one for the final proofs. The
 * model alone lets any proof use the machine that is kept for L1, and so hides a job that waits on a busy host.
 */
import { Effect, Semaphore } from "effect"
import type { ProofSystem } from "../../src/proofs/ProofSystem.ts"

type System = ProofSystem["Service"]

export class Queue {
  /** The proofs that run or wait here. */
  length = 0
  readonly width: number
  readonly #turns: Semaphore.Semaphore

  constructor(width: number) {
    this.width = width
    this.#turns = Semaphore.makeUnsafe(width)
  }

  run<A, E>(proving: Effect.Effect<A, E>): Effect.Effect<A, E> {
    return Effect.acquireUseRelease(
      Effect.sync(() => this.length++),
      () => this.#turns.withPermit(proving),
      () => Effect.sync(() => this.length--)
    )
  }
}

export class Workers {
  readonly proving: Queue
  readonly forL1 = new Queue(1)

  constructor(count: number) {
    this.proving = new Queue(count)
  }

  readonly around = (system: System): System => ({
    ...system,
    proveBlock: (...inputs) => this.proving.run(system.proveBlock(...inputs)),
    proveAncestry: (...inputs) => this.proving.run(system.proveAncestry(...inputs)),
    ...system.mergeWork && { merge: (...inputs) => this.proving.run(system.merge(...inputs)) },
    ...system.updateWork && { proveForL1: (...inputs) => this.forL1.run(system.proveForL1(...inputs)) }
  })
}
