/**
 * Brings the addresses in `join.json` in line with `rollup.json`. That needs no transaction, and keeps the link valid.
 */
import { Effect, Schema } from "effect"
import { JoinFile, readJoinFile } from "../../chains/JoinFile.ts"
import { readRollupFileToPublish } from "../../rollup/config/readRollupFile.ts"
import type { RollupFile } from "../../rollup/config/RollupFile.ts"
import { replaceJoinFile } from "../../rollup/decisions/ReplacedFiles.ts"
import type { Step } from "../init/questions.ts"
import type { TeamFolder } from "./folder.ts"

/**
 * Returns `join` with the addresses of `rollup.json`. The set of validators stays, because `rollup.json` may have the
 * draft of a hand-over.
 */
export const withAddressesOf = (file: RollupFile, join: JoinFile): JoinFile => {
  const validators = (join.validators ?? []).map(({ publicKey, url }) => {
    return { publicKey, url: file.validators.find((each) => each.publicKey === publicKey)?.url ?? url }
  })
  const ledger = file.ledger ?? { url: validators.map(({ url }) => url).join(",") }
  const { confirmations } = file.l1
  const l1 = { ...join.l1, ...confirmations !== undefined && { confirmations } }
  return new JoinFile({ ...join, validators, ledger, bootstrap: file.bootstrap, l1 })
}

/** Rewrites `join.json` if its addresses differ, and returns the content of `rollup.json`. */
export const publishAddresses = Effect.fnUntraced(function*({ at, config }: TeamFolder): Step<RollupFile> {
  const { file } = yield* readRollupFileToPublish(config, {})
  const before = yield* readJoinFile(at("join.json"))
  const next = withAddressesOf(file, before)
  if (Schema.toEquivalence(JoinFile)(before, next)) return file
  yield* replaceJoinFile(at("join.json"), next)
  yield* Effect.logInfo("join.json now has the addresses of rollup.json")
  return file
})
