/**
 * One process of a command that speaks protocol 2, from its start to its end.
 */
import { Clock, Deferred, Duration, Effect, Exit, Queue, Result, Schema, type Scope } from "effect"
import { deadlineShare } from "../../domain/ProofTimes.ts"
import { excerpt } from "../../platform/errors/Excerpt.ts"
import { keepMemory, machineMebibytes } from "../../platform/process/MachineMemory.ts"
import { startProgram } from "../../platform/process/ResidentProgram.ts"
import { SteadyTime } from "../../platform/time/SteadyTime.ts"
import type { OnProgress, ProvingFailed } from "../ProofSystem.ts"
import { Purse } from "../Purse.ts"
import type { CommandSettings } from "./CommandProver.ts"
import { Conversation } from "./Conversation.ts"
import {
  type Answer,
  cancelLine,
  type Progress,
  type PurchaseLine,
  type Ready,
  type Request,
  requestLine,
  type Role,
  startLine,
  storedLine
} from "./ProtocolLines.ts"
import { limitOfRequest, WhyCancelled } from "./RequestLimit.ts"

/** The process gives no more answers. */
export class ProcessLost extends Schema.TaggedError<ProcessLost>()("ProcessLost", {
  reason: Schema.String,
  /** Whether it was ready, and then ended or broke the protocol within its time. */
  crashed: Schema.Boolean
}) {
  override get message() {
    return this.reason
  }
}

export interface ProcessOptions extends CommandSettings {
  readonly role: Role
  /** Is called with a line that states a cost but is not a valid message. */
  readonly onUnreadCost?: (line: string) => void
}

export interface CommandProcess {
  /** Its answer to `start`. */
  readonly ready: Ready
  /**
   * Sends a request, and returns the answer, or undefined if the process takes no more requests. Interrupting it
   * cancels the request, and waits until the process has answered or is lost.
   */
  readonly ask: (
    request: Request,
    onProgress: OnProgress
  ) => Effect.Effect<Answer | undefined, ProcessLost | ProvingFailed>
  /** Makes the process take no more requests. */
  readonly retire: () => void
  /** Succeeds when the process has answered its last request. */
  readonly spent: Effect.Effect<void, ProcessLost>
  /** Waits until the process has ended. */
  readonly gone: Effect.Effect<void>
}

/** How long a process may take to end after its input has closed. Then it is killed. */
const timeToEnd = "2 seconds"

/** After this time without `ready`, the log says what the node waits for. */
const slowStart = "20 seconds"

/**
 * Converts a command's progress message for display: clamps the fraction between 0 and 1, and shortens the stage's
 * text.
 */
const shown = ({ progress, stage = "proving" }: Progress): Parameters<OnProgress>[0] => ({
  fraction: Math.min(Math.max(progress, 0), 1),
  stage: excerpt(stage)
})

