import { Context } from "effect"
import { observeIfWatched } from "../../../platform/telemetry/Alarms.ts"

export type ProvidersWatch = typeof observeIfWatched

/**
 * Receives reports of providers that fail or disagree. By default, they go to the program's `Alarms`, if it has any.
 */
export const ProvidersWatch = Context.Reference<ProvidersWatch>("lignum/ProvidersWatch", {
  defaultValue: () => observeIfWatched
})
