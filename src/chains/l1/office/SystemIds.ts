/**
 * Finds a proof system's id on L1 by its keys (ST-3). A successor numbers its verifiers anew, and L1 knows no names. So
 * the id in `join.json` is only the first guess.
 */
import { Array, Effect, Option } from "effect"

/** A state update does not tell the number of its verifiers, and each id costs a request. */
const ids = Array.range(1, 8)

/** Undefined if the contract takes the keys under no id. */
export const findSystemId = <E>(
  guess: number,
  takes: (id: number) => Effect.Effect<boolean, E>
): Effect.Effect<number | undefined, E> => {
  const order = Array.dedupe([guess, ...ids]).filter((id) => id > 0)
  return Effect.map(Effect.findFirst(order, (id) => takes(id)), Option.getOrUndefined)
}
