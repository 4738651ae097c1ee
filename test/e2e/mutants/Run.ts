/**
 * Judges mutants.
 */
import { seededRandom } from "../../../src/devnet/ledger/SeededRandom.ts"
import type { Kind, Mutant } from "./Kind.ts"

/** So many of the mutants, drawn by a seed, in their order. */
export const shareOf = <M extends Mutant>(mutants: ReadonlyArray<M>, share: number, seed: string): ReadonlyArray<M> => {
  if (share >= mutants.length) return mutants
  const drawn = new Set(seededRandom(seed, "mutants").choose(share, mutants.length))
  return mutants.filter((_, at) => drawn.has(at))
}

/**
 * The names of the mutants that no test noticed. One that is said to be equivalent must survive: otherwise the reason
 * is wrong, and its name is among them, too.
 */
export const survivorsOf = async <M extends Mutant>(
  kind: Kind<M>,
  mutants: ReadonlyArray<M>,
  say: (line: string) => void
): Promise<ReadonlyArray<string>> => {
  await kind.prepare?.(mutants)
  const survivors = new Set<M>()
  const waiting = mutants.values()
  let judged = 0
  const judgeAll = async () => {
    for (const mutant of waiting) {
      const noticed = await kind.judge(mutant)
      const isRight = (noticed === undefined) === (mutant.equivalent !== undefined)
      if (!isRight) survivors.add(mutant)
      const verdict = noticed ?? (mutant.equivalent === undefined ? "SURVIVED" : `equivalent: ${mutant.equivalent}`)
      const objection = noticed !== undefined && !isRight ? ", though it is listed as equivalent" : ""
      say(`${++judged}/${mutants.length} ${mutant.name}\n    ${verdict}${objection}`)
    }
  }
  await Promise.all(Array.from({ length: kind.atOnce }, judgeAll))
  return mutants.filter((mutant) => survivors.has(mutant)).map(({ name }) => name)
}
