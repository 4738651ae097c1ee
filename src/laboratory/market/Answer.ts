/**
 * Runs the cases of a study, and answers a rollup's team: where the rollup is live, and what to change where it is not.
 */
import { Effect } from "effect"
import { type LiveLimit, liveUpTo, paysUpTo } from "../../domain/fees/Liveness.ts"
import { adviceOn, type Change, isLate, losesMoney } from "./Advice.ts"
import type { Outcome } from "./Books.ts"
import { livenessTermsOf, marketOf, racerCount, type Setting } from "./Market.ts"
import type { Engine } from "./PureEngine.ts"
import type { Case, Study } from "./Study.ts"

export interface Verdict extends Omit<Outcome, "samples"> {
  readonly isLate: boolean
  readonly losesMoney: boolean
}

export interface CaseAnswer extends Verdict {
  readonly name: string
  readonly changes: ReadonlyArray<Change>
  /** The same case with those changes. */
  readonly changed: Verdict | null
}

/** Amounts are in wei, and times in seconds. */
export interface Answer extends Pick<Study, "notes" | "read" | "warnings"> {
  readonly system: string
  readonly seconds: number
  readonly seed: number
  readonly etherPrice: number
  /** The time and the cost of proving a block at the target, for the first provers. */
  readonly provingTime: number
  readonly provingCost: bigint
  readonly liveUpTo: LiveLimit
  /** The base fee up to which provers earn more than they pay at the floor. */
  readonly paysUpTo: bigint
  readonly cases: ReadonlyArray<CaseAnswer>
}

/** Hears which run goes on, and the part of it that is done. */
export type OnProgress = (stage: string, done: number) => void

const answerCase = Effect.fnUntraced(
  function*({ name, setting }: Case, engine: Engine, onProgress: OnProgress) {
    const judge = Effect.fnUntraced(function*(judged: Setting, stage: string) {
      const market = marketOf(judged)
      onProgress(stage, 0)
      const outcome = yield* engine(market, (done) => onProgress(stage, done))
      const { samples: _, ...figures } = outcome
      return {
        outcome,
        verdict: { ...figures, isLate: isLate(market, outcome), losesMoney: losesMoney(outcome) }
      }
    })
    const { outcome, verdict } = yield* judge(setting, name)
    const advice = adviceOn(setting, outcome)
    const changed = advice.changes.length === 0
      ? null
      : (yield* judge(advice.setting, `${name}, with changes`)).verdict
    return { name, ...verdict, changes: advice.changes, changed }
  }
)

export const answer = Effect.fnUntraced(function*(
  { cases, notes, read, warnings }: Study,
  engine: Engine,
  onProgress: OnProgress
): Effect.fn.Return<Answer> {
  const { setting } = cases[0]!
  const market = marketOf(setting)
  const [terms, racers, [{ costOf, speed }]] = [livenessTermsOf(market), racerCount(market), market.groups]
  const provingCost = costOf(market.usualTime + market.mergeTime, 0)
  return {
    system: market.system.id,
    seconds: market.seconds,
    seed: market.seed,
    etherPrice: setting.scenario.etherPrice,
    provingTime: market.usualTime / speed,
    provingCost,
    liveUpTo: liveUpTo(terms, racers),
    paysUpTo: paysUpTo(terms, racers, provingCost),
    cases: yield* Effect.forEach(cases, (each) => answerCase(each, engine, onProgress)),
    read,
    notes,
    warnings
  }
})
