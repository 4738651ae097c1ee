/**
 * How far ahead of the tip a checkpoint may be, so that an update can still be made (ST-2).
 */
import type { Condition } from "../Condition.ts"

/** The limits of one update. */
export interface Reach {
  readonly system: string
  readonly maxBlocks: number
  /** The most headers from its last block to the checkpoint's. Undefined: any number. */
  readonly maxHeaders?: number | undefined
}

/** The condition if no update reaches a checkpoint that is so many blocks away. */
export const beyondReach = ({ maxBlocks, maxHeaders, system }: Reach, distance: number): Condition | undefined =>
  maxHeaders === undefined || distance <= maxBlocks + maxHeaders
    ? undefined
    : { _tag: "CheckpointTooFar", system, distance, maxBlocks, maxHeaders }
