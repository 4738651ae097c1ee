/** Compares the figures of a page with what the product prints or computes. */
import { expect } from "vitest"
import { blocksIn, textOf, withoutBlocks } from "./pages.ts"

/** Columns are as wide as the longest line of the whole output, and prose is wrapped, so spaces do not count. */
const squeezed = (text) => text.replaceAll(/\s+/g, " ").trim()

/** Each line of the page's samples of printed output is a line of `output`. */
export const expectSamples = (page, output) => {
  const blocks = blocksIn(textOf(page)).filter(({ language }) => language === "text")
  const samples = blocks.flatMap(({ text }) => text.split("\n").map(squeezed))
  const printed = new Set([...output.split("\n").map(squeezed), "…"])
  expect(samples).not.toEqual([])
  const outdated = samples.filter((line) => !printed.has(line))
  expect.soft(outdated, `${page} is outdated. The commands print:\n${output}`).toEqual([])
}

export const expectPhrases = (page, phrases) => {
  const text = squeezed(textOf(page))
  expect.soft(phrases.filter((phrase) => !text.includes(phrase)), `${page} should say this`).toEqual([])
}

/** The amounts of ether in a text, as they are written. */
export const amountsIn = (text) => Array.from(text.matchAll(/(\d+(?:\.\d+)?)\sETH/g), ([, amount]) => amount)

/** Whether a value rounds to an amount's last digit: 0.88166 to "0.88", and 23.859 to "24". */
export const roundsTo = (value, amount) => {
  const decimals = amount.split(".")[1]?.length ?? 0
  return Math.abs(value - Number(amount)) <= 0.5 / 10 ** decimals
}

/** Each amount of ether in the page's prose and tables is one of `known`, rounded. */
export const expectAmounts = (page, known) => {
  const amounts = amountsIn(withoutBlocks(textOf(page)))
  expect(amounts).not.toEqual([])
  const unknown = amounts.filter((amount) => !known.some((value) => roundsTo(value, amount)))
  expect.soft(unknown, `${page} has amounts of ether that the sample chain does not have`).toEqual([])
}
