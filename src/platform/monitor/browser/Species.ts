/**
 * Each prover is a species of tree, with a shape and a colour of its own. No two of the first 42 provers have both in
 * common.
 */
import { devnetIndex } from "../../../domain/DevnetNames.ts"

/** Crowns around the origin, with a radius of about 1. */
export const crowns = [
  "M-1 0a1 1 0 1 0 2 0a1 1 0 1 0-2 0Z",
  "M0-1.2L1.15.85H-1.15Z",
  "M-.9-.9H.9V.9H-.9Z",
  "M0-1.3L1 0 0 1.3-1 0Z",
  "M-1.25.6A1.25 1.25 0 0 1 1.25.6Z",
  "M0 1.2L-1.15-.85H1.15Z"
] as const

/** The number of colours `--prover-0`, `--prover-1`, … in the style sheet. */
export const colours = 7

export interface Species {
  readonly crown: number
  readonly colour: number
}

const known = new Map<string, Species>()

/**
 * The species of a prover. It stays the same while the page is open. Species go by arrival, because a hash of the
 * address would often give two of a few provers one colour. A devnet's provers have the last ones, so that all its
 * pages agree.
 */
export const speciesOf = (prover: string): Species => {
  const found = known.get(prover)
  if (found !== undefined) return found
  const index = devnetIndex(prover)
  const place = index < 0 ? known.size : crowns.length * colours - 1 - index
  const species = { crown: place % crowns.length, colour: place % colours }
  if (index < 0) known.set(prover, species)
  return species
}
