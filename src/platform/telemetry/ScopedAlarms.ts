/**
 * Ties alarms to the life of the part that raises them. A role that restarts has forgotten its
 * alarms, so nothing would end those whose cause is gone by then.
 */
import { Effect, type Scope } from "effect"
import { type ConditionCode, subjectOf } from "../../domain/Condition.ts"
import type { Alarms } from "./Alarms.ts"

type AlarmName = readonly [code: ConditionCode, subject: string, finder: string]

/** A view of the alarms. When the scope closes, it releases those that it has raised and not ended. */
export const scopedAlarms = Effect.fnUntraced(function*(
  alarms: Alarms["Service"]
): Effect.fn.Return<Alarms["Service"], never, Scope.Scope> {
  const raised = new Map<string, AlarmName>()
  yield* Effect.addFinalizer(() => Effect.forEach(raised.values(), (name) => alarms.release(...name), { discard: true }))
  return {
    ...alarms,
    raise: (cause, finder = "") =>
      Effect.suspend(() => {
        const name: AlarmName = [cause._tag, subjectOf(cause), finder]
        raised.set(name.join(" "), name)
        return alarms.raise(cause, finder)
      }),
    end: (code, subject = "", finder = "") =>
      Effect.suspend(() => {
        raised.delete([code, subject, finder].join(" "))
        return alarms.end(code, subject, finder)
      })
  }
})
