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
