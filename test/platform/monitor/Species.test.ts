import { expect, it } from "vitest"
import { operatorAccount } from "../../../src/devnet/Chain.ts"

const source = new URL("../../../src/platform/monitor/browser/Species.ts", import.meta.url)

const marksOnPage = async (page, provers) => {
  const url = `${source}?page=${page}`
  const { speciesOf } = await import(url)
  return provers.map(speciesOf)
}

it("a devnet's provers and a visitor have colours of their own, and the same marks on each page", async () => {
  const provers = [0, 1, 2, 8].map((index) => operatorAccount(index).account.address)
  const marks = await marksOnPage(1, provers)
  expect(await marksOnPage(2, provers.toReversed())).toEqual(marks.toReversed())
  expect(new Set(marks.map(({ colour }) => colour)).size).toBe(4)
})
