/** The commands and flags that the manual shows are those of the program. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import manifest from "../../../package.json" with { type: "json" }
import { nodeFields } from "../../../src/prover/node/NodeConfig.ts"
import { helpOf } from "../../cli/help.ts"
import { commandsPage } from "./commandsPage.ts"
import { blocksIn, commandsOf, histories, pages, textOf, withoutBlocks } from "./pages.ts"

/** Commands in the shell blocks and in the text of each page. */
const shown = pages.filter((page) => !histories.includes(page)).flatMap((page) => {
  const blocks = blocksIn(textOf(page)).filter(({ language }) => language === "sh" || language === "")
  const inline = Array.from(withoutBlocks(textOf(page)).matchAll(/`([^`]+)`/g), ([, code]) => code)
  const lines = [...blocks.flatMap(({ text }) => commandsOf(text)), ...inline]
  return lines.flatMap((line) => line.split(/&&|[|;]/)).map((command) => ({ page, command: command.trim() }))
})

/** The flag of each field of a node's configuration, which the help leaves out. */
const fieldFlags = nodeFields.map(({ name }) => name.replaceAll(".", "-").replaceAll(/[A-Z]/g, "-$&").toLowerCase())

/** What the program does not know of `lignum …`, or nothing. */
const unknownIn = (command, help) => {
  const [first, ...words] = command.replace(/^(npx|do) /, "").replaceAll(/"[^"]*"/g, "TEXT").split(/\s+/)
  if (first !== "lignum") return []
  let path = "lignum"
  while (help.get(path).subcommands !== undefined && /^[a-z][a-z-]*$/.test(words[0] ?? "")) {
    path += ` ${words.shift()}`
    if (!help.has(path)) return [path]
  }
  const { flags, globalFlags = [] } = help.get(path)
  const known = [...flags, ...globalFlags].map(({ name }) => name)
  if (known.includes("config")) known.push(...fieldFlags)
  return words.filter((word) => word.startsWith("--") && !known.includes(word.slice(2)))
}

it.effect("every `lignum` command and flag in the manual exists", () =>
  Effect.gen(function*() {
    const help = new Map(yield* helpOf([]))
    assert.deepStrictEqual(unknownIn("npx lignum jobs list --state ready --gone", help), ["--gone"])
    assert.deepStrictEqual(unknownIn("lignum jobs gone", help), ["lignum jobs gone"])
    assert.isAbove(shown.filter(({ command }) => command.startsWith("lignum ")).length, 100)
    const wrong = shown.flatMap(({ command, page }) =>
      unknownIn(command, help).map((word) => `${page}: ${command}: ${word}`)
    )
    assert.deepStrictEqual(wrong, [])
  }).pipe(Effect.provide(NodeServices.layer)))

it("docs/reference/commands.md is current", async () => {
  const help = await Effect.runPromise(Effect.provide(helpOf([]), NodeServices.layer))
  await expect(commandsPage(help)).toMatchFileSnapshot("../../../docs/reference/commands.md")
})

it("every `npm run` in the manual names a script", () => {
  const scripts = shown.flatMap(({ command }) => /\bnpm run (?:-s )?([\w-]+)/.exec(command)?.[1] ?? [])
  assert.include(scripts, "bench")
  assert.deepStrictEqual(scripts.filter((name) => !(name in manifest.scripts)), [])
})
