import { expect, it } from "vitest"
import { columnsOf, table } from "../../src/cli/support/layout.ts"
import { wrap } from "../../src/platform/monitor/Terminal.ts"

const rows = [
  ["cost a day", "2 ETH", "at a base fee of at most 100 gwei, with refunds"],
  ["  fees", "1 ETH", "at the floor"]
]

it("wraps a table's widest column, and keeps an amount with its unit", () => {
  expect(table(rows, 48)).toEqual([
    "cost a day  2 ETH  at a base fee of at most",
    "                   100 gwei, with refunds",
    "  fees      1 ETH  at the floor"
  ])
})

it("keeps one line for each row outside a terminal", () => {
  expect(table(rows, columnsOf({ isTTY: false, columns: 40 }))).toEqual([
    rows[0].join("  "),
    "  fees      1 ETH  at the floor"
  ])
  expect(table([], 80)).toEqual([])
})

it("puts a hash that does not fit below its row, unbroken", () => {
  const hash = `0x${"ab".repeat(32)}`
  expect(table([["starts at", "block 160", hash], rows[1]], 80)).toEqual([
    "starts at  block 160",
    `    ${hash}`,
    "  fees     1 ETH      at the floor"
  ])
})

it("never breaks a command that people copy", () => {
  const command = "lignum terms change --schedule none --from-batch 3"
  expect(wrap(`End it with \`${command}\`, and wait.`, 30)).toEqual(["End it with", `\`${command}\`,`, "and wait."])
  expect(wrap(`  ${command}`, 30)).toEqual([`  ${command}`])
})
