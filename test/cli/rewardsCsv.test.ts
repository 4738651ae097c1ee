import { expect, it } from "vitest"
import { csvCells } from "../../src/cli/books/exports.ts"
import { csvLines } from "../../src/cli/rewards.ts"

it("has a transaction's gas cost once, and leaves an unknown one empty", () => {
  const credit = (transaction, kind, amount) => ({
    at: { timestamp: 0n, block: 9, transaction },
    block: 4,
    kind,
    amount
  })
  const credits = [
    credit("0xa", "leaf", 1_094_826_335_735_148n),
    credit("0xa", "submission", 5n),
    credit("0xb", "leaf", 10n ** 18n)
  ]
  const lines = csvLines(credits, (transaction) => transaction === "0xa" ? 575_761_000_000_000n : undefined)
  expect(lines.map((line) => csvCells(line).slice(1).join())).toEqual([
    "9,0xa,4,leaf,1094826335735148,wei,0.001094826335735148,575761000000000,0.000575761",
    "9,0xa,4,submission,5,wei,0.000000000000000005,0,0",
    "9,0xb,4,leaf,1000000000000000000,wei,1,,"
  ])
})
