/**
 * Finds the name that a person probably meant.
 */
import { Array, Order } from "effect"

/** How many letters must be inserted, deleted or replaced to turn one word into the other (Levenshtein). */
const distance = (from: string, to: string): number => {
  let row = Array.makeBy(to.length + 1, (i) => i) as Array<number>
  for (const [i, letter] of [...from].entries()) {
    const next = [i + 1]
    for (const [j, other] of [...to].entries()) next.push(Math.min(row[j]! + (letter === other ? 0 : 1), row[j + 1]! + 1, next[j]! + 1))
    row = next
  }
  return row.at(-1)!
}

/** The name that is most like a word, if a third of its letters or fewer are different. */
export const nearest = (word: string, names: ReadonlyArray<string>): string | undefined => {
  const [best] = Array.sortWith(
    names.map((name) => ({ name, apart: distance(word.toLowerCase(), name.toLowerCase()) })),
    ({ apart }) => apart,
    Order.Number
  )
  return best !== undefined && best.apart <= Math.max(2, word.length / 3) ? best.name : undefined
}
