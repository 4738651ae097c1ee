/**
 * Raises an alarm while L1 refuses some kind of request, or shows no new block. Roles wait for L1 and resume by themselves, so without it
 * they would stand still in silence.
 */
import { Duration, Effect, Layer } from "effect"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { countL1Failure, measureL1 } from "../../platform/telemetry/Measures.ts"
import { L1, type L1Block, L1Unavailable, mapRequests } from "./L1.ts"
import { uptime } from "./providers/Upstream.ts"

/** How long one kind of request must fail, and how often in a row, before the alarm is raised. */
const [alarmAfter, mostFailures] = [Duration.toMillis("1 minute"), 3]
/** A request that has not failed for this long is not needed any more, because roles repeat what they need. */
const forgottenAfter = Duration.toMillis("5 minutes")

/**
 * How long L1 may show no higher block. Ethereum makes one every 12 seconds. A development chain may make one only for a transaction, so the
 * shorter limit holds once a number of blocks have come steadily.
 */
const standstill = { steady: Duration.seconds(90), otherwise: Duration.minutes(10) }
const steady = { blocks: 5, within: Duration.toMillis("40 seconds") }

interface Failing {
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
    const l1 = yield* L1
    /** The kinds of requests that fail. */
    const failing = new Map<string, Failing>()
    /** The highest block, since when it is known, and how many came steadily before it. */
    let highest: { readonly number: number; readonly since: number; readonly run: number } | undefined

    const heard = Effect.fnUntraced(function*(name: string, reason: string | undefined, since: number) {
      if (reason === undefined && failing.size === 0) return
      const now = yield* uptime
      const known = failing.get(name)
      if (reason === undefined) failing.delete(name)
      else failing.set(name, { since: known?.since ?? since, last: now, failures: (known?.failures ?? 0) + 1, reason })
      for (const [each, { last }] of failing) if (now - last > forgottenAfter) failing.delete(each)
      const lasting = [...failing.values()].find(({ failures, last, since }) => failures >= mostFailures && last - since >= alarmAfter)
      yield* lasting === undefined ? alarms.end("L1Unavailable") : alarms.raise({ _tag: "L1Unavailable", reason: lasting.reason })
    })

    const heardOf = Effect.fnUntraced(function*({ number }: L1Block) {
      const now = yield* uptime
      if (highest === undefined || number > highest.number) {
        const run = highest !== undefined && now - highest.since < steady.within ? highest.run + 1 : 0
        highest = { number, since: now, run }
      }
      const limit = (l1.fillsSlots ?? highest.run >= steady.blocks) ? standstill.steady : standstill.otherwise
      if (now - highest.since < Duration.toMillis(limit)) return yield* heard("latest", undefined, now)
      const reason = `L1 has shown no block after ${highest.number} for more than ${Duration.format(limit)}: ` +
        (number < highest.number ? "its providers are syncing" : "its providers are frozen, or the chain has stopped")
      yield* heard("latest", reason, highest.since)
    })

    return mapRequests(l1, (name, request) =>
      Effect.flatMap(uptime, (began) =>
        request.pipe(
          measureL1,
          Effect.tap((answer) => name === "latest" ? heardOf(answer as L1Block) : heard(name, undefined, began)),
          Effect.tapError((error) => {
            // Any other error is an answer. Missing history does not pass, so the caller deals with it.
            if (!(error instanceof L1Unavailable) || error.historyMissing === true) return heard(name, undefined, began)
            return Effect.andThen(countL1Failure(name), heard(name, error.message, began))
          })
        )))
  })
)
