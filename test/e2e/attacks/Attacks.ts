import type { Effect, Scope } from "effect"

/**
 * Attacks by what they try. Each runs against real parts, ends by itself, and fails with what it gained; it ends well
 * when it gains nothing. Add a file of them to `main.ts`, and a test beside it for those that take seconds.
 */
export type Attacks<R = never> = Readonly<Record<string, Effect.Effect<void, unknown, R | Scope.Scope>>>
