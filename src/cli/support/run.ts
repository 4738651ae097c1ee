/**
 * Runs the command line that this process was started with.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Cause, Clock, Effect, Exit, Struct } from "effect"
import { connectToLauncher, Launcher } from "../../platform/process/Launcher.ts"
import { guardStandardStreams } from "../../platform/process/StandardStreams.ts"
import { makeDateSteady } from "../../platform/time/SteadyTime.ts"
import { fromNoun } from "../lignum.ts"
import { exitCode, runCommandLine } from "./commandLine.ts"
import { toStderr } from "./log.ts"
import { OnGoal, runsUntilStopped, stopCodes, type StopSignal } from "./stopping.ts"

const words = process.argv.slice(2)
let mayStop = runsUntilStopped(fromNoun(words), process.stdout.isTTY === true)
/** The first stop signal. In a prompt or a live view, Ctrl-C arrives as a key instead. */
let signal: StopSignal | undefined

/**
 * Returns the process's exit code. If a command was interrupted before its goal, prints that, and returns 130 or 143.
 */
const finalCode = (exit: Exit.Exit<unknown, unknown>): number => {
  if (mayStop || !Exit.isFailure(exit) || !Cause.hasInterruptsOnly(exit.cause)) return exitCode(exit)
  toStderr(`lignum: the command was stopped${signal === undefined ? "" : ` by ${signal}`} before it had finished`)
  return stopCodes[signal ?? "SIGINT"]
}

guardStandardStreams("lignum")
const stopListening = Struct.keys(stopCodes).map((name) => {
  const note = (): void => void (signal ??= name)
  process.on(name, note)
  return () => process.off(name, note)
})
const program = runCommandLine(words).pipe(
  Effect.provideService(Launcher, connectToLauncher()),
  Effect.provideService(Clock.Clock, makeDateSteady()),
  Effect.provideService(OnGoal, () => mayStop = true)
)
NodeRuntime.runMain(program, {
  disableErrorReporting: true,
  teardown: (exit, onExit) => {
    for (const stop of stopListening) stop()
    onExit(finalCode(exit))
  }
})
