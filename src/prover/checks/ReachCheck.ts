/**
 * Checks whether this node's updates reach from one checkpoint to the next (ST-2).
 */
import { Array, Effect } from "effect"
import { beyondReach } from "../../domain/settling/Reach.ts"
import { readReach } from "../../proofs/KeyFolder.ts"
import { keyFolders, type NodeConfig } from "../node/NodeConfig.ts"
import type { Check } from "./Check.ts"
import { expectKeyFolder } from "./FileChecks.ts"

/** Returns the check that an update with each of the node's keys can span the checkpoint interval. */
export const reachCheck = ({ proving, rollup, settling }: NodeConfig): Check => ({
  subject: "the distance between checkpoints",
  remark: expectKeyFolder(proving),
  look: Effect.gen(function*() {
    // Another check reports the folders that cannot be read.
    const read = (folder: string) => Effect.option(readReach(folder, settling.maxBlocks))
    const reaches = Array.getSomes(yield* Effect.forEach(keyFolders(proving), read))
    return reaches.map((reach) => beyondReach(reach, rollup.checkpointInterval)).find((found) => found !== undefined)
  })
})
