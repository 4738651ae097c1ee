/**
 * Makes a validator's reports (`ValidatorReport.ts`). Anyone may ask for one, so no report reaches the L2 node.
 */
import { Clock, Effect, Option, Schedule, Stream } from "effect"
import { urlsOf } from "../../chains/l1/Providers.ts"
import type { Alarm } from "../../domain/Alarm.ts"
import { watchingConditions } from "../../domain/conditions/Watching.ts"
import type { ReportQuestion, ValidatorReport } from "../../domain/source/ValidatorReport.ts"
import { makePublicText } from "../../platform/errors/PublicText.ts"
import { isBlocking } from "../../platform/monitor/Health.ts"
import type { Alarms } from "../../platform/telemetry/Alarms.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"
import type { FinalTimes } from "./FinalTimes.ts"

export interface ReporterParts {
  readonly store: BatchStore
  readonly times: FinalTimes
  readonly alarms: Alarms["Service"]
  /** L1's providers, whose keys no alarm may show. */
  readonly providers: string
}

const maxReportedAlarms = 16

/** Whether an alarm keeps this validator from signing further batches. Those of the whole rollup do not. */
export const stopsSigning = ({ cause, severity }: Alarm): boolean => {
  if (cause._tag === "WitnessMissing" || cause._tag in watchingConditions) return false
  return cause._tag === "RevertNotFinal" || severity !== "warning"
}

export class Reporter {
  readonly #parts: ReporterParts

  constructor(parts: ReporterParts) {
    this.#parts = parts
  }

  /**
   * Polls the L2 node every ten seconds to record when blocks become final. It ignores failures, for which other parts
   * raise alarms.
   */
  followNode(settled: Effect.Effect<number, StoreFault>): Effect.Effect<never> {
    return settled.pipe(
      Effect.flatMap((number) => this.#firstAfter(number)),
      Effect.flatMap((height) => this.#parts.times.look(height)),
      Effect.ignore,
      Effect.repeat(Schedule.spaced("10 seconds")),
      Effect.andThen(Effect.never)
    )
  }

  /** Builds the report of this validator's heights, its oldest unsettled block and its alarms. */
  readonly report = ({ checkpointed, settled }: ReportQuestion): Effect.Effect<ValidatorReport, StoreFault> =>
    Effect.gen({ self: this }, function*() {
      const { store, times } = this.#parts
      const { newest } = store.syncStatus
      const height = yield* this.#firstAfter(settled)
      const finalAt = height === undefined ? undefined : yield* this.#finalAt(height)
      const lastFinalAt = times.heights && (yield* times.finalAt(times.heights.final))
      const now = yield* Clock.currentTimeMillis
      const [underCheckpoint] = yield* store.at(checkpointed)
      const growsSince = times.heights?.growsSince ?? null
      return {
        heights: {
          head: times.heights?.head ?? null,
          final: times.heights?.final ?? null,
          batched: newest.height,
          checkpointed: underCheckpoint?.height ?? null
        },
        newestBatch: newest.header.number,
        oldest: height === undefined || finalAt === undefined ? null : { height, waited: Math.max(now - finalAt, 0) },
        quietFor: lastFinalAt === undefined ? 0 : Math.max(now - lastFinalAt, 0),
        ...growsSince !== null && { unfinalFor: Math.max(now - growsSince, 0) },
        ...times.head && { head: { age: Math.max(now - times.head.since, 0), usualGap: times.head.usualGap } },
        isBlind: height === undefined || times.heights === undefined,
        alarms: yield* this.#ownAlarms()
      }
    })

  /**
   * Returns when a block became final. A batched block without a note came after the last poll, before the node went
   * down, so its time is estimated.
   */
  readonly #finalAt = Effect.fnUntraced(
    function*(this: Reporter, height: number): Effect.fn.Return<number | undefined, StoreFault> {
      const { store, times } = this.#parts
      const { header, height: batched } = store.syncStatus.newest
      const noted = yield* times.finalAt(height)
      if (noted !== undefined || height > batched) return noted
      const lastLook = yield* times.lastLook
      return lastLook && Math.max(lastLook, 1_000 * Number(header.timestamp))
    }
  )

  /** The height of the first block after a batch. A restart of the ledger may count heights anew, or skip some. */
  #firstAfter(number: number): Effect.Effect<number | undefined, StoreFault> {
    return Effect.map(this.#parts.store.at(number, number + 1), (found) => {
      const [batch, next] = [number, number + 1].map((each) => found.find(({ header }) => header.number === each))
      return batch === undefined ? next?.from : Math.min(batch.height + 1, next?.from ?? Infinity)
    })
  }

  /**
   * Lists this validator's own alarms, the blocking ones first, and at most `maxReportedAlarms`. It removes this
   * machine's secrets, hosts and paths, because the route is public.
   */
  #ownAlarms(): Effect.Effect<ValidatorReport["alarms"]> {
    const { alarms, providers } = this.#parts
    const redact = makePublicText({ own: urlsOf(providers), published: [] })
    return Effect.map(Stream.runHead(alarms.changes), (on) => {
      const own = Option.getOrElse(on, () => []).filter(({ cause }) => !(cause._tag in watchingConditions))
      const gravestFirst = own.toSorted((one, other) => Number(isBlocking(other)) - Number(isBlocking(one)))
      return gravestFirst.slice(0, maxReportedAlarms).map((alarm) => ({
        code: alarm.cause._tag,
        message: redact(alarm.message),
        stopsSigning: stopsSigning(alarm)
      }))
    })
  }
}
