/**
 * Remembers when peers should have begun the tasks that this node has left to them (OC-3).
 *
 * A peer may be dead, may lie, or may see the queue differently. The longer it fails to begin a task, the later it is
 * expected to finish. The task thus moves on from one prover to the next, and every task is begun in the end.
 */
import type { Address } from "../../Hash.ts"
import { type AtomKey, atomKey, type Range } from "../Atom.ts"

type DueTimes = Map<Address, number>

export class LeftTasks {
  readonly #grace: number
  #known = new Map<AtomKey, DueTimes>()
  #next = new Map<AtomKey, DueTimes>()

  constructor(grace: number) {
    this.#grace = grace
  }

  /** The provers that are over the grace period late with beginning a task, and when they should have begun. */
  late(task: Range, now: number): ReadonlyMap<Address, number> | undefined {
    const known = this.#known.get(atomKey(task))
    if (known === undefined) return undefined
    const late = [...known].filter(([, dueAt]) => now - dueAt >= this.#grace)
    return late.length === 0 ? undefined : new Map(late)
  }

  /**
   * Records that a task is left to a prover. Its first due time stands, or a busy one could put a task off for ever.
   */
  leave(task: Range, prover: Address, dueAt: number, now: number): void {
    const times = new Map(this.late(task, now))
    times.set(prover, Math.min(this.#known.get(atomKey(task))?.get(prover) ?? dueAt, dueAt))
    this.#next.set(atomKey(task), times)
  }

  /**
   * Forgets a prover's due times for the tasks after a merge that it has made.
   * A forecast lacks the merges whose parts are not proven yet, so that prover is late without its fault.
   * A slower one would take its next tasks, only to be overtaken.
   */
  excuse(prover: Address, merge: Range): void {
    const firstLater = atomKey({ from: merge.to, to: merge.to })
    for (const [key, times] of this.#known) if (key > firstLater) times.delete(prover)
  }

  /** Ends a decision, and forgets the tasks that it has not left to a peer. */
  decided(): void {
    this.#known = this.#next
    this.#next = new Map()
  }
}
