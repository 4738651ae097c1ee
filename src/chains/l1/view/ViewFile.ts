/**
 * A file with what a program has read of the rollup on L1, so that the next run reads only newer blocks.
 */
import { Effect, FileSystem, Option, Schema } from "effect"
import { writeJson } from "../../../platform/config/ConfigurationFile.ts"
import type { RollupMemory } from "../RollupView.ts"

const Content = Schema.Struct({ name: Schema.String, view: Schema.String })

/** Keeps the newest view in a file. Deleting the file does no harm: the next run starts like the first. */
export const viewFile = Effect.fnUntraced(
  function*(path: string): Effect.fn.Return<RollupMemory, never, FileSystem.FileSystem> {
    const fs = yield* FileSystem.FileSystem
    return {
      recall: (name) =>
        fs.readFileString(path).pipe(
          Effect.flatMap(Schema.decodeEffect(Schema.fromJsonString(Content))),
          Effect.option,
          Effect.map((content) =>
            content.pipe(Option.filter((known) => known.name === name), Option.map(({ view }) => view))
          )
        ),
      remember: (name, view) =>
        writeJson(path, { name, view }).pipe(
          Effect.provideService(FileSystem.FileSystem, fs),
          Effect.catch(({ message }) =>
            Effect.logWarning(`cannot write ${path}, so the next start takes longer: ${message}`)
          )
        )
    }
  }
)
