import { Result } from "effect"
import { expect, it } from "vitest"
import {
  afterEvents,
  startCount,
  tallyOf,
  withStored,
  withUnproven
} from "../../../../src/chains/l1/logs/Completeness.ts"
import { account, claim, credit, resumption, skipped, tipAt, update } from "./events.ts"

const known = { tip: tipAt(4), credit: 3n }
const start = { tip: tipAt(4), tipCheckedBefore: 10, credit: 3n, isExact: true, creditCheckedBefore: 10, unproven: [] }
const unknown = { tip: undefined, credit: 0n, isExact: false }

const expectCount = (checked, expected) =>
  expect(Result.merge(checked)).toEqual(typeof expected === "string" ? expected : { ...start, ...expected })

it.for([
  ["nothing", known, [], {}],
  ["other events", known, [{ _tag: "Funded", at: { block: 12 }, account, amount: 5n }], {}],
  ["two updates", known, [update(11, 4, 6), update(13, 6, 9)], { tip: tipAt(9), tipCheckedBefore: 13 }],
  ["a first update", {}, [update(11, 4, 6)], { ...unknown, tip: tipAt(6), tipCheckedBefore: 11 }],
  ["a tip without a hash", { ...known, tip: { number: 4 } }, [update(11, 4, 6)], {
    tip: tipAt(6),
    tipCheckedBefore: 11
  }],
  ["a resumption, which proves nothing", known, [resumption(11, 20)], { tip: tipAt(20) }],
  [
    "a missing update",
    known,
    [update(13, 6, 9)],
    "its settlements before L1 block 13 end at block 4, but L1 had settled block 6"
  ],
  [
    "an update of another fork",
    { tip: { number: 4, hash: "other" } },
    [update(13, 4, 9)],
    "its settlements before L1 block 13 end at block 4, but L1 had settled another block with that number"
  ],
  ["credits", known, [credit(11, 4n), credit(12, 50n, "a rival"), claim(12, 50n, "a rival")], { credit: 7n }],
  ["a claim", known, [credit(11, 4n), claim(12, 7n), credit(12, 2n)], { credit: 2n, creditCheckedBefore: 12 }],
  [
    "a missing credit",
    known,
    [claim(12, 7n)],
    "its credits from L1 block 10 to 12 leave 3 wei in the vault, but the account had 7 wei"
  ],
  [
    "a missing claim",
    known,
    [claim(12, 2n)],
    "its credits from L1 block 10 to 12 leave 3 wei in the vault, but the account had 2 wei"
  ],
  ["a first claim of all seen credits", {}, [credit(11, 4n), claim(12, 4n)], {
    ...unknown,
    isExact: true,
    creditCheckedBefore: 12
  }],
  [
    "a first claim with older credits",
    {},
    [credit(11, 4n), claim(12, 5n)],
    { ...unknown, isExact: true, creditCheckedBefore: 13, unproven: [{ from: 10, to: 12 }] }
  ],
  [
    "a first claim below the seen credits",
    {},
    [credit(11, 4n), claim(12, 3n)],
    "its credits from L1 block 10 to 12 leave 4 wei in the vault, but the account had 3 wei"
  ],
  ["skipped logs", known, [skipped(12)], {
    credit: 0n,
    isExact: false,
    creditCheckedBefore: 13,
    unproven: [{ from: 10, to: 12 }]
  }]
])("counts %s", ([, opening, events, expected]) => {
  expectCount(afterEvents(startCount(opening, 10), events, account), expected)
})

it.for([
  [{}, {}],
  [known, { tipCheckedBefore: 21, creditCheckedBefore: 21 }],
  [{ tip: { number: 4 } }, { tip: { number: 4 }, tipCheckedBefore: 21 }],
  [{ credit: 3n }, { creditCheckedBefore: 21 }],
  [{ ...known, tip: tipAt(5) }, "its settlements before L1 block 21 end at block 4, but L1 had settled block 5"],
  [{ ...known, credit: 0n }, "its credits from L1 block 10 to 20 leave 3 wei in the vault, but the account had 0 wei"]
])("compares a count with the stored %o", ([stored, expected]) => expectCount(withStored(start, stored, 20), expected))

it.for([
  [[], [{ from: 10, to: 15 }]],
  [[{ from: 1, to: 2 }, { from: 5, to: 9 }], [{ from: 1, to: 2 }, { from: 5, to: 15 }]],
  [
    [{ from: 1, to: 2 }, { from: 4, to: 5 }, { from: 7, to: 9 }],
    [{ from: 1, to: 2 }, { from: 4, to: 5 }, { from: 7, to: 15 }]
  ],
  [[{ from: 5, to: 8 }], [{ from: 5, to: 8 }, { from: 10, to: 15 }]]
])("joins unproven blocks only to adjacent ones: %j", ([before, unproven]) => {
  expect(withUnproven({ ...start, unproven: before }, 15)).toEqual({ ...start, unproven, creditCheckedBefore: 16 })
})

it("passes on a credit only if it is exact", () => {
  expect([tallyOf(start), tallyOf({ ...start, isExact: false })]).toEqual([known, { tip: tipAt(4) }])
})
