import { expect, test } from "vitest"
import { fundsFor, trimPlanToBudget } from "../../../src/domain/settling/BoughtUpdate.ts"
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
