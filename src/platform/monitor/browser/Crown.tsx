/**
 * The icon that identifies a prover: a shape in a colour (see `Species.ts`).
 */
import { crowns, speciesOf } from "./Species.ts"

/** Draws the SVG icon of a prover, whose shape and colour follow from its address. */
export const Crown = ({ prover }: { readonly prover: string }) => {
  const { colour, crown } = speciesOf(prover)
  return (
    <svg class="crown" viewBox="-1.5 -1.5 3 3" aria-hidden="true">
      <path d={crowns[crown]} fill={`var(--prover-${colour})`} />
    </svg>
  )
}
