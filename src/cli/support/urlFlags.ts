/**
 * Flags with URLs. Each has a variable that stands in for it, so that an API key need not appear in the process list.
 */
import { Effect } from "effect"
import { CliError, Flag } from "effect/cli"
import { UrlsText } from "../../chains/JoinFile.ts"
import { l1Variable, type Variable } from "../../chains/UrlsVariable.ts"
import { readUrlVariable } from "../../platform/config/UrlVariables.ts"
import * as Shared from "./sharedFlags.ts"

/** A URL or a command. */
export const sourceVariable: Variable = readUrlVariable("LIGNUM_SOURCE_URL")

/**
 * Makes a flag fall back to an environment variable. If both are unset, parsing fails with a message that contains
 * `missing`.
 */
export const required = (flag: Flag.Flag<string | undefined>, variable: Variable, missing: string): Flag.Flag<string> =>
  Flag.mapEffect(flag, (given) =>
    given !== undefined ? Effect.succeed(given) : variable.pipe(
      Effect.filterOrFail((text) => text !== undefined, () => new Error(`Missing required flag: ${missing}`)),
      Effect.mapError((cause) => new CliError.UserError({ cause, userMessage: cause.message }))
    ))

/** Makes a flag for a list of URLs, which has commas or repeats the flag. */
export const urlList = (flag: Flag.Flag<string>): Flag.Flag<string | undefined> => {
  return Flag.map(Flag.atLeast(flag, 0), (urls) => urls.length === 0 ? undefined : urls.join(","))
}

/**
 * The `--l1` flag, without a fallback. The command decides whether {@link l1Variable} or one of its files comes next.
 */
export const l1Flag: Flag.Flag<string | undefined> = Shared.l1.pipe(
  Flag.withSchema(UrlsText),
  Flag.withDescription("JSON-RPC URL of L1; repeatable (or set LIGNUM_L1_URL or LIGNUM_L1_URL_FILE)"),
  urlList
)

export const sourceFlag: Flag.Flag<string | undefined> = Shared.source.pipe(
  Flag.withDescription("RPC URL of your L2 node, or command:PROGRAM (or set LIGNUM_SOURCE_URL)"),
  Flag.withDefault(undefined)
)

export const requiredL1Flag: Flag.Flag<string> = required(l1Flag, l1Variable, "--l1, or set LIGNUM_L1_URL")
export const requiredSourceFlag: Flag.Flag<string> = required(
  sourceFlag,
  sourceVariable,
  "--source, or set LIGNUM_SOURCE_URL"
)
