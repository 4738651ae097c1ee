/**
 * Runs a command line and maps its result to an exit code.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Cause, Console, Effect, Exit, Layer } from "effect"
import { CliError, CliOutput, Command, type HelpDoc } from "effect/cli"
import packageJson from "../../../package.json" with { type: "json" }
import { AskPassword } from "../../platform/config/AskPassword.ts"
import { nearest } from "../../platform/config/Nearest.ts"
import { inPlainWords } from "../../platform/config/PlainWords.ts"
import { expandPath } from "../../platform/config/TypedPath.ts"
import { withCommit } from "../../platform/process/Commit.ts"
import { exitCode as exitCodeOf, reportFailure } from "../../platform/process/RunMain.ts"
import { helpLines } from "./helpLines.ts"
import { columnsOf } from "./layout.ts"
import { lignum } from "../lignum.ts"
import { withPlainLog } from "./log.ts"
import { askPassword } from "./passwords.ts"
import { plainText } from "../../platform/errors/PlainText.ts"
import { withPlainConsole } from "../../platform/process/PlainOutput.ts"
import { withoutTypedSecrets } from "./typedSecrets.ts"
import { OnSecretRead } from "../../platform/config/OnSecretRead.ts"
import { NamedWaits } from "../../platform/telemetry/NamedWaits.ts"

/**
 * Returns the exit code of the process. Help and a wrong command line end with the same kind of error, but exit with 0
 * and 2.
 */
export const exitCode = (exit: Exit.Exit<unknown, unknown>): number => {
  const error = Exit.isFailure(exit) ? Cause.squash(exit.cause) : undefined
  return error instanceof CliError.ShowHelp ? (error.errors.length === 0 ? 0 : 2) : exitCodeOf(exit)
}

/** Suggests the flag that was probably meant: each with a longer name, or a hidden flag of a node's configuration. */
const suggestFlag = Effect.fnUntraced(function*(error: CliError.NonShowHelpErrors, { flags }: HelpDoc.HelpDoc) {
  if (error._tag !== "UnrecognizedOption" || error.suggestions.length > 0) return ""
  const typed = error.option.replace(/^-+/, "")
  const listed = flags.map(({ name }) => name)
  const longer = listed.filter((name) => name.endsWith(`-${typed}`)).map((name) => `--${name}`)
  if (longer.length > 0) return ` Did you mean this? ${longer.join(" or ")}`
  if (!listed.includes("l1-key-file") || !listed.includes("data")) return ""
  const { nodeFields } = yield* Effect.promise(() => import("../../prover/node/NodeConfig.ts"))
  const meant = nearest(typed, nodeFields.map(({ flag }) => flag))
  return meant === undefined ? "" : ` Did you mean this? --${meant}`
})

type Mask = ReturnType<typeof withoutTypedSecrets>

/** An error's message on one line, without the schema library's words. */
const messageOf = (error: CliError.NonShowHelpErrors, mask: Mask): string =>
  mask(error.message).replace(/\s*\n\s*/g, " ").trim().replace(
    /Expected:? (?:Schema validation failed: )?(?:Expected )?(.*)$/,
    (_, expected: string) => `Expected ${inPlainWords(expected)}`
  )

/** Answers an invalid invocation with one sentence instead of the full help. */
const presenter = (mask: Mask) => CliOutput.layerPresenter({
  present: Effect.fnUntraced(function*(event) {
    if (event._tag === "Help") return yield* Console.log(helpLines(event.helpDoc, columnsOf(process.stdout)).join("\n"))
    if (event._tag !== "InvalidInvocation") return yield* CliOutput.defaultPresenter.present(event)
    const faults = yield* Effect.forEach(
      event.errors,
      (error) => Effect.map(suggestFlag(error, event.helpDoc), (meant) => plainText(messageOf(error, mask)) + meant)
    )
    yield* Console.error(
      `lignum: ${faults.join("; ")}\nSee \`lignum ${[...event.commandPath.slice(1), "--help"].join(" ")}\`.`
    )
  })
})

/**
 * Returns a handler that prints a command's failure with secrets masked. It prints nothing for help and usage errors.
 */
const report = (mask: Mask) => (cause: Cause.Cause<unknown>) =>
  Cause.squash(cause) instanceof CliError.ShowHelp ? Effect.void : reportFailure("lignum", mask)(cause)

/** Expands `~` where the shell did not: in quotes, after `=`, or in a service's unit. */
const withHome = (word: string): string =>
  word.replace(
    /^(--[\w-]+=)?(~\/.*)$/,
    (_, flag: string | undefined, path: string) => (flag ?? "") + expandPath(path, ".")
  )

/** Turns `help [COMMAND]` and `version` into their flags. */
const withFlagsForWords = (words: ReadonlyArray<string>): ReadonlyArray<string> =>
  words[0] === "help" || words[0] === "version" ? [...words.slice(1), `--${words[0]}`] : words

/** Returns the version string. A checkout runs git for its commit, so that happens only if the version may be shown. */
const versionFor = (words: ReadonlyArray<string>): string =>
  words.some((word) => ["version", "--version", "-v"].includes(word))
    ? withCommit(packageJson.version)
    : packageJson.version

/** Runs a command line and prints failures to standard error. `exitCode` gives the exit code for the result. */
export const runCommandLine = (words: ReadonlyArray<string>) => {
  const typed = [...words]
  return Effect.promise(() => lignum(words)).pipe(
    Effect.flatMap((command) =>
      Command.runWith(command, { version: versionFor(words) })(withFlagsForWords(words).map(withHome))
    ),
    withPlainLog,
    Effect.tapCause(report(withoutTypedSecrets(typed))),
    withPlainConsole,
    Effect.provideService(AskPassword, askPassword),
    Effect.provideService(NamedWaits, new Set()),
    Effect.provideService(OnSecretRead, (text) => void typed.push(text)),
    Effect.provide(Layer.provideMerge(presenter(withoutTypedSecrets(typed)), NodeServices.layer))
  )
}
