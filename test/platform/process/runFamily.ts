/** Runs a shell script like a node runs a program, and passes on what it says. */
import { Console, Effect } from "effect"
import { runProgram } from "../../../src/platform/process/RunProgram.ts"

await Effect.runPromise(runProgram(["sh", "-c", process.argv[2]!], { onLine: Console.log }))
