/** What `--help` says. */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { CliOutput, Command, type HelpDoc } from "effect/cli"
import { fileURLToPath } from "node:url"
import { lignum } from "../../src/cli/lignum.ts"

/** The help of a command and of all commands below it, by their paths. */
const helpOf = Effect.fnUntraced(
  function*(path: ReadonlyArray<string>): Effect.fn.Return<ReadonlyArray<readonly [string, HelpDoc.HelpDoc]>, unknown, Command.Environment> {
    let shown: HelpDoc.HelpDoc | undefined
    const capture = CliOutput.layer({
      ...CliOutput.defaultFormatter(),
      formatHelpDoc: (doc) => {
        shown = doc
        return ""
      }
    })
    const tree = yield* Effect.promise(() => lignum(path))
    yield* Effect.provide(Command.runWith(tree, { version: "test" })([...path, "--help"]), capture)
    const below = shown!.subcommands?.flatMap(({ commands }) => commands.map(({ name }) => name)) ?? []
    const all = yield* Effect.forEach(below, (name) => helpOf([...path, name]))
    return [[["lignum", ...path].join(" "), shown!], ...all.flat()]
  }
)

describe("lignum --help", () => {
  it.effect("describes each command and flag in at most 80 characters", () =>
    Effect.gen(function*() {
      const all = yield* helpOf([])
      assert.isAbove(all.length, 30)
      const texts = all.flatMap(([path, { description, flags }]) => [
        [path, description] as const,
        ...flags.map((flag) => [`${path} --${flag.name}`, Option.getOrElse(flag.description, () => "")] as const)
      ])
      // A list of choices has a line for each, after its name, and the names of all at the end.
      const lines = texts.flatMap(([name, text]) =>
        text.replace(/ \(choices: .*\)$/, "").split("\n").map((line) => [name, line.trim().replace(/^[a-z-]+: /, "")] as const)
      )
      assert.deepStrictEqual(lines.filter(([, line]) => line.length === 0 || line.length > 80 || line.endsWith(".")), [])
    }).pipe(Effect.provide(NodeServices.layer)))

  it.effect("does not depend on the folder that lignum is installed in", () =>
    Effect.gen(function*() {
      const root = fileURLToPath(new URL("../..", import.meta.url))
      const all = yield* helpOf([])
      assert.deepStrictEqual(all.filter(([, help]) => JSON.stringify(help).includes(root)).map(([path]) => path), [])
    }).pipe(Effect.provide(NodeServices.layer)))
})
