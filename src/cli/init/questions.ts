/**
 * What `lignum init` asks in a terminal. Without one, a question takes its default, or fails with the flag to use.
 */
import { Console, Effect, Redacted, Schema, type Scope } from "effect"
import { Prompt } from "effect/cli"
import { shellCommand } from "../../domain/ShellCommand.ts"
import { UrlsText } from "../../chains/JoinFile.ts"
import { decodeConfiguration } from "../../platform/config/ConfigurationFile.ts"
import { canAsk, promptYes } from "../support/confirmation.ts"

export class InitStopped extends Schema.TaggedError<InitStopped>()("InitStopped", { reason: Schema.String }) {
  override get message(): string {
    return `${this.reason}. Nothing was written.`
  }
}

/** A step before the first file is written. Each failure has a message for the user. */
export type Step<A> = Effect.fn.Return<A, Error, Prompt.Environment>

/** A step that undoes its work if the command fails. */
export type ScopedStep<A> = Effect.fn.Return<A, Error, Prompt.Environment | Scope.Scope>

/**
 * Runs a prompt, or returns undefined without a terminal. Ctrl-C stops `init`, because an empty answer would write an
 * unencrypted key.
 */
export const ask = Effect.fnUntraced(function*<A>(prompt: Prompt.Prompt<A>, explanation?: string): Step<A | undefined> {
  if (!(yield* canAsk)) return undefined
  if (explanation !== undefined) yield* Console.log(explanation)
  return yield* Effect.mapError(Prompt.run(prompt), () => new InitStopped({ reason: "a question got no answer" }))
})

/** Asks a yes-or-no question. Returns false without a terminal. */
export const agrees = Effect.fnUntraced(function*(explanation: string, question: string): Step<boolean> {
  if (!(yield* canAsk)) return false
  yield* Console.log(explanation)
  return yield* promptYes(question)
})

/** Strips quotes from an answer. A question shows its example in quotes, and people type those, too. */
export const unquoted = (answer: string): string => answer.trim().replace(/^["'`“‘](.*)["'`”’]$/, "$1").trim()

/**
 * Returns a prompt validator that accepts a text if `isRight` holds, and otherwise fails with the message `expected`.
 */
const accepting = (isRight: (text: string) => boolean, expected: string) => (text: string) => {
  return isRight(text) ? Effect.succeed(text) : Effect.fail(expected)
}

/**
 * Prompts for URLs, separated by commas.
 *
 * @param reason why `init` stops if there is no terminal
 */
const askForUrls = Effect.fnUntraced(function*(message: string, reason: string): Step<string> {
  const validate = (text: string): Effect.Effect<string, string> => {
    return Effect.mapError(decodeConfiguration(UrlsText, "the answer")(unquoted(text)), ({ reason }) => reason)
  }
  return (yield* ask(Prompt.String({ message, validate }))) ?? (yield* new InitStopped({ reason }))
})

/** Prompts for the JSON-RPC URLs of L1. Without a terminal, fails with the advice to pass `--l1`. */
export const askForProvider = (chainId: number) =>
  askForUrls(
    `JSON-RPC address of your L1 provider (chain ${chainId})`,
    `the node needs a provider of chain ${chainId} that you trust: name its JSON-RPC address with --l1`
  )

export const askForAnyProvider = askForUrls(
  "JSON-RPC address of your provider of the rollup's L1",
  "a rollup's link needs an L1 provider that you trust: name its JSON-RPC address with --l1"
)

export const askForLedger = askForUrls(
  "HTTP address of the ledger, the server with the rollup's blocks",
  "join.json names no server with the rollup's blocks: name its address with --ledger"
)

/** Fails unless the operator trusts the commands of these proving-key folders. */
export const askForTrust = Effect.fnUntraced(function*(
  folders: ReadonlyArray<string>,
  commands: ReadonlyArray<string>
): Step<void> {
  if (yield* agrees(commands.join("\n"), "Do you trust it, and may the node run it?")) return
  const flags = shellCommand(...folders.flatMap((folder) => ["--keys", folder]))
  return yield* new InitStopped({ reason: `${commands.join("\n")} If you trust it, add ${flags}` })
})

/** Prompts twice for a new password. Returns undefined for an empty answer, or without a terminal. */
export const askNewPassword = Effect.fnUntraced(function*(file: string): Step<Redacted.Redacted<string> | undefined> {
  const first = yield* ask(Prompt.Hidden({
    message: `New password for ${file} (empty: do not encrypt the key)`,
    validate: accepting((text) => text.trim() === text, "no spaces at the beginning and the end")
  }))
  if (first === undefined || Redacted.value(first) === "") return undefined
  const validate = accepting((text) => text === Redacted.value(first), "this is another password")
  return yield* ask(Prompt.Hidden({ message: "The same password again", validate }))
})
