/**
 * Assigns each prover a shape and a colour, together called its species. Apart from a devnet's provers, no two of the
 * first 42 registered provers have both in common.
 */
import { signal } from "@preact/signals"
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

const speciesCount = crowns.length * colours

/** The registered provers in L1's order. Each page sets it. */
export const proverOrder = signal<ReadonlyArray<string>>([])

/** Returns the place of a prover's species. A devnet's provers have the last ones. */
const placeOf = (prover: string): number => {
  const index = devnetIndex(prover)
  if (index >= 0) return speciesCount - 1 - index
  const order = proverOrder.value
  if (order.includes(prover)) return order.indexOf(prover)
  return order.length + parseInt(prover.slice(-6), 16) % Math.max(speciesCount - colours - order.length, 1)
}

/**
 * Returns the species of a prover, which is the same on all pages. A devnet's provers have fixed species. Other
 * registered provers go by L1's order, because a hash of the address would often give two of a few provers one colour.
 * All remaining provers go by their address.
 */
export const speciesOf = (prover: string): Species => {
  const place = placeOf(prover)
  return { crown: place % crowns.length, colour: place % colours }
}
