/**
 * Remembers the outages that a host's probes did not show. Times are uptimes in milliseconds.
 *
 * No probe sends a transaction. So if the provider refuses those, every standby looks sound, takes the settler, and
 * gets the same alarm. A host that was wrong in this way doubts its probe for a while, and longer after each vain
 * takeover. It must try again some day, because only its own route may have been repaired.
 */
import type { Dependency } from "../../domain/conditions/Dependencies.ts"
import { pauseAfter } from "../../platform/telemetry/Retry.ts"
import { Streaks } from "../jobs/Streaks.ts"

/** The wait before the next takeover for the same dependency. Each further vain takeover quadruples it. */
const doubtLasts = { first: "5 minutes", longest: "4 hours" } as const

/** A takeover was in vain if the host has the alarm within this time. */
const probationTime = 15 * 60_000

/** An outage is over for good once no host has had its alarm for this time. */
const calmTime = 5 * 60_000

/** What one poll has found about a dependency. */
export interface DependencyObservation {
  /** Whether this host has an alarm about the dependency. */
  readonly hasAlarm: boolean
  /** Whether its probe has failed. */
  readonly hasFailed: boolean
  /** Whether any host has such an alarm. */
  readonly isSuspect: boolean
}

interface Outage {
  readonly isHidden: boolean
  readonly isOver: boolean
  readonly seenAt: number
}

/** Tracks, for each dependency, whether this host's probe has missed an outage, and for how long it is distrusted. */
export class ProbeDistrust {
  readonly #vainTakeovers = new Streaks()
  readonly #takenAt = new Map<Dependency, number>()
  readonly #suspectAt = new Map<Dependency, number>()
  readonly #outages = new Map<Dependency, Outage>()

  /** Notes that the host has taken a role, because its holder lacked this dependency. */
  tookOver(dependency: Dependency, now: number): void {
    this.#takenAt.set(dependency, now)
  }

  /** Records a poll's findings about a dependency. */
  saw(dependency: Dependency, { hasAlarm, hasFailed, isSuspect }: DependencyObservation, now: number): void {
    if (isSuspect) this.#suspectAt.set(dependency, now)
    else if (now - (this.#suspectAt.get(dependency) ?? now) >= calmTime) this.#outages.delete(dependency)
    const last = this.#outages.get(dependency)
    if (last?.isOver === false) {
      this.#outages.set(dependency, { ...last, isOver: !hasAlarm, seenAt: now })
    } else if (hasAlarm) {
      this.#outages.set(dependency, { isHidden: !hasFailed, isOver: false, seenAt: now })
      const wasInVain = !hasFailed && now - (this.#takenAt.get(dependency) ?? -Infinity) < probationTime
      if (wasInVain) this.#vainTakeovers.extend(dependency, now)
      else this.#vainTakeovers.end(dependency)
    }
  }

  /** Whether the probe of a dependency is distrusted now, because it has missed a recent outage. */
  doubts(dependency: Dependency, now: number): boolean {
    const outage = this.#outages.get(dependency)
    const vain = this.#vainTakeovers.of(dependency)?.count ?? 0
    return outage?.isHidden === true && now < outage.seenAt + pauseAfter(doubtLasts, 1 + 2 * vain)
  }
}
