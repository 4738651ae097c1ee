import { expect, it } from "vitest"
import { nextSettlable } from "../../../src/domain/settling/Patience.ts"

/** Each look is [tip, reach], one time unit after the last. A full update has 16 blocks. */
const sinceAfter = (...looks) =>
  looks.reduce((before, [tip, reach], now) => nextSettlable(before, { now, tip, reach, fullUpdate: 16 }), undefined)
    ?.since

it.each([
  ["goes on through the pieces of a run", [[0, 16], [4, 16], [8, 16], [15, 16]], 0],
  ["goes on while the planner has not shown the proofs from the new tip", [[0, 16], [4, 0], [4, 0], [4, 16]], 0],
  ["counts for each block from its own proof and checkpoint", [[0, 2], [0, 4], [0, 6], [2, 6]], 1],
  ["starts anew once all that waited is settled", [[0, 3], [3, 5]], 1],
  ["starts anew after a full update in a backlog", [[0, 64], [16, 64]], 1],
  ["starts anew after pieces that add up to a full update", [[0, 64], [8, 64], [16, 64], [20, 64]], 2],
  ["starts anew after proofs have become void", [[0, 16], [0, 0], [0, 1]], 2],
  ["starts anew when L1 drops an update", [[16, 32], [0, 32]], 1],
  ["does not run while nothing can be settled", [[0, 16], [16, 16]], undefined]
])("the patience %s", (_, looks, since) => expect(sinceAfter(...looks)).toBe(since))
