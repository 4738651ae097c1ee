/**
 * Holds the node's alarms. An alarm is one record from start to end. The log has a line for its start and its end, and a reminder every
 * hour in between.
 */
import { Clock, Context, Duration, Effect, Layer, Schedule, Stream, SubscriptionRef } from "effect"
import { Alarm } from "../../domain/Alarm.ts"
import { type Condition, type ConditionCode, subjectOf } from "../../domain/Condition.ts"

const reminderInterval = Duration.hours(1)

/** Long enough for a role to restart and to find a condition again. */
const releaseDelay = Duration.minutes(2)

const withCode = (code: ConditionCode, log: Effect.Effect<void>) => Effect.annotateLogs(log, { code })

/** Active alarms by code and subject, in the order in which they began, each as its finders tell it. */
type Told = ReadonlyMap<string, ReadonlyMap<string, Alarm>>

const without = (all: Told, key: string, finder: string): Told => {
  const rest = new Map(all.get(key))
  rest.delete(finder)
  const others = new Map(all)
  if (rest.size === 0) others.delete(key)
  else others.set(key, rest)
  return others
}

/** An alarm is shown as its first finder tells it. */
const shown = (all: Told): ReadonlyArray<Alarm> => [...all.values()].map((told) => [...told.values()][0]!)

export class Alarms extends Context.Service<Alarms, {
  /**
   * Raises an alarm. If it is on, it continues with the new facts.
   *
   * @param finder tells apart those who may find the condition at the same time. The alarm is on while one of them does.
   */
  readonly raise: (cause: Condition, finder?: string) => Effect.Effect<void>
  /** Ends an alarm for a finder. `subject` is the one of `subjectOf`. */
  readonly end: (code: ConditionCode, subject?: string, finder?: string) => Effect.Effect<void>
  /** Ends an alarm after two minutes, unless its finder raises it again. It is for a finder that stops, and may start again. */
  readonly release: (code: ConditionCode, subject?: string, finder?: string) => Effect.Effect<void>
  /** The active alarms, oldest first: the current ones at once, then every change. */
  readonly changes: Stream.Stream<ReadonlyArray<Alarm>>
}>()("lignum/Alarms") {
  static readonly layer: Layer.Layer<Alarms> = Layer.effect(
    Alarms,
    Effect.gen(function*() {
      const on = yield* SubscriptionRef.make<Told>(new Map())
      const keyOf = (code: ConditionCode, subject: string) => `${code} ${subject}`

      const remind = Effect.gen(function*() {
        const now = yield* Clock.currentTimeMillis
        for (const { cause, message, since } of shown(yield* SubscriptionRef.get(on))) {
          const lasting = Duration.format(Duration.seconds(Math.round((now - since) / 1_000)))
          yield* withCode(cause._tag, Effect.logWarning(`the alarm has been on for ${lasting}: ${message}`))
        }
      })
      yield* Effect.forkScoped(Effect.repeat(Effect.delay(remind, reminderInterval), Schedule.forever))

      const scope = yield* Effect.scope
      /** The newest release of each finder's alarm. Raising the alarm again withdraws it. */
      const releases = new Map<string, symbol>()
      const end = Effect.fnUntraced(function*(code: ConditionCode, subject = "", finder = "") {
        const key = keyOf(code, subject)
        const known = (yield* SubscriptionRef.get(on)).get(key)
        const alarm = known?.get(finder)
        if (known === undefined || alarm === undefined) return
        yield* SubscriptionRef.update(on, (all) => without(all, key, finder))
        if (known.size > 1) return
        const lasted = Duration.format(Duration.millis((yield* Clock.currentTimeMillis) - alarm.since))
        yield* withCode(code, Effect.logInfo(`the alarm is over after ${lasted}: ${alarm.message}`))
      })

      return Alarms.of({
        raise: Effect.fnUntraced(function*(cause, finder = "") {
          const now = yield* Clock.currentTimeMillis
          const key = keyOf(cause._tag, subjectOf(cause))
          releases.delete(`${key} ${finder}`)
          const known = (yield* SubscriptionRef.get(on)).get(key) ?? new Map<string, Alarm>()
          const alarm = new Alarm({ cause, since: [...known.values()][0]?.since ?? now })
          if (known.get(finder)?.message === alarm.message) return
          yield* SubscriptionRef.update(on, (all) => new Map(all).set(key, new Map(all.get(key)).set(finder, alarm)))
          const log = alarm.severity === "warning" ? Effect.logWarning : Effect.logError
          if (known.size === 0) yield* withCode(cause._tag, log(`${alarm.message}. ${alarm.cure}`))
        }),
        end,
        release: Effect.fnUntraced(function*(code, subject = "", finder = "") {
          const [name, release] = [`${keyOf(code, subject)} ${finder}`, Symbol()]
          releases.set(name, release)
          const endIfDue = Effect.suspend(() => releases.get(name) === release && releases.delete(name) ? end(code, subject, finder) : Effect.void)
          yield* Effect.forkIn(Effect.delay(endIfDue, releaseDelay), scope, { uninterruptible: false })
        }),
        changes: Stream.map(SubscriptionRef.changes(on), shown)
      })
    })
  )
}
