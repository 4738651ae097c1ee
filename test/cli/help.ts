import { Console, Effect } from "effect"
import { CliOutput, Command, type HelpDoc } from "effect/cli"
import { lignum } from "../../src/cli/lignum.ts"

/** The help of a command and of all commands below it, by their paths. */
export const helpOf = Effect.fnUntraced(
  function*(
    path: ReadonlyArray<string>
  ): Effect.fn.Return<ReadonlyArray<readonly [string, HelpDoc.HelpDoc]>, unknown, Command.Environment> {
    let shown: HelpDoc.HelpDoc | undefined
    const capture = CliOutput.layer({
      ...CliOutput.defaultFormatter(),
      formatHelpDoc: (doc) => {
        shown = doc
        return ""
      }
    })
    const tree = yield* Effect.promise(() => lignum(path))
    yield* Command.runWith(tree, { version: "test" })([...path, "--help"]).pipe(
      Effect.provide(capture),
      Effect.provideService(Console.Console, { ...console, log: () => {} })
    )
    const below = shown!.subcommands?.flatMap(({ commands }) => commands.map(({ name }) => name)) ?? []
    const all = yield* Effect.forEach(below, (name) => helpOf([...path, name]))
    return [[["lignum", ...path].join(" "), shown!], ...all.flat()]
  }
)
