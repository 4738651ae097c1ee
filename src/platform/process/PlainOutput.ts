/**
 * Guards all that a program prints through Effect's console and its default logger (`errors/PlainText.ts`).
 */
import { Console, Effect, Logger } from "effect"
import { format } from "node:util"
import { escapeControls, withPlainTexts } from "../errors/PlainText.ts"
import { isBackedUp } from "./StandardStreams.ts"

/** Runs a program with a console whose `log` and `error` escape control characters. */
export const withPlainConsole = <A, E, R>(program: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  Console.consoleWith((console) =>
    Effect.provideService(program, Console.Console, {
      ...console,
      log: (...parts) => console.log(escapeControls(format(...parts))),
      error: (...parts) => console.error(escapeControls(format(...parts)))
    })
  )

/** Logs like Effect's default logger, with sanitized texts. Drops entries while stdout or stderr is backed up. */
const plainLogger: Logger.Logger<unknown, void> = Logger.make((entry) => {
  if (isBackedUp(process.stdout) || isBackedUp(process.stderr)) return
  Logger.defaultLogger.log({ ...entry, message: withPlainTexts(entry.message) })
})

/**
 * Runs a program with a console and a logger that clean their texts of control characters. It is for programs that
 * embed lignum. The commands have a log of their own.
 */
export const withPlainOutput = <A, E, R>(program: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  withPlainConsole(Effect.provide(program, Logger.layer([plainLogger, Logger.tracerLogger])))
