/**
 * Keeps one process of a command running, from the first request on. A new process starts only after the
 * old one has ended, so that it finds the GPU free.
 */
import { Deferred, Duration, Effect, Exit, type Scope } from "effect"
import type { OnProgress } from "../ProofSystem.ts"
import { type CommandProcess, type ProcessLost, type ProcessOptions, startProcess } from "./CommandProcess.ts"
import type { Answer, Request } from "./Messages.ts"

/** Sends a request as soon as a process is ready. Fails if that process is lost, or does not start. */
export type Ask = (request: Request, onProgress: OnProgress) => Effect.Effect<Answer, ProcessLost>

/** The longest pause before a start, in seconds. */
const longestPause = 60

/** The first loss costs no pause. Then it doubles, from one second. */
const pauseAfter = (losses: number): Duration.Duration => Duration.seconds(losses < 2 ? 0 : Math.min(2 ** (losses - 2), longestPause))

export const keptRunning = Effect.fnUntraced(function*(options: ProcessOptions): Effect.fn.Return<Ask, never, Scope.Scope> {
  const { role, system } = options
  const needed = yield* Deferred.make<void>()
  /** The running process, or the next one. */
  let current = Deferred.makeUnsafe<CommandProcess, ProcessLost>()
  /** Processes that were lost since the last answer. */
  let losses = 0

  /** Gives the result of a start to those who wait for it, and makes later requests wait for the next. */
  const runOne = Effect.scoped(Effect.gen(function*() {
    const started = yield* Effect.exit(startProcess(options))
    const waiting = current
    const retire = Effect.sync(() => void (current = Deferred.makeUnsafe()))
    if (Exit.isFailure(started)) yield* retire
    yield* Deferred.done(waiting, started)
    yield* Effect.ensuring((yield* started).spent, retire)
  }))

  const backOff = ({ reason }: ProcessLost): Effect.Effect<void> => {
    const pause = pauseAfter(++losses)
    const when = Duration.isZero(pause) ? "now" : `in ${Duration.format(pause)}`
    return Effect.andThen(Effect.logWarning(`the command of ${system} that is to ${role} starts again ${when}: ${reason}`), Effect.sleep(pause))
  }

  yield* Effect.forkScoped(Effect.andThen(Deferred.await(needed), Effect.forever(Effect.catch(runOne, backOff))))

  return Effect.fnUntraced(function*(request, onProgress) {
    yield* Deferred.succeed(needed, undefined)
    for (;;) {
      const running = yield* Deferred.await(current)
      // Strangers choose what a verifier gets, so a loss after a request must not lengthen its pauses.
      if (role === "verify") losses = 0
      const answer = yield* running.ask(request, onProgress)
      if (answer !== undefined) {
        losses = 0
        return answer
      }
      yield* running.gone
    }
  })
})
