/**
 * Finds the provider whose logs contradict the contracts' state, and suspends it.
 *
 * The first contradiction suspends no provider, because the logs came from several, and an omission may have passed. It
 * begins a probation: each request is then answered by one provider alone. If those logs are wrong too, their provider
 * is suspended, and the next one is tried.
 *
 * Example: of the providers A and B, A invents a revert. The view reads again from A alone, and finds the same
 * contradiction. So A is suspended, and the view reads from B. If B's logs are wrong as well, the two alternate,
 * because one of them must be asked.
 */
import { Duration, Effect } from "effect"
import { uptime } from "../../../platform/time/Uptime.ts"
import { ProvidersWatch } from "./ProvidersWatch.ts"
import type { Upstream } from "./Upstream.ts"

/** Lets a reader report whether the contracts' state has confirmed the logs that it got. */
export interface LogProviders {
  /**
   * Reports that the logs contradict the contracts' state. The caller then reads them again. Returns whether a provider
   * that is not suspended is left for that.
   */
  readonly refuted: (finding: string) => Effect.Effect<boolean>
  /** Reports that the contracts' state confirms the logs. */
  readonly confirmed: Effect.Effect<void>
}

/** How long a provider is suspended, and how long a probation lasts after the last contradiction. */
const penaltyDuration = Duration.minutes(15)

/** Whether less than 15 minutes have passed since a suspension or probation began. False if `since` is undefined. */
const isWithinPenalty = (since: number | undefined, now: number): boolean => {
  return since !== undefined && now - since < Duration.toMillis(penaltyDuration)
}

/** Returns the key under which the alarm about a provider's logs is raised and ended. */
const sourceOf = ({ name }: Upstream): string => `the logs of ${name}`

export class LogProviderPenalties implements LogProviders {
  readonly #upstreams: ReadonlyArray<Upstream>
  /** The providers whose logs were taken since the last verdict, in that order. */
  readonly #sources = new Set<Upstream>()
  /** When each provider was last suspended, by `uptime`. */
  readonly #convicted = new Map<Upstream, number>()
  #refutedAt: number | undefined
  /** Whether the reading since the last verdict is a second one. */
  #isReadingAgain = false

  constructor(upstreams: ReadonlyArray<Upstream>) {
    this.#upstreams = upstreams
  }

  /** Whether a probation is running, so that no provider may add logs to those of another. */
  readonly areOnProbation: Effect.Effect<boolean> = Effect.map(uptime, (now) => isWithinPenalty(this.#refutedAt, now))

  /** Records that a provider's logs were used. */
  gave(upstream: Upstream): void {
    this.#sources.add(upstream)
  }

  /** Sorts the suspended providers last, and among them the one that has been suspended longest first. */
  byTrust(upstreams: ReadonlyArray<Upstream>): Effect.Effect<ReadonlyArray<Upstream>> {
    return Effect.map(uptime, (now) => {
      const resting = [...this.#convicted.keys()].filter((upstream) => this.#isSuspended(upstream, now))
      return upstreams.toSorted((a, b) => resting.indexOf(a) - resting.indexOf(b))
    })
  }

  /** Leaves out the suspended providers, unless none would be left. */
  withoutRested(upstreams: ReadonlyArray<Upstream>): Effect.Effect<ReadonlyArray<Upstream>> {
    return Effect.zipWith(
      this.byTrust(upstreams),
      uptime,
      (sorted, now) => sorted.filter((upstream, place) => place === 0 || !this.#isSuspended(upstream, now))
    )
  }

  /**
   * Records that the contracts' state contradicts the logs, and starts a probation. After a second reading, suspends
   * their provider. Returns whether a usable one is left.
   */
  readonly refuted = (finding: string): Effect.Effect<boolean> =>
    Effect.gen({ self: this }, function*() {
      const now = yield* uptime
      const [culprit] = this.#isReadingAgain ? this.#sources : []
      this.#refutedAt = now
      this.#isReadingAgain = true
      this.#sources.clear()
      if (culprit !== undefined) yield* this.#suspend(culprit, finding, now)
      return this.#upstreams.some((upstream) => upstream.isUp && !this.#isSuspended(upstream, now))
    })

  /**
   * Records that the contracts' state confirms the logs, and lifts the suspensions and alarms of their providers, or of
   * all if all were suspended.
   */
  readonly confirmed: Effect.Effect<void> = Effect.gen({ self: this }, function*() {
    const now = yield* uptime
    // If all were refuted, the fault was probably none of theirs.
    const wereAllRefuted = this.#upstreams.every((upstream) => this.#isSuspended(upstream, now))
    const cleared = [...wereAllRefuted ? this.#upstreams : this.#sources].filter((each) => this.#convicted.delete(each))
    this.#isReadingAgain = false
    this.#sources.clear()
    for (const upstream of cleared) yield* (yield* ProvidersWatch)(sourceOf(upstream), undefined)
  })

  /** Whether a provider was suspended for false logs within the last 15 minutes. */
  #isSuspended(upstream: Upstream, now: number): boolean {
    return isWithinPenalty(this.#convicted.get(upstream), now)
  }

  /** Suspends a provider for 15 minutes because the contracts' state refutes its logs, and raises `ProviderFailing`. */
  #suspend(upstream: Upstream, finding: string, now: number): Effect.Effect<void> {
    // The map keeps the order of suspensions.
    this.#convicted.delete(upstream)
    this.#convicted.set(upstream, now)
    const reason = `the contracts' state refutes its logs: ${finding}`
    const seen = { _tag: "ProviderFailing", provider: upstream.name, reason } as const
    return ProvidersWatch.use((observe) => observe(sourceOf(upstream), seen, { after: 0, expires: penaltyDuration }))
  }
}
