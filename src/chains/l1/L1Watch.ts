/**
 * Raises `L1Unavailable` while some kind of L1 request keeps failing, or no new block arrives. Roles wait for L1 and
 * resume by themselves, so without this alarm they would stall silently.
 */
import { Duration, Effect, Layer } from "effect"
import { Alarms } from "../../platform/telemetry/Alarms.ts"
import { countL1Failure, measureL1 } from "../../platform/telemetry/Measures.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { L1, type L1Block, L1Unavailable, mapRequests } from "./L1.ts"

/**
 * The maximum time without a higher block before the alarm. Ethereum makes a block every 12 seconds. A development
 * chain may make one only for a transaction, so the shorter limit holds once blocks have come steadily.
 */
const stallTimeout = { steady: Duration.seconds(90), otherwise: Duration.minutes(10) }
/** A chain counts as steady after this number of blocks in a row, each within this many milliseconds of the last. */
const steady = { blocks: 5, within: Duration.toMillis("40 seconds") }

/** Wraps the `L1` service, so that its requests are measured, and their failures and a stalled chain raise an alarm. */
export const watchedL1: Layer.Layer<L1, never, L1 | Alarms> = Layer.effect(
  L1,
  Effect.gen(function*() {
    const alarms = yield* Alarms
    const l1 = yield* L1
    /** The highest block, since when it is known, and how many came steadily before it. */
    let highest: { readonly number: number; readonly since: number; readonly run: number } | undefined

    const reportRequest = (name: string, reason: string | undefined, since: number) => {
      const seen = reason === undefined ? undefined : { _tag: "L1Unavailable" as const, reason }
      return alarms.observe(`L1's ${name}`, seen, { since, isSample: true })
    }

    const onLatestBlock = Effect.fnUntraced(function*({ number }: L1Block) {
      const now = yield* uptime
      if (highest === undefined || number > highest.number) {
        const run = highest !== undefined && now - highest.since < steady.within ? highest.run + 1 : 0
        highest = { number, since: now, run }
      }
      const limit = (l1.fillsSlots ?? highest.run >= steady.blocks) ? stallTimeout.steady : stallTimeout.otherwise
      if (now - highest.since < Duration.toMillis(limit)) return yield* reportRequest("latest", undefined, now)
      const reason = `L1 has shown no block after ${highest.number} for more than ${Duration.format(limit)}: ` +
        (number < highest.number ? "its providers are syncing" : "its providers are frozen, or the chain has stopped")
      yield* reportRequest("latest", reason, highest.since)
    })

    return mapRequests(l1, (name, request) =>
      Effect.flatMap(uptime, (began) =>
        request.pipe(
          measureL1,
          Effect.tap((answer) =>
            name === "latest" ? onLatestBlock(answer as L1Block) : reportRequest(name, undefined, began)
          ),
          Effect.tapError((error) => {
            // Any other error is an answer. Missing history does not pass, so the caller deals with it.
            if (!(error instanceof L1Unavailable) || error.historyMissing === true)
              return reportRequest(name, undefined, began)
            return Effect.andThen(countL1Failure(name), reportRequest(name, error.message, began))
          })
        )))
  })
)
