/**
 * Runs plans in child processes: to use all cores, to load a mutant, and to survive a run that never
 * ends.
 */
import { type ChildProcess, fork } from "node:child_process"
import type { Plan } from "./Plan.ts"
import type { Outcome } from "./Universe.ts"
import type { Site } from "./Site.ts"

export interface Rewrite {
  readonly mutant?: Site
  /** Sites whose executions are counted. */
  readonly probes?: ReadonlyArray<Site>
}

export interface Result extends Outcome {
  /** How often each probed site was executed. */
  readonly reached: Readonly<Record<string, number>>
  /** CPU time in seconds. */
  readonly cpu: number
}

/** A run takes seconds. One that takes this long is in a loop that never yields. */
const longestRun = 15 * 60_000

/** Waits for the child's next message. Rejects if the child ends first. */
const nextMessage = <A>(child: ChildProcess) =>
  new Promise<A>((resolve, reject) => {
    const timer = setTimeout(() => child.kill("SIGKILL"), longestRun)
    const onExit = (code: number | null, signal: string | null) => {
      clearTimeout(timer)
      reject(new Error(`the process ended with ${code ?? signal}`))
    }
    child.once("exit", onExit).once("message", (message) => {
      clearTimeout(timer)
      child.off("exit", onExit)
      resolve(message as A)
    })
  })

/** One process, which starts when it is needed. */
export class Runner {
  readonly #rewrite: Rewrite
  #child: ChildProcess | undefined
  #hasLoaded = false

  constructor(rewrite: Rewrite = {}) {
    this.#rewrite = rewrite
  }

  /** Returns the product's modules that the process has loaded. */
  start(): Promise<ReadonlyArray<string>> {
    // A run makes much short-lived garbage.
    const execArgv = ["--no-warnings", "--max-semi-space-size=64", "--max-old-space-size=1024"]
    this.#child = fork(new URL("worker.ts", import.meta.url), [JSON.stringify(this.#rewrite)], { execArgv })
    return nextMessage(this.#child)
  }

  async run(plan: Plan): Promise<Result> {
    try {
      if (this.#child === undefined) await this.start()
      this.#hasLoaded = true
      this.#child!.send(plan)
      return await nextMessage(this.#child!)
    } catch (error) {
      this.stop()
      // Without a mutant, a product that cannot be loaded is no finding of a seed.
      if (!this.#hasLoaded && this.#rewrite.mutant === undefined) throw error
      const violation = { invariant: "defect", second: 0, detail: (error as Error).message } as const
      return { violation, seconds: 0, log: [], hash: "", reached: {}, cpu: 0 }
    }
  }

  stop(): void {
    this.#child?.kill("SIGKILL")
    this.#child = undefined
  }
}

/** Works through a list in several lanes at once, each with a runner of its own. Keeps the order. */
export const inLanes = async <A, B>(
  items: ReadonlyArray<A>,
  lanes: number,
  work: (item: A, runner: Runner) => Promise<B>,
  rewrite?: Rewrite
): Promise<Array<B>> => {
  const results: Array<B> = []
  const waiting = items.entries()
  await Promise.all(Array.from({ length: lanes }, async () => {
    const runner = new Runner(rewrite)
    for (const [at, item] of waiting) results[at] = await work(item, runner)
    runner.stop()
  }))
  return results
}
