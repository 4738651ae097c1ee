/**
 * Runs the command line that this process was started with.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Clock, Effect } from "effect"
import { guardStandardStreams } from "../../platform/process/StandardStreams.ts"
import { makeDateSteady } from "../../platform/time/SteadyTime.ts"
import { exitCode, runCommandLine } from "./commandLine.ts"

guardStandardStreams("lignum")
NodeRuntime.runMain(Effect.provideService(runCommandLine(process.argv.slice(2)), Clock.Clock, makeDateSteady()), {
  disableErrorReporting: true,
  teardown: (exit, onExit) => onExit(exitCode(exit))
})
