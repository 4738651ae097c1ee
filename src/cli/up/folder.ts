/**
 * Opens a team's folder for `lignum up`: its keys, its consents, and the configuration of its prover.
 */
import { legacyHookDecode } from "@exodus/bytes/encoding-lite.js"
import { Effect, FileSystem, Schema, Struct } from "effect"
import { applyEdits, modify, parse } from "jsonc-parser"
import { existsSync } from "node:fs"
import { basename, dirname, relative, resolve } from "node:path"
import { isDeepStrictEqual } from "node:util"
import { openSigner } from "../../chains/l1/account/Signer.ts"
import { urlsOf } from "../../chains/l1/Providers.ts"
import { valueAt } from "../../platform/config/ConfigurationFields.ts"
import { ConfigurationUnusable, decodeDocument, readDocument } from "../../platform/config/ConfigurationFile.ts"
import { readNewPassword } from "../../platform/config/Password.ts"
import { writeDurably } from "../../platform/files/DurableFile.ts"
import { readOwnFile } from "../../prover/node/NodeConfig.ts"
import { readTeamDefaults, teamFields } from "../../prover/node/TeamDefaults.ts"
import { readRollupDocument } from "../../rollup/config/readRollupFile.ts"
import { StatedRollup } from "../../rollup/config/RollupFile.ts"
import { rawFieldsOf } from "../../rollup/config/Stated.ts"
import { newKey } from "../init/accountKey.ts"
import { provideMock } from "../init/keyConsent.ts"
import { writeFiles } from "../init/newFiles.ts"
import type { ScopedStep, Step } from "../init/questions.ts"
import { type BondRecord, openBondFile } from "../launch/BondFile.ts"
import type { Passwords } from "../launch/passwords.ts"
import { openStoredFile, type StoredFile } from "../launch/StoredFile.ts"
import { usualFile as proverFile } from "../support/configuration.ts"
import { upFile, UpRecord } from "./UpFile.ts"

export interface TeamFolder {
  /** The path of `rollup.json`. */
  readonly config: string
  /** Returns the path of a file beside it. */
  readonly at: (name: string) => string
  readonly record: StoredFile<UpRecord>
  readonly bondFile: StoredFile<BondRecord>
  readonly passwords: Passwords
}

const WithL1 = Schema.Struct(Struct.pick(StatedRollup.fields, ["l1"]))

/** Reads the section `l1`, which is complete before the rollup is deployed. */
export const readL1Section = Effect.fnUntraced(function*(config: string): Step<StatedRollup["l1"]> {
  return (yield* decodeDocument(WithL1, yield* readRollupDocument(config), "ignore")).l1
})

/** Writes `prover.json` unless it exists. Its key gets the password of the rollup's key. */
const ensureProverConfig = Effect.fnUntraced(function*(
  { at, config, passwords }: TeamFolder,
  passwordFile: string | undefined
): Step<void> {
  if (existsSync(at(proverFile))) return
  const [typed] = passwords.values()
  const password = passwordFile === undefined ? typed : yield* readNewPassword(passwordFile)
  const key = existsSync(at("prover.key")) ? undefined : yield* newKey(at("prover.key"), password)
  const json = { rollupFile: basename(config), join: "join.json", data: "prover", l1: { keyFile: "prover.key" } }
  yield* writeFiles(at(proverFile), "prover", json, key)
})

/** Returns the team's fields that `prover.json` states, split by whether `rollup.json` gives the same value. */
const compareWithTeam = Effect.fnUntraced(function*({ at, config }: TeamFolder) {
  const { json } = yield* readOwnFile(at(proverFile))
  const defaults = yield* readTeamDefaults(config)
  const listOf = (fields: unknown, name: string): unknown => urlsOf([valueAt(fields, name)].flat().join())
  const stated = teamFields.filter((name) => valueAt(json, name) !== undefined)
  const same = stated.filter((name) => isDeepStrictEqual(listOf(json, name), listOf(defaults, name)))
  const differing = stated.filter((name) => !same.includes(name) && valueAt(defaults, name) !== undefined)
  return { differing, same }
})

/** Removes the values that version 0.11.0 has copied into `prover.json`. The team's comments stay. */
const removeCopiedValues = Effect.fnUntraced(function*(folder: TeamFolder): Step<void> {
  const fs = yield* FileSystem.FileSystem
  const path = yield* fs.realPath(folder.at(proverFile))
  const { json } = yield* readDocument(path)
  const { same } = yield* compareWithTeam(folder)
  const copied = [...same, ...valueAt(json, "api.port") === 0 ? ["api.port"] : []]
  let text = legacyHookDecode(yield* fs.readFile(path))
  const edit = (name: string, value?: string): void => {
    const options = { formattingOptions: { insertSpaces: true, tabSize: 2 } }
    text = applyEdits(text, modify(text, name.split("."), value, options))
  }
  edit("rollupFile", basename(folder.config))
  for (const name of copied) if (valueAt(json, name) !== undefined) edit(name)
  for (const section of new Set(copied.map((name) => name.split(".")[0]!))) {
    if (isDeepStrictEqual(valueAt(parse(text), section), {})) edit(section)
  }
  yield* writeDurably(path, text, (yield* fs.stat(path)).mode)
  if (same.length > 0) yield* Effect.logInfo(`the prover now takes ${same.join(", ")} from ${basename(folder.config)}`)
})

/** Logs a warning for each field in which `prover.json` overrides `rollup.json` with a different value. */
const warnOfOwnValues = Effect.fnUntraced(function*(folder: TeamFolder): Step<void> {
  for (const name of (yield* compareWithTeam(folder)).differing) {
    yield* Effect.logWarning(
      `${proverFile} has its own \`${name}\`, which differs from what ${basename(folder.config)} gives. ` +
        "The prover uses its own. Remove the field if the prover should follow that file"
    )
  }
})

/**
 * Opens the folder, and creates the prover's files if they are missing. Prompts for the password of the rollup's key,
 * if it has one.
 */
export const openTeamFolder = Effect.fnUntraced(function*(path: string, passwords: Passwords): ScopedStep<TeamFolder> {
  if (rawFieldsOf(yield* readDocument(path)).source === undefined) {
    const reason = "`lignum up` runs a rollup with a `source`. For a sequencer, see docs/rollup/sequencer.md"
    return yield* new ConfigurationUnusable({ path, reason })
  }
  const at = (name: string): string => resolve(dirname(path), name)
  const record = yield* openStoredFile(UpRecord, at(upFile))
  const folder = { config: resolve(path), at, record, bondFile: yield* openBondFile(at(".")), passwords }
  const l1 = yield* readL1Section(path)
  const passwordFile = l1.passwordFile && at(l1.passwordFile)
  yield* openSigner({ keyFile: l1.keyFile && at(l1.keyFile), passwordFile, signer: l1.signer })
  const keys = valueAt(yield* readTeamDefaults(path), "proving.keys") as ReadonlyArray<string>
  yield* provideMock(keys.map((each) => relative(".", each)))
  yield* ensureProverConfig(folder, passwordFile)
  if (record.value !== undefined && record.value.format === undefined) {
    yield* removeCopiedValues(folder)
    yield* record.set({ ...record.value, format: 2 })
  }
  return yield* Effect.as(warnOfOwnValues(folder), folder)
}, Effect.scoped)
