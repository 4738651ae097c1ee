/**
 * Tells the operator about providers that fail or disagree.
 */
import { Context, Effect, Option } from "effect"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import type { ProvidersDisagree } from "./Provider.ts"

export interface ProvidersWatch {
  /** A provider has failed for a minute. */
  readonly fails: (provider: string, reason: string) => Effect.Effect<void>
  readonly answers: (provider: string) => Effect.Effect<void>
  readonly disagree: (disagreement: ProvidersDisagree) => Effect.Effect<void>
  readonly agree: (question: string) => Effect.Effect<void>
}

const withAlarms = (use: (alarms: Alarms["Service"]) => Effect.Effect<void>): Effect.Effect<void> =>
  Effect.flatMap(Effect.serviceOption(Alarms), Option.match({ onNone: () => Effect.void, onSome: use }))

/** By default, the changes raise and end alarms where the program has `Alarms`. */
export const ProvidersWatch = Context.Reference<ProvidersWatch>("lignum/ProvidersWatch", {
  defaultValue: () => ({
    fails: (provider, reason) => withAlarms(({ raise }) => raise({ _tag: "ProviderFailing", provider, reason })),
    answers: (provider) => withAlarms(({ end }) => end("ProviderFailing", provider)),
    disagree: ({ providers, question }) => {
      return withAlarms(({ raise }) => raise({ _tag: "ProvidersDisagree", providers, question }))
    },
    agree: (question) => withAlarms(({ end }) => end("ProvidersDisagree", question))
  })
})
