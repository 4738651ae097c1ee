/**
 * Each prover is a species of tree, with a shape and a colour of its own. No two of the first 42 provers have both in common.
 */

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

/** The species of a prover. It stays the same while the page is open. */
export const speciesOf = (prover: string): Species => {
  const found = known.get(prover)
  if (found !== undefined) return found
  const species = { crown: known.size % crowns.length, colour: known.size % colours }
  known.set(prover, species)
  return species
}

export const Crown = ({ prover }: { readonly prover: string }) => {
  const { colour, crown } = speciesOf(prover)
  return (
    <svg class="crown" viewBox="-1.5 -1.5 3 3" aria-hidden="true">
      <path d={crowns[crown]} fill={`var(--prover-${colour})`} />
    </svg>
  )
}
