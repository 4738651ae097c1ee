import { expect, it } from "vitest"
import { operatorAccount } from "../../../src/devnet/Chain.ts"

const source = new URL("../../../src/platform/monitor/browser/Species.ts", import.meta.url)

const marksOnPage = async (page, provers, registered = []) => {
  const url = `${source}?page=${page}`
  const { proverOrder, speciesOf } = await import(url)
  proverOrder.value = registered
  return provers.map(speciesOf)
}

it("a devnet's provers and a visitor have colours of their own, and the same marks on each page", async () => {
  const provers = [0, 1, 2, 8].map((index) => operatorAccount(index).account.address)
  const marks = await marksOnPage(1, provers, provers)
  expect(await marksOnPage(2, provers.toReversed(), provers)).toEqual(marks.toReversed())
  expect(new Set(marks.map(({ colour }) => colour)).size).toBe(4)
})

it("other provers have the same marks on each page, whichever the page shows first", async () => {
  const [first, second, unregistered] = ["12", "34", "56"].map((byte) => `0x${byte.repeat(20)}`)
  const marks = await marksOnPage(3, [first, second, unregistered], [first, second])
  expect(await marksOnPage(4, [unregistered, second, first], [first, second])).toEqual(marks.toReversed())
  expect(new Set(marks.map(({ colour, crown }) => `${colour} ${crown}`)).size).toBe(3)
})
