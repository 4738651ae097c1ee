/**
 * One kind of source whose constraints or checks are weakened one at a time.
 */

/** A source with one thing weakened. */
export interface Mutant {
  /** Place and change, for people: `transfer.circom:187 "<==" as "<--": …`. */
  readonly name: string
  /** Why no test can tell the mutant from the original, where that is so. */
  readonly equivalent?: string
}

export interface Kind<M extends Mutant = Mutant> {
  /** Every mutant there is, always in the same order. */
  readonly mutants: () => ReadonlyArray<M>
  /** Builds at once what these mutants need, before any is judged. */
  prepare?(mutants: ReadonlyArray<M>): Promise<void>
  /** Builds a mutant and says what noticed it; `undefined` if it survived. */
  judge(mutant: M): Promise<string | undefined>
  /** How many mutants can be judged at the same time. */
  readonly atOnce: number
}
