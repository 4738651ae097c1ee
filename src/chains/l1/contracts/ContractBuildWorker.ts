/**
 * Runs solc on its own thread, because it is a WASM program that runs for seconds without yielding. Each message is
 * standard JSON input, and each answer standard JSON output.
 */
import { parentPort } from "node:worker_threads"
import { solc } from "./Solc.ts"

parentPort!.on("message", (input: string) => parentPort!.postMessage(solc.compile(input)))
