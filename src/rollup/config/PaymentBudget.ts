/**
 * The limit of what a rollup's account pays to provers in 24 hours: the team's own figure, or else the most that an
 * honest day can cost under the current terms.
 */
import { Clock, Effect, type FileSystem } from "effect"
import { max } from "effect/BigInt"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { budgetInFile, budgetInMemory, type GasBudget } from "../../chains/l1/account/GasBudget.ts"
import { atPaceOf, maxHonestDayCost } from "../../domain/fees/HonestDay.ts"
import { standingChanges, type TermChanges, termsAt } from "../../domain/source/Terms.ts"
import { day } from "../../domain/SpanText.ts"
import { termsReader } from "../terms/TermsFile.ts"

export interface PaymentBudget extends GasBudget {
  /** Replaces `daily` if the team has stated no limit. It gets the number of the oldest unsettled block. */
  readonly derivedFrom?: (block: number) => Effect.Effect<bigint>
}

/** Returns the mean number of batches a day. Only settled ones count, because stolen keys can invent the others. */
const settledADay = ({ source }: JoinFile, oldestUnsettled: number, now: number): number => {
  if (source === undefined || oldestUnsettled === Infinity) return 0
  const days = (now - 1_000 * Number(source.start.timestamp)) / day
  return (oldestUnsettled - 1) / Math.max(days, 1)
}

/** Returns the most that an honest day can cost in wei, under the terms of `block` or any later ones. */
const limitFrom = (join: JoinFile, changes: TermChanges, block: number, now: number): bigint => {
  const { rollup, source } = join
  const later = standingChanges(changes).filter(({ fromBatch }) => fromBatch > block)
  const first = { blockGas: Number(rollup.blockGas), blockTime: rollup.blockTime }
  return [termsAt(rollup, changes, block), ...later]
    .map((terms) => atPaceOf({ ...rollup, ...terms, hasSource: source !== undefined }, settledADay(join, block, now)))
    .map((terms) => maxHonestDayCost(terms, first))
    .reduce((most, each) => max(most, each))
}

/**
 * Wraps a budget file with a fallback in memory. A team that has stated no limit may run its poster in a read-only
 * folder.
 */
const withMemory = (file: GasBudget): GasBudget => {
  const memory = budgetInMemory(file.daily)
  let isFileStale = false
  const useMemory = ({ message }: Error): Effect.Effect<void> =>
    Effect.suspend(() => {
      const isNews = !isFileStale
      isFileStale = true
      return isNews ? Effect.logWarning(`a restart would forget the day's payments: ${message}`) : Effect.void
    })
  return {
    daily: file.daily,
    read: Effect.suspend(() => isFileStale ? memory.read : Effect.catch(file.read, () => memory.read)),
    write: (entries) =>
      Effect.andThen(
        memory.write(entries),
        Effect.matchEffect(file.write(entries), {
          onFailure: useMemory,
          onSuccess: () => Effect.sync(() => void (isFileStale = false))
        })
      )
  }
}

/**
 * Opens the budget for payments to provers, with the stated limit or a derived one.
 *
 * @param paths of `terms.json`, and of the file that records the payments
 */
export const openPaymentBudget = Effect.fnUntraced(function*(
  stated: bigint | undefined,
  join: JoinFile,
  paths: { readonly terms: string; readonly payments: string }
): Effect.fn.Return<PaymentBudget, never, FileSystem.FileSystem> {
  if (stated !== undefined) return yield* budgetInFile(stated, paths.payments)
  const readTerms = yield* termsReader(paths.terms, join)
  let known: TermChanges = []
  // The list only grows, so a file that is lost or half written changes nothing.
  const derivedFrom = Effect.fnUntraced(function*(block: number): Effect.fn.Return<bigint> {
    const changes = yield* Effect.orElseSucceed(readTerms, () => known)
    if (changes.length > known.length) known = changes
    return limitFrom(join, known, block, yield* Clock.currentTimeMillis)
  })
  return { ...withMemory(yield* budgetInFile(yield* derivedFrom(Infinity), paths.payments)), derivedFrom }
})
