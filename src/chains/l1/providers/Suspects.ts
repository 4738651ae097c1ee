/**
 * Finds the provider whose logs the contracts' state refutes, and rests it.
 *
 * The first refutation convicts nobody, because the logs came from several providers, and an omission may have passed.
 * It begins a probation: each request is then answered by one provider alone. If that reading is refuted too, its
 * provider rests, and the next one is tried.
 *
 * Example: of the providers A and B, A invents a revert. The view reads again, from A alone, and is refuted again. So A
 * rests, and the view reads from B. If B is refuted as well, the two take turns, because one of them must be asked.
 */
import { Duration, Effect } from "effect"
import { uptime } from "../../../platform/time/Uptime.ts"
import { ProvidersWatch } from "./ProvidersWatch.ts"
import type { Upstream } from "./Upstream.ts"

/** What a reader of logs tells the providers' pool. */
export interface LogProviders {
  /**
   * The logs contradict the contracts' state, and the caller reads them again. Returns whether that reading may come
   * from a provider that has not been refuted.
   */
  readonly refuted: (finding: string) => Effect.Effect<boolean>
  /** The contracts' state confirms the logs. */
  readonly confirmed: Effect.Effect<void>
}

/** How long a provider rests, and how long a probation lasts after the last refutation. */
const rest = Duration.minutes(15)

const isWithinRest = (since: number | undefined, now: number): boolean => {
  return since !== undefined && now - since < Duration.toMillis(rest)
}

const sourceOf = ({ name }: Upstream): string => `the logs of ${name}`

export class Suspects implements LogProviders {
  readonly #upstreams: ReadonlyArray<Upstream>
  /** The providers whose logs were taken since the last verdict, in that order. */
  readonly #sources = new Set<Upstream>()
  /** When each was last convicted, by `uptime`. */
  readonly #convicted = new Map<Upstream, number>()
  #refutedAt: number | undefined
  /** Whether the reading since the last verdict is a second one. */
  #isReadingAgain = false

  constructor(upstreams: ReadonlyArray<Upstream>) {
    this.#upstreams = upstreams
  }

  /** Whether no provider may add logs to those of another. */
  readonly areOnProbation: Effect.Effect<boolean> = Effect.map(uptime, (now) => isWithinRest(this.#refutedAt, now))

  gave(upstream: Upstream): void {
    this.#sources.add(upstream)
  }

  /** Puts the resting providers last, and among them the one that has rested longest first. */
  byTrust(upstreams: ReadonlyArray<Upstream>): Effect.Effect<ReadonlyArray<Upstream>> {
    return Effect.map(uptime, (now) => {
      const resting = [...this.#convicted.keys()].filter((upstream) => this.#rests(upstream, now))
      return upstreams.toSorted((a, b) => resting.indexOf(a) - resting.indexOf(b))
    })
  }

  /** Leaves out the resting providers, unless none would be left. */
  withoutRested(upstreams: ReadonlyArray<Upstream>): Effect.Effect<ReadonlyArray<Upstream>> {
    return Effect.zipWith(
      this.byTrust(upstreams),
      uptime,
      (sorted, now) => sorted.filter((upstream, place) => place === 0 || !this.#rests(upstream, now))
    )
  }

  readonly refuted = (finding: string): Effect.Effect<boolean> =>
    Effect.gen({ self: this }, function*() {
      const now = yield* uptime
      const [culprit] = this.#isReadingAgain ? this.#sources : []
      this.#refutedAt = now
      this.#isReadingAgain = true
      this.#sources.clear()
      if (culprit !== undefined) yield* this.#convict(culprit, finding, now)
      return this.#upstreams.some((upstream) => upstream.isUp && !this.#rests(upstream, now))
    })

  readonly confirmed: Effect.Effect<void> = Effect.gen({ self: this }, function*() {
    const now = yield* uptime
    // If all were refuted, the fault was probably none of theirs.
    const wereAllRefuted = this.#upstreams.every((upstream) => this.#rests(upstream, now))
    const cleared = [...wereAllRefuted ? this.#upstreams : this.#sources].filter((each) => this.#convicted.delete(each))
    this.#isReadingAgain = false
    this.#sources.clear()
    for (const upstream of cleared) yield* (yield* ProvidersWatch)(sourceOf(upstream), undefined)
  })

  #rests(upstream: Upstream, now: number): boolean {
    return isWithinRest(this.#convicted.get(upstream), now)
  }

  #convict(upstream: Upstream, finding: string, now: number): Effect.Effect<void> {
    // The map keeps the order of convictions.
    this.#convicted.delete(upstream)
    this.#convicted.set(upstream, now)
    const reason = `the contracts' state refutes its logs: ${finding}`
    const seen = { _tag: "ProviderFailing", provider: upstream.name, reason } as const
    return ProvidersWatch.use((observe) => observe(sourceOf(upstream), seen, { after: 0, expires: rest }))
  }
}