/** Starts the command, and waits until it is ready. It ends with the scope. */
export const startProcess = Effect.fnUntraced(function*(
  { keys, niceness, onUnreadCost, recycleAfter = Infinity, role, sandbox, system, timeouts, workers }: ProcessOptions
): Effect.fn.Return<CommandProcess, ProcessLost, Scope.Scope> {
  const { now } = yield* SteadyTime.make
  const conversation = new Conversation({ keys, timeouts }, now())
  const changed = yield* Queue.sliding<void>(1)
  const ready = yield* Deferred.make<void>()
  const spent = yield* Deferred.make<void>()
  const gone = yield* Deferred.make<void>()
  const lost = yield* Deferred.make<never, ProcessLost>()

  const lose = (reason: string, crashed = conversation.isReady): void => {
    Deferred.doneUnsafe(lost, Effect.fail(new ProcessLost({ reason, crashed })))
  }
  const unlessLost = <A>(awaited: Deferred.Deferred<A>): Effect.Effect<A, ProcessLost> =>
    Effect.raceFirst(Deferred.await(awaited), Deferred.await(lost))

  let maxRequests = recycleAfter
  const noteIfSpent = (): void => {
    if (conversation.isIdle && conversation.asked >= maxRequests) Deferred.doneUnsafe(spent, Exit.void)
  }
  const retire = (): void => {
    maxRequests = 0
    noteIfSpent()
  }

  const onOutput = (line: string): void => {
    if (Deferred.isDoneUnsafe(lost)) return
    const heard = conversation.hear(line, now())
    if (Result.isFailure(heard)) {
      if (/["']cost["']\s*:/.test(line)) onUnreadCost?.(line)
      return lose(heard.failure)
    }
    Queue.offerUnsafe(changed, undefined)
    if (conversation.isReady) Deferred.doneUnsafe(ready, Exit.void)
    noteIfSpent()
  }

  yield* Effect.addFinalizer(() =>
    Effect.andThen(Effect.sync(() => lose("it was stopped", false)), Deferred.succeed(gone, undefined))
  )
  const onLine = (line: string) => Effect.logInfo(`${system}: ${line}`)
  const unstarted = Effect.mapError(({ message }: Error) => new ProcessLost({ reason: message, crashed: false }))
  const { command, isOutdated, variables } = yield* unstarted(sandbox.launch)
  const program = yield* unstarted(startProgram(command, { folder: keys, niceness, onLine, onOutput, variables }))
  yield* Effect.addFinalizer(() =>
    Deferred.isDoneUnsafe(lost) ? Effect.void : Effect.timeoutOption(Effect.interruptible(program.finish), timeToEnd)
  )

  const send = (line: string): void => {
    program.send(line)
    Queue.offerUnsafe(changed, undefined)
  }

  const watchDeadlines = Effect.gen(function*() {
    for (;;) {
      const { deadline } = conversation
      if (deadline === undefined) yield* Queue.take(changed)
      else if (deadline.at > now()) yield* Effect.timeoutOption(Queue.take(changed), deadline.at - now())
      else return lose(deadline.reason, false)
    }
  })

  /** Sends a request, unless the process takes no more. */
  const open = Effect.fnUntraced(function*(request: Request) {
    const answer = yield* Deferred.make<Answer>()
    const progress = yield* Queue.sliding<Progress>(1)
    const purchases = yield* Queue.unbounded<PurchaseLine>()
    const limit = yield* limitOfRequest({ keys, timeouts }, request.request)
    // A job also verifies proofs, and that costs nothing.
    const purse = role === "prove" ? yield* Purse : Purse.defaultValue()
    const deadline = Math.ceil(
      ((yield* Clock.currentTimeMillis) + deadlineShare * Duration.toMillis(limit.within)) / 1_000
    )
    if (isOutdated()) retire()
    if (Deferred.isDoneUnsafe(lost) || conversation.asked >= maxRequests) return undefined
    let hasAdvanced = false
    const id = conversation.open(request.request, limit, {
      onAnswer: (message) => Deferred.doneUnsafe(answer, Exit.succeed(message)),
      onProgress: (message) => {
        hasAdvanced ||= message.progress > 0
        Queue.offerUnsafe(progress, message)
      },
      onPurchase: (message) => Queue.offerUnsafe(purchases, message)
    }, now())
    send(
      requestLine(
        { id, deadline: Number.isSafeInteger(deadline) ? deadline : undefined, purchase: purse.latest() },
        request
      )
    )
    const storeNext = Effect.gen(function*() {
      const line = yield* Queue.take(purchases)
      yield* "buy" in line ? purse.buy(line.buy, line.cost) : purse.correct(line.bought, line.cost)
      send(storedLine(id))
    })
    /**
     * Records an answer's cost and outcome in the job budget. If a request fails at its deadline without any progress,
     * the reason gets a remark about the time limit, because the next attempt needs more time.
     */
    const conclude = Effect.fnUntraced(function*(last: Answer) {
      if (last.cost !== undefined) yield* purse.correct(undefined, last.cost)
      if ("done" in last) yield* purse.conclude("delivered")
      if ("failed" in last && !last.unavailable && last.cost !== undefined) yield* purse.conclude("lost")
      if (!("failed" in last) || hasAdvanced || (yield* Clock.currentTimeMillis) < 1_000 * deadline) return last
      return {
        ...last,
        failed: `${last.failed.slice(0, 120)}, after nearly ${Duration.format(limit.within)}${limit.remark}`
      }
    })
    return {
      id,
      answer: unlessLost(answer),
      conclude,
      storeNext,
      nextProgress: Effect.map(Queue.take(progress), shown)
    }
  })

  const ask: CommandProcess["ask"] = (request, onProgress) =>
    Effect.acquireUseRelease(
      open(request),
      Effect.fnUntraced(function*(opened) {
        if (opened === undefined) return undefined
        const showing = Effect.forever(Effect.flatMap(opened.nextProgress, onProgress))
        return yield* opened.conclude(
          yield* Effect.raceAllFirst([opened.answer, showing, Effect.forever(opened.storeNext)])
        )
      }),
      Effect.fnUntraced(function*(opened) {
        if (opened === undefined || Deferred.isDoneUnsafe(lost) || !conversation.cancel(opened.id, now())) return
        send(cancelLine(opened.id, (yield* WhyCancelled)()))
        // A database that takes no writes must not keep the host from stopping. The purchase then keeps its highest
        // cost.
        yield* Effect.ignore(
          Effect.flatMap(opened.answer, (last) => Effect.timeout(opened.conclude(last), "5 seconds"))
        )
      })
    )

  yield* Effect.forkScoped(
    Effect.catch(program.failure, ({ reason }) => Effect.sync(() => lose(sandbox.explain(reason))))
  )
  yield* Effect.forkScoped(watchDeadlines)
  send(startLine(role, workers, machineMebibytes()))
  const tellWaiting = Effect.logInfo(
    `the command of ${system} that is to ${role} is not ready yet, and may take ${Duration.format(timeouts.start)}. ` +
      `It must answer \`start\` with the line {"ready": true}, and flush its output`
  )
  yield* Effect.raceFirst(unlessLost(ready), Effect.andThen(Effect.delay(tellWaiting, slowStart), Effect.never))
  if (role === "prove") yield* keepMemory(conversation.ready!.memory?.resident ?? 0)
  // The line after `ready` may have broken the protocol already.
  if (Deferred.isDoneUnsafe(lost)) return yield* Deferred.await(lost)
  return { ready: conversation.ready!, ask, retire, spent: unlessLost(spent), gone: Deferred.await(gone) }
})
