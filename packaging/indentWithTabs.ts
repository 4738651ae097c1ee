import { parseSync, Visitor } from "vite"

/** Replaces the compiler's indentation of four spaces, which is a tenth of its output. Text in templates stays. */
export const indentWithTabs = (code: string): string => {
  const texts: Array<{ readonly start: number; readonly end: number }> = []
  new Visitor({ TemplateElement: (text) => void texts.push(text) }).visit(parseSync("module.js", code).program)
  const isText = (at: number): boolean => texts.some(({ end, start }) => start <= at && at < end)
  return code.replaceAll(/^(?: {4})+/gm, (spaces, at: number) => isText(at) ? spaces : "\t".repeat(spaces.length / 4))
}
