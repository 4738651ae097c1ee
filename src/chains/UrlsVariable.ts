/**
 * Reads a list of servers from a variable or its file, in the forms that a node takes for `l1.url`.
 */
import { Effect, type FileSystem, Option } from "effect"
import { type ConfigurationUnusable, decodeConfiguration } from "../platform/config/ConfigurationFile.ts"
import { readUrlVariable } from "../platform/config/UrlVariables.ts"
import { HttpUrls } from "./JoinFile.ts"
import { urlsOf } from "./l1/Providers.ts"

/** Reads the URLs in an environment variable. Undefined if it is not set. */
export type Variable = Effect.Effect<string | undefined, ConfigurationUnusable, FileSystem.FileSystem>

/** Reads a variable that holds one URL, several with commas between them, or a JSON list. */
const urlsIn = (name: string): Variable =>
  Effect.flatMap(readUrlVariable(name), (text) => {
    if (text === undefined) return Effect.undefined
    const urls = urlsOf(text.replace(/,$/, ""))
    const stated = Option.getOrElse(Option.liftThrowable(JSON.parse)(text), () => urls.length > 1 ? urls : urls[0])
    return decodeConfiguration(HttpUrls, name)(stated)
  })

export const l1Variable: Variable = urlsIn("LIGNUM_L1_URL")
export const ledgerVariable: Variable = urlsIn("LIGNUM_LEDGER_URL")
export const quoteVariable: Variable = urlsIn("LIGNUM_RPC_URL")
export const nodeVariable: Variable = urlsIn("LIGNUM_NODE_URL")
