/**
 * Reads a file again and again while a program runs, and warns of what the program does not take from it.
 *
 * Invariant: a file that is half written, deleted or invalid changes nothing. The file is polled, because no system's
 * notifications tell of every way to replace one, such as a new link in a container's volume.
 */
import { Effect, Equal, Result, type Scope } from "effect"
import type { Condition } from "../../domain/Condition.ts"
import { observeIfWatched } from "../telemetry/Alarms.ts"
import { isObject } from "./TypedJson.ts"

export interface Following<A, R> {
  /** The alarm's source. */
  readonly name: string
  readonly read: Effect.Effect<A, { readonly message: string }, R>
  /** Applies the parts of the content that the program can take while it runs. Returns what is wrong with the rest. */
  readonly take: (content: A) => Effect.Effect<string | undefined>
  readonly alarm: (reason: string) => Condition
}

/**
 * Reads a file now, and then every 3 seconds until the scope closes. Raises its alarm while it cannot be used whole.
 */
export const followFile = Effect.fnUntraced(function*<A, R>(
  { alarm, name, read, take }: Following<A, R>
): Effect.fn.Return<void, never, R | Scope.Scope> {
  const refresh = Effect.gen(function*() {
    const content = yield* Effect.result(read)
    const reason = Result.isFailure(content) ? content.failure.message : yield* take(content.success)
    yield* observeIfWatched(name, reason === undefined ? undefined : alarm(reason))
  })
  yield* refresh
  yield* Effect.forkScoped(Effect.forever(Effect.delay(refresh, "3 seconds")))
})

/** The names of the fields in which two JSON values differ, such as `l1.url`. A list counts as one value. */
export const changedFields = (before: unknown, now: unknown, name: string = ""): ReadonlyArray<string> => {
  const one = before ?? {}
  const other = now ?? {}
  if (!isObject(one) || !isObject(other)) return Equal.equals(before, now) ? [] : [name]
  const keys = [...new Set([...Object.keys(one), ...Object.keys(other)])]
  return keys.flatMap((key) => changedFields(one[key], other[key], name === "" ? key : `${name}.${key}`))
}

/** Whether a field is one of these, or a part of one. */
export const isAmong = (names: ReadonlyArray<string>, field: string): boolean => {
  return names.some((name) => field === name || field.startsWith(`${name}.`))
}

/** Says which fields of a file have changed, without their values, because a URL may contain a key. */
export const explainKept = (path: string, fields: ReadonlyArray<string>): string | undefined => {
  return fields.length === 0 ? undefined : `${path} has changed in ${fields.map((name) => `\`${name}\``).join(", ")}`
}
