/**
 * What a browser and axe-core find wrong with a page.
 */
import { source } from "axe-core"
import type { Page } from "playwright-core"

/** Collects the errors and warnings of the browser's console from now on. */
export const complaintsOf = (page: Page): ReadonlyArray<string> => {
  const complaints: Array<string> = []
  page.on("console", (message) => ["error", "warning"].includes(message.type()) && complaints.push(message.text()))
  page.on("pageerror", (error) => complaints.push(String(error)))
  return complaints
}

/** The rules of accessibility that the page violates, with the elements. */
export const violationsOn = async (page: Page): Promise<ReadonlyArray<string>> => {
  await page.evaluate(source)
  return page.evaluate(async () => {
    const { run } = (window as unknown as { readonly axe: typeof import("axe-core") }).axe
    return (await run()).violations.map(({ help, nodes }) => `${help}: ${nodes.map(({ html }) => html).join(" ")}`)
  })
}

/**
 * The words and numbers that the page breaks across lines. Only those that may be wider than a phone are allowed to.
 */
const brokenWordsOn = (page: Page): Promise<ReadonlyArray<string>> =>
  page.evaluate(() => {
    const broken: Array<string> = []
    const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
    for (let text = texts.nextNode(); text !== null; text = texts.nextNode()) {
      const short = text.textContent!.replace(/\S{25,}/g, (long) => " ".repeat(long.length))
      for (const { 0: word, index } of short.matchAll(/\w+([.,:]\d+)*/g)) {
        const range = new Range()
        range.setStart(text, index)
        range.setEnd(text, index + word.length)
        if (new Set([...range.getClientRects()].map(({ top }) => Math.round(top))).size > 1) broken.push(word)
      }
    }
    return broken
  })

/** The same at the widths from a small phone to a desktop. */
export const brokenWordsAtAnyWidth = async (page: Page): Promise<ReadonlyArray<string>> => {
  const broken: Array<string> = []
  for (const width of [320, 390, 640, 800, 1_280]) {
    await page.setViewportSize({ width, height: 900 })
    broken.push(...(await brokenWordsOn(page)).map((word) => `${word} at ${width} px`))
  }
  return broken
}
