/**
 * Finds the programs that proving-key folders start. The rollup's team wrote such a program, and `join.json` too. Not
 * every machine can confine it, and even a confined one can exhaust the machine. So only the operator's own
 * `proving.keys` can allow it.
 *
 * The team may send a folder with another command later. So a node records the commands of its first start.
 */
import { Effect, type FileSystem, Predicate, Schema } from "effect"
import { createHash } from "node:crypto"
import { existsSync } from "node:fs"
import { join } from "node:path"
import { isDeepStrictEqual } from "node:util"
import { shellCommand } from "../../domain/ShellCommand.ts"
import { textOf } from "../../platform/config/ConfigurationFields.ts"
import {
  ConfigurationUnusable,
  readConfigurationFile,
  readJson,
  writeJson
} from "../../platform/config/ConfigurationFile.ts"
import { Verbatim } from "../../platform/config/TypedValues.ts"
import { findKeyFile } from "../../proofs/keys/KeyFilePath.ts"
import { commandsFile } from "./NodeFiles.ts"

/** Escapes invisible characters, so that none can hide or reorder a part of the text that the operator approves. */
const visible = (text: string): string => {
  return text.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, (character) => `\\u{${character.codePointAt(0)!.toString(16)}}`)
}

/** A program and its arguments. */
type Command = ReadonlyArray<string>

interface KeyCommand {
  readonly folder: string
  readonly command: Command
}

/** Returns the folders that have a command, and whether all manifests could be read. */
const readCommands = Effect.fnUntraced(function*(folders: ReadonlyArray<string>) {
  const found: Array<KeyCommand> = []
  let isWhole = true
  for (const folder of folders) {
    const manifest = yield* Effect.orElseSucceed(
      Effect.flatMap(findKeyFile(folder, "manifest.json"), readJson),
      () => undefined
    )
    if (manifest === undefined) isWhole = false
    if (Predicate.hasProperty(manifest, "command"))
      found.push({ folder, command: [manifest.command].flat().map(textOf) })
  }
  return { found, isWhole }
})

/** Returns a warning that names the program which a folder starts, with invisible characters escaped. */
const describe = ({ command, folder }: KeyCommand): string =>
  visible(
    `${folder} starts the program ${shellCommand(...command)}, which can read your keys unless Linux confines it.`
  )

/** Whether any of these proving-key folders has a manifest with a `command`, and so starts a program. */
export const hasCommand = (folders: ReadonlyArray<string>): Effect.Effect<boolean, never, FileSystem.FileSystem> =>
  Effect.map(readCommands(folders), ({ found }) => found.length > 0)

/** Returns a sentence for each folder whose manifest has a command. */
export const describeCommands = (
  folders: ReadonlyArray<string>
): Effect.Effect<ReadonlyArray<string>, never, FileSystem.FileSystem> =>
  Effect.map(readCommands(folders), ({ found }) => found.map(describe))

const Accepted = Schema.Struct({ commands: Schema.Array(Schema.Array(Verbatim)) })

/**
 * Returns the code that accepts these commands. It is their hash, so one that stays in a unit file accepts no later
 * ones.
 */
const codeOf = (commands: ReadonlyArray<Command>): string =>
  createHash("sha256").update(JSON.stringify(commands)).digest("hex").slice(0, 32)

/**
 * Refuses a command that the node with this data folder has not run before, unless `code` accepts it. The first start
 * accepts all commands. Returns the commands that the node may run from now on, if its record needs an update.
 */
export const expectAcceptedCommands = Effect.fnUntraced(function*(
  data: string,
  folders: ReadonlyArray<string>,
  code: string | undefined
): Effect.fn.Return<ReadonlyArray<Command> | undefined, ConfigurationUnusable, FileSystem.FileSystem> {
  const file = join(data, commandsFile)
  const { found, isWhole } = yield* readCommands(folders)
  // A start without its keys fails, and does not count as the first one.
  if (!existsSync(file)) return isWhole ? found.map(({ command }) => command) : undefined
  const { commands } = yield* readConfigurationFile(Accepted, file)
  const unknown = found.filter(({ command }) => !commands.some((each) => isDeepStrictEqual(each, command)))
  if (unknown.length === 0) return undefined
  const added = unknown.map(({ command }) => command)
  if (code === codeOf(added)) return [...commands, ...added]
  const reason = `${unknown.map(describe).join(" ")} This node has not run that command before. If you trust it, ` +
    `start the node once with --accept-command ${codeOf(added)}, or with that code in \`proving.acceptCommand\``
  return yield* new ConfigurationUnusable({ path: "proving.keys", reason })
})

/** Like {@link expectAcceptedCommands}, for a node that starts. It records the commands. */
export const admitCommands = Effect.fnUntraced(function*(
  data: string,
  folders: ReadonlyArray<string>,
  code: string | undefined
): Effect.fn.Return<void, Error, FileSystem.FileSystem> {
  const commands = yield* expectAcceptedCommands(data, folders, code)
  if (commands !== undefined) yield* writeJson(join(data, commandsFile), { commands }, 0o600)
})

/**
 * Returns a sentence for each command in folders that a link has brought, and the code that accepts those commands. The
 * code covers the link's digest, so it accepts no other files.
 */
export const describeFetchedCommands = (
  folders: ReadonlyArray<string>,
  digest: string
): Effect.Effect<{ readonly lines: ReadonlyArray<string>; readonly code: string }, never, FileSystem.FileSystem> =>
  Effect.map(readCommands(folders), ({ found }) => ({
    lines: found.map(describe),
    code: codeOf([[digest], ...found.map(({ command }) => command)])
  }))

/** Adds the commands of folders that the operator has just allowed to the record of a node that has started before. */
export const acceptCommands = Effect.fnUntraced(function*(
  data: string,
  folders: ReadonlyArray<string>
): Effect.fn.Return<void, Error, FileSystem.FileSystem> {
  const file = join(data, commandsFile)
  if (!existsSync(file)) return
  const { commands } = yield* readConfigurationFile(Accepted, file)
  const { found } = yield* readCommands(folders)
  yield* writeJson(file, { commands: [...commands, ...found.map(({ command }) => command)] }, 0o600)
})
