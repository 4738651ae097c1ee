/**
 * Raises an alarm while L1 refuses some kind of request, or shows no new block. Roles wait for L1 and resume by themselves, so without it
 * they would stand still in silence.
 */
import { Clock, Duration, Effect, Layer } from "effect"
import { L1, type L1Block, L1Unavailable, mapRequests } from "../../chains/l1/L1.ts"
import { countL1Failure, measureL1 } from "../../platform/telemetry/Measures.ts"
import { Alarms } from "../../platform/telemetry/Alarms.ts"

/** How long one kind of request must fail, and how often in a row, before the alarm is raised. */
const [alarmAfter, mostFailures] = [Duration.toMillis("1 minute"), 3]
/** A request that has not failed for this long is not needed any more, because roles repeat what they need. */
const forgottenAfter = Duration.toMillis("5 minutes")
/** How long L1 may show no higher block. Ethereum makes one every 12 seconds. */
const standstill = Duration.minutes(10)

/** Milliseconds of monotonic time. The machine's clock may be set. */
const uptime = Effect.map(Clock.monotonicTimeNanos, (nanos) => Number(nanos) / 1e6)

interface Trouble {
  readonly since: number
  readonly last: number
  readonly failures: number
  readonly reason: string
}

/** L1, watched. */
export const watchedL1: Layer.Layer<L1, never, L1 | Alarms> = Layer.effect(
  L1,
  Effect.gen(function*() {
    const alarms = yield* Alarms
    /** The kinds of requests that fail. */
    const troubles = new Map<string, Trouble>()
    let highest: { readonly number: number; readonly since: number } | undefined

    const heard = Effect.fnUntraced(function*(name: string, reason: string | undefined) {
      if (reason === undefined && troubles.size === 0) return
      const now = yield* uptime
      const known = troubles.get(name)
      if (reason === undefined) troubles.delete(name)
      else troubles.set(name, { since: known?.since ?? now, last: now, failures: (known?.failures ?? 0) + 1, reason })
      for (const [each, { last }] of troubles) if (now - last > forgottenAfter) troubles.delete(each)
      const lasting = [...troubles.values()].find(({ failures, since }) => failures >= mostFailures && now - since >= alarmAfter)
      yield* lasting === undefined ? alarms.end("L1Unavailable") : alarms.raise({ _tag: "L1Unavailable", reason: lasting.reason })
    })

    const standsStill = ({ number }: L1Block) =>
      Effect.map(uptime, (now) => {
        if (highest === undefined || number > highest.number) highest = { number, since: now }
        return now - highest.since < Duration.toMillis(standstill)
          ? undefined
          : `L1 has shown no block after ${highest.number} for more than ${Duration.format(standstill)}`
      })

    return mapRequests(yield* L1, (name, request) =>
      request.pipe(
        measureL1,
        Effect.tap((answer) => Effect.flatMap(name === "latest" ? standsStill(answer as L1Block) : Effect.undefined, (reason) => heard(name, reason))),
        // Any other error is an answer.
        Effect.tapError((error) => error instanceof L1Unavailable ? Effect.andThen(countL1Failure(name), heard(name, error.message)) : heard(name, undefined))
      ))
  })
)
