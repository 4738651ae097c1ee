/**
 * Finds a proof system's id on L1 by its keys (ST-3). A successor numbers its verifiers anew, and the contracts store
 * no names. So the id in `join.json` is only the first guess.
 */
import { Array, Effect, Option } from "effect"

/** The ids to try. The contract does not expose the number of its verifiers, and each id costs a request. */
const ids = Array.range(1, 8)

/**
 * Returns the first id for which `takes` is true, trying `guess` and then 1 to 8. Returns undefined if none of them
 * fits.
 */
export const findSystemId = <E>(
  guess: number,
  takes: (id: number) => Effect.Effect<boolean, E>
): Effect.Effect<number | undefined, E> => {
  const order = Array.dedupe([guess, ...ids]).filter((id) => id > 0)
  return Effect.map(Effect.findFirst(order, (id) => takes(id)), Option.getOrUndefined)
}
