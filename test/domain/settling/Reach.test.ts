import { expect, it } from "vitest"
import { beyondReach } from "../../../src/domain/settling/Reach.ts"

const limits = { system: "hashes", maxBlocks: 12 }

it.each([
  ["is within reach of the blocks and the headers together", 5, 17, undefined],
  ["is too far one block later", 5, 18, { _tag: "CheckpointTooFar", ...limits, maxHeaders: 5, distance: 18 }],
  ["is too far without ancestry proofs", 0, 13, { _tag: "CheckpointTooFar", ...limits, maxHeaders: 0, distance: 13 }],
  ["is never too far without a limit of headers", undefined, 1e9, undefined]
])("ST-2: a checkpoint %s", (_, maxHeaders, distance, condition) => {
  expect(beyondReach({ ...limits, maxHeaders }, distance)).toEqual(condition)
})
