/**
 * A pool for Vitest whose one thread outlives a run.
 *
 * Stryker starts a run for each mutant, and a new thread needs seconds to load Effect and viem. This thread keeps the
 * libraries loaded. It evaluates lignum's own modules anew for each test file, so no mutant affects a later run.
 */
import { EventEmitter } from "node:events"
import { type PoolOptions, type PoolWorker, ThreadsPoolWorker, type WorkerRequest } from "vitest/node"

let thread: ThreadsPoolWorker | undefined

class WarmWorker implements PoolWorker {
  readonly name = "warm"
  /** Confirms a start or a stop in place of the thread. */
  readonly #replies = new EventEmitter()
  readonly #isWarm = thread !== undefined
  #config: unknown

  constructor(options: PoolOptions) {
    thread ??= new ThreadsPoolWorker(options)
  }

  async start(): Promise<void> {
    if (!this.#isWarm) await thread.start()
  }

  async stop(): Promise<void> {}

  on(event: string, callback: (value: unknown) => void): void {
    for (const source of [thread, this.#replies]) source.on(event, callback)
  }

  off(event: string, callback: (value: unknown) => void): void {
    for (const source of [thread, this.#replies]) source.off(event, callback)
  }

  deserialize(data: unknown): unknown {
    return data
  }

  send(message: WorkerRequest): void {
    // Only a start brings the names of the tests to run, so each run passes them on.
    if (message.type === "start") this.#config = { ...message.context.config, isolate: true }
    if (message.type === "start" && this.#isWarm) this.#reply("started")
    else if (message.type === "stop") this.#reply("stopped")
    else if (message.type === "run") thread.send({ ...message, context: { ...message.context, config: this.#config } })
    else thread.send(message)
  }

  #reply(type: string): void {
    queueMicrotask(() => this.#replies.emit("message", { __vitest_worker_response__: true, type }))
  }
}

export const warmPool = { name: "warm", createPoolWorker: (options: PoolOptions) => new WarmWorker(options) }
