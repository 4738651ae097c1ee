import { expect, it } from "vitest"
import { csvLines } from "../../src/cli/support/rewardsCsv.ts"

it("has a transaction's gas cost once, and leaves an unknown one empty", () => {
  const credit = (transaction, kind, amount) => ({ time: "T", l1Block: 9, transaction, block: 4, kind, amount })
  const credits = [credit("0xa", "leaf", 1_094_826_335_735_148n), credit("0xa", "submission", 5n), credit("0xb", "leaf", 10n ** 18n)]
  expect(csvLines(credits, new Map([["0xa", 575_761_000_000_000n], ["0xb", undefined]])).slice(1)).toEqual([
    "T,9,0xa,4,leaf,1094826335735148,wei,0.001094826335735148,575761000000000,0.000575761",
    "T,9,0xa,4,submission,5,wei,0.000000000000000005,0,0",
    "T,9,0xb,4,leaf,1000000000000000000,wei,1,,"
  ])
})
