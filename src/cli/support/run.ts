/**
 * Runs the command line that this process was started with.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import { Clock, Effect } from "effect"
import { guardStandardStreams } from "../../platform/process/StandardStreams.ts"
import { NodeWarning } from "../../platform/process/WarnOfNode.ts"
import { makeDateSteady } from "../../platform/time/SteadyTime.ts"
import { exitCode, runCommandLine } from "./commandLine.ts"

guardStandardStreams("lignum")
const command = Effect.provideService(runCommandLine(process.argv.slice(2)), NodeWarning, undefined)
NodeRuntime.runMain(Effect.provideService(command, Clock.Clock, makeDateSteady()), {
  disableErrorReporting: true,
  teardown: (exit, onExit) => onExit(exitCode(exit))
})
