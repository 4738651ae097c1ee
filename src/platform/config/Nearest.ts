/**
 * Finds the name that a person probably meant.
 */
import { closestMatch } from "leven"

/**
 * The name that is most like a word, ignoring case. It may differ in a third of the word's letters, and always in two.
 */
export const nearest = (word: string, names: ReadonlyArray<string>): string | undefined => {
  const lowered = names.map((name) => name.toLowerCase())
  const best = closestMatch(word.toLowerCase(), lowered, { maxDistance: Math.max(2, Math.floor(word.length / 3)) })
  return best === undefined ? undefined : names[lowered.indexOf(best)]
}
