/**
 * The thread that executes Noir programs: inputs in, witness out. It blocks its event loop for a tenth of a second per
 * block.
 */
import { parentPort } from "node:worker_threads"
import type { FromWorker } from "../WorkerPool.ts"
import type { NoirInput } from "./NoirInputs.ts"
import { loadProgram } from "./NoirProgram.ts"

/** A compiled program by its path, and its inputs. */
export interface Execution {
  readonly program: string
  readonly input: NoirInput
}

const programs = new Map<string, ReturnType<typeof loadProgram>>()

/** Returns the function that executes the compiled program at `path`. Each program is loaded once and cached. */
const load = (path: string) => {
  return programs.getOrInsertComputed(path, () => loadProgram(path))
}

const post = (message: FromWorker<Uint8Array>) => parentPort!.postMessage(message)

/** Returns the bytes of heap and external buffers that this thread holds. */
const memory = () => {
  const { external, heapTotal } = process.memoryUsage()
  return external + heapTotal
}

parentPort!.on("message", ({ input, program }: Execution) => {
  load(program)(input).then(
    (witness) => post({ _tag: "Done", reply: witness, memory: memory() }),
    (error: unknown) =>
      post({ _tag: "Refused", reason: error instanceof Error ? error.message : String(error), memory: memory() })
  )
})
post({ _tag: "Ready" })
