import { expect, test } from "vitest"
import { coversAssembly, fundsFor, trimPlanToBudget } from "../../../src/domain/settling/BoughtUpdate.ts"
import { range, ref } from "../builders.ts"

const policy = { blocksPerUpdate: 16 }
const plan = {
  pieces: [range(0, 4), range(4, 6), range(6, 7)],
  end: ref(7),
  checkpoints: [{ number: 16, blockHash: ref(16).hash }]
}
const asked = [{ kind: "merge", cost: 2n }, { kind: "submission", cost: 10n }].map((price) => ({
  ...price,
  block: 0,
  gas: 0n,
  age: 0
}))

test("OC-8: an update ends where the budget for its merges does", () => {
  expect([14n, 13n, 11n, 0n].map((left) => trimPlanToBudget(plan, { asked, left }, policy).end.number)).toEqual([
    7,
    6,
    4,
    4
  ])
})

test("OC-8: a short update leaves the money to settle the rest of it that is being proven", () => {
  expect([7, 9, 17].map((to) => fundsFor(plan, { asked, left: 20n }, [{ from: to - 1, to }], policy).left)).toEqual([
    20n,
    8n,
    20n
  ])
})

test("OC-8: an update has no merge that the host would refuse, although the last final proof is an hour old", () => {
  const [merge, submission] = asked
  const endWith = (left) =>
    trimPlanToBudget(plan, { asked: [merge, { ...submission, age: 3_600_000 }], left }, policy).end.number
  expect([14n, 13n, 11n].map(endWith)).toEqual([7, 6, 4])
})

/** Blocks 21 to 27, in three pieces. A full update would end at block 36. */
const later = {
  pieces: [range(20, 24), range(24, 26), range(26, 27)],
  end: ref(27),
  checkpoints: [{ number: 36, blockHash: ref(36).hash }]
}

test.each([
  ["nothing for a block of its own", [27], 100n],
  ["a final proof for the next block", [28], 90n],
  ["the merges up to the furthest running block", [28, 31, 29], 84n],
  ["the merges up to the end of a full update", [36], 74n],
  ["nothing for the next full update", [37], 100n],
  ["no merge for the next full update", [28, 37], 90n]
])("OC-8: a short update reserves %s", (_, ends, left) => {
  const running = ends.map((to) => ({ from: to - 1, to }))
  expect(fundsFor(later, { asked, left: 100n }, running, policy)).toEqual({ asked, left })
})

test.each([[1, 10n], [2, 12n], [5, 18n]])(
  "OC-8: the assembly of %i pieces needs a budget of %i wei",
  (pieces, cost) => {
    expect([cost - 1n, cost].map((left) => coversAssembly({ asked, left }, pieces))).toEqual([false, true])
  }
)

test.each([
  ["counts its blocks from the tip", undefined, 24],
  ["stays within the reach of an ancestry proof", 10, 26]
])("OC-8: a trimmed update %s", (_, maxHeaders, end) => {
  expect(trimPlanToBudget(later, { asked, left: 10n }, { ...policy, maxHeaders }).end).toEqual(ref(end))
})
