import { Effect, type FileSystem } from "effect"
import { readJoinFile } from "../../chains/JoinFile.ts"
import type { NodeConfig } from "./NodeConfig.ts"

/** Whether the node's blocks are batches of an existing chain. Only `join.json` says so, and a node may have none. */
export const hasSource = ({ join, l1 }: NodeConfig): Effect.Effect<boolean, never, FileSystem.FileSystem> =>
  Effect.match(readJoinFile(join ?? l1.addressesFile), {
    onFailure: () => false,
    onSuccess: ({ source }) => source !== undefined
  })
