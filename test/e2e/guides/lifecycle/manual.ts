/** Reads the commands of a runbook from the manual. */
import assert from "node:assert/strict"
import { blocksIn, commandsOf, textOf } from "../../documents/pages.ts"

export const runbookPages = ["docs/rollup/decisions.md", "docs/rollup/recovery.md"]
const otherPages = ["docs/rollup/terms.md", "docs/prover/maintenance.md", "docs/prover/troubleshooting.md"]

/** Each heading of some pages with its commands. An option that stands alone counts as one. */
export const sectionsOf = (pages) =>
  new Map(
    pages.flatMap((page) => textOf(page).split(/^#{2,} /m).slice(1)).map((section) => {
      const blocks = blocksIn(section).filter(({ language, text }) => language === "sh" || text.startsWith("--"))
      const commands = blocks.flatMap(({ text }) => commandsOf(text)).filter((line) => !line.startsWith("export "))
      return [section.split("\n", 1)[0], commands]
    })
  )

export class Manual {
  #sections = sectionsOf([...otherPages, ...runbookPages])
  #used = new Set()

  /**
   * Returns a function that finds a section's command by some of its words, and replaces the example's values.
   *
   * @example `manual.section("Revert useless checkpoints")("propose revert", { 24: 112 })`
   */
  section = (heading) => (words, values = {}) => {
    const line = this.#sections.get(heading)?.find((command) => command.includes(words))
    assert(line, `"${heading}" has no command with "${words}"`)
    this.#used.add(`${heading}: ${line}`)
    const examples = Object.keys(values).map((text) => `\\b${RegExp.escape(text)}\\b`)
    return examples.length === 0 ? line : line.replace(new RegExp(examples.join("|"), "g"), (text) => values[text])
  }

  unused(headings) {
    const all = headings.flatMap((heading) => this.#sections.get(heading).map((line) => `${heading}: ${line}`))
    return all.filter((line) => !this.#used.has(line))
  }
}
