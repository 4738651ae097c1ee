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
  ["goes on until the last block of a full update", [[32, 96], [47, 96]], 0],
  ["starts anew for a block that came after a pause", [[0, 16], [16, 16], [16, 17]], 2],
  ["does not run before the first proof", [[5, 5]], undefined],
  ["does not run while nothing can be settled", [[0, 16], [16, 16]], undefined]
])("the patience %s", (_, looks, since) => expect(sinceAfter(...looks)).toBe(since))

const mark = (to, at) => ({ to, at })
const before = { marks: [mark(12, 100), mark(14, 200)], tip: 10, start: mark(8, 50), since: 100 }

it.each([
  ["stays the same without new blocks", 10, 14, before],
  ["keeps blocks whose proofs are missing for a moment", 10, 12, before],
  ["gains the time of new blocks", 10, 15, { ...before, marks: [...before.marks, mark(15, 900)] }],
  ["loses the settled blocks", 12, 14, { ...before, marks: [mark(14, 200)], tip: 12, since: 200 }],
  ["is kept without a time until the planner shows the new tip", 12, 0, { ...before, since: undefined }],
  ["begins anew once all is settled", 14, 15, { marks: [mark(15, 900)], tip: 14, start: mark(14, 900), since: 900 }],
  ["begins anew after a reorg", 9, 14, { marks: [mark(14, 900)], tip: 9, start: mark(9, 900), since: 900 }],
  ["is dropped with its proofs", 10, 10, undefined]
])("the record of waiting blocks %s", (_, tip, reach, after) => {
  expect(nextSettlable(before, { now: 900, tip, reach, fullUpdate: 16 })).toEqual(after)
})
