/**
 * Finds the programs that key folders start. Such a program runs as the node's user, so it can read the L1 key. The
 * rollup's team wrote it, and `join.json` too. So only the operator's own `proving.keys` can allow it.
 */
import { Effect, type FileSystem, Predicate } from "effect"
import { resolve } from "node:path"
import { shellCommand } from "../../domain/ShellCommand.ts"
import { textOf } from "../../platform/config/ConfigurationFields.ts"
import { readJson } from "../../platform/config/ConfigurationFile.ts"

/** The operator decides by this text, so no invisible character may hide or reorder a part of it. */
const visible = (text: string): string => {
  return text.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, (character) => `\\u{${character.codePointAt(0)!.toString(16)}}`)
}

/** Returns a sentence for each folder whose manifest has a command. */
export const describeCommands = Effect.fnUntraced(function*(
  folders: ReadonlyArray<string>
): Effect.fn.Return<ReadonlyArray<string>, never, FileSystem.FileSystem> {
  const sentences: Array<string> = []
  for (const folder of folders) {
    const manifest = yield* Effect.orElseSucceed(readJson(resolve(folder, "manifest.json")), () => undefined)
    if (!Predicate.hasProperty(manifest, "command")) continue
    const command = shellCommand(...[manifest.command].flat().map(textOf))
    sentences.push(visible(`${folder} starts the program ${command}, which can read your keys.`))
  }
  return sentences
})
