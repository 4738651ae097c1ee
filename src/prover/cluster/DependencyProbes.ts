/**
 * Tries a control host's dependencies, while none of its roles may need them.
 */
import { Effect, Option } from "effect"
import { l1Alarm } from "../../chains/l1/AwaitL1.ts"
import { L1 } from "../../chains/l1/L1.ts"
import { RollupView } from "../../chains/l1/RollupView.ts"
import { ledgerRetryOptions } from "../../chains/ledger/LedgerFollower.ts"
import { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import type { Condition } from "../../domain/Condition.ts"
import type { Dependency } from "../../domain/conditions/Dependencies.ts"

/** Tests a dependency, and returns the alarm's condition, or undefined if it works. */
export type Probe = Effect.Effect<Condition | undefined>

/**
 * A host's probes by dependency. It has none for a dependency that its operator does not use, such as a remote signer.
 */
export type Probes = Readonly<Partial<Record<Dependency, Probe | undefined>>>

const answerWithin = "1 minute"

/** Gives a probe a one-minute timeout, after which it returns the condition `silence`. */
const orSilent = (silence: Condition) => (probe: Probe): Probe =>
  Effect.timeoutOrElse(probe, { duration: answerWithin, orElse: () => Effect.succeed(silence) })

/** Tests L1 with several kinds of request, because providers often refuse only one kind. */
const l1Probe = (l1: L1["Service"]): Probe =>
  l1.latest.pipe(
    Effect.flatMap(({ number }) =>
      Effect.all([l1.events(number, number, ["StateUpdated"]), l1.gasMarket, l1.pendingNonce, l1.turn])
    ),
    Effect.match({ onSuccess: () => undefined, onFailure: l1Alarm }),
    orSilent({ _tag: "L1Unavailable", reason: `L1 did not answer within ${answerWithin}` })
  )

/**
 * Tests the ledger by asking for the witness of the next checkpoint's block, because a ledger may serve its headers and
 * no witnesses. If no checkpoint is known to wait, it asks for the genesis.
 */
const ledgerProbe = (ledger: LedgerSource["Service"], view: RollupView["Service"]): Probe =>
  Effect.gen(function*() {
    const rollup = Option.getOrUndefined(yield* Effect.timeoutOption(view.present, "1 second"))
    const waiting = rollup?.beyond[0]?.checkpoint.number
    yield* waiting === undefined ? ledger.genesis : ledger.witness(waiting)
  }).pipe(
    Effect.match({
      onSuccess: () => undefined,
      onFailure: (failure) => failure.exceededLimit === undefined ? ledgerRetryOptions().alarm?.(failure) : undefined
    }),
    orSilent({ _tag: "LedgerUnavailable", reason: `it was silent for ${answerWithin}` })
  )

/** The probes of the ports that every control host has. */
export const portProbes: Effect.Effect<Probes, never, L1 | LedgerSource | RollupView> = Effect.gen(function*() {
  return { L1: l1Probe(yield* L1), "the ledger": ledgerProbe(yield* LedgerSource, yield* RollupView) }
})
