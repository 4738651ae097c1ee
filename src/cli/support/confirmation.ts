/**
 * The question before a step that cannot be undone, and that may be a mistake. Silence is never consent.
 */
import { Effect, Schema } from "effect"
import { Flag, type Prompt, TerminalCapabilities } from "effect/cli"
import { createInterface } from "node:readline"

/** Whether Effect's prompts work, which need a terminal on standard input and output. */
export const canAsk: Effect.Effect<boolean, never, Prompt.Environment> = Effect.gen(function*() {
  return (yield* TerminalCapabilities.TerminalCapabilities).canPrompt
})

/** Whether both standard input and standard error are terminals, so that a prompt can be answered. */
const hasTerminal = (): boolean => process.stdin.isTTY === true && process.stderr.isTTY === true

/** Prompts on standard error, because standard output may be a file. Returns whether the answer is yes. */
const readYes = (question: string): Effect.Effect<boolean> =>
  Effect.callback((resume) => {
    const terminal = createInterface({ input: process.stdin, output: process.stderr })
    let typed = ""
    // Only a closed terminal is free for the next question.
    terminal.once("close", () => resume(Effect.succeed(typed.trim().toLowerCase() === "yes")))
    terminal.question(`${question} Type yes: `, (answer) => {
      typed = answer
      terminal.close()
    })
    return Effect.sync(() => terminal.close())
  })

/**
 * The delay before a prompt. Effect's prompts keep the terminal for 10 ms after an answer, and then pause its input.
 */
const afterPrompts = "50 millis"

/** Prompts for a typed yes. Returns false without a terminal. */
export const promptYes = (question: string): Effect.Effect<boolean> =>
  Effect.suspend(() => hasTerminal() ? Effect.delay(readYes(question), afterPrompts) : Effect.succeed(false))

export class NoConsent extends Schema.TaggedError<NoConsent>()("NoConsent", { reason: Schema.String }) {
  override get message(): string {
    return this.reason
  }
}

/** Makes a `--yes` flag. It answers a command's routine question. It overrides no refusal, and accepts no danger. */
export const yesFlag = (description: string): Flag.Flag<boolean> =>
  Flag.Boolean("yes").pipe(Flag.withDescription(description), Flag.withDefault(false))

export interface Question {
  /** The question, which follows the warning that the caller has printed. */
  readonly text: string
  /** What holds without consent, like "nothing was sent". */
  readonly otherwise: string
  /** The flag that gives consent in a script. Default: `--yes`. */
  readonly flag?: string
}

export interface Answering {
  /** Whether the flag has consented. */
  readonly yes: boolean
  /** With `--json`, a program reads the output, so no one is asked. */
  readonly json?: boolean
}

/** Fails unless the flag consents, or a person types yes. */
export const requireConfirmation = Effect.fnUntraced(function*(
  { flag = "--yes", otherwise, text }: Question,
  { json = false, yes }: Answering
): Effect.fn.Return<void, NoConsent> {
  if (yes) return
  if (json || !hasTerminal()) {
    const reason = `${otherwise}, because a script cannot answer "${text}" If you are sure, add ${flag}`
    return yield* new NoConsent({ reason })
  }
  if (!(yield* promptYes(text))) return yield* new NoConsent({ reason: `${otherwise}, because the answer was not yes` })
})
