/**
 * L1's newest checkpoint, which validators and posters continue.
 */
import type { Rollup } from "../RollupView.ts"
import type { Checkpoint } from "../../../domain/Checkpoint.ts"

/** Returns the newest live checkpoint: the last unsettled one, or else the newest settled one. */
export const headOf = ({ behind, beyond }: Pick<Rollup, "behind" | "beyond">): Checkpoint =>
  beyond.at(-1)?.checkpoint ?? behind

/**
 * Returns a key for the current signing round. It changes when other signatures are needed: with a new head, a revert
 * to the same head, or new validators.
 */
export const roundOf = (rollup: Rollup): string =>
  `${headOf(rollup).id} ${rollup.generation} ${rollup.validators.at(-1)?.epoch}`
