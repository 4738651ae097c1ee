/**
 * Compares what L1 has credited to this node with the rules, and keeps the report (RW-5, RW-7).
 */
import { Effect, Option, Stream, SubscriptionRef } from "effect"
import { Wei } from "../../../domain/Amount.ts"
import { Difference, unallocated } from "../../../domain/contracts/Audit.ts"
import { hasFund, rulesOf } from "../../../domain/contracts/MarketRules.ts"
import { exactEther } from "../../../domain/Ether.ts"
import { L1 } from "../../../chains/l1/L1.ts"
import { type ExpectedCredit, Store } from "../../store/Store.ts"
import { logEvent } from "../../../platform/telemetry/Log.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { paidBlocks } from "./TransactionAudit.ts"
import { makeDeedCheck } from "./TransactionAuditFacts.ts"
import { makeIsFinal } from "./L1Finality.ts"
import { vaultShort } from "./VaultShort.ts"
import { type Rollup } from "../../../chains/l1/RollupView.ts"
import { exactSince } from "../../../chains/l1/RollupState.ts"
import { AuditReport } from "./AuditReport.ts"
import { type ProtocolParameters } from "../../../domain/contracts/ProtocolParameters.ts"

interface Findings extends Pick<AuditReport, "claiming" | "profit">, Pick<AuditReport["own"], "owed"> {
  /** Why no rewards are compared with the rules. */
  readonly unaudited?: string | undefined
}

/**
 * Merges the findings of the auditor's other loops into a report: claiming, profit, debt and why nothing was compared.
 */
const withFindings = (audited: Omit<AuditReport, "claiming">, { owed, unaudited, ...others }: Findings): AuditReport =>
  new AuditReport({
    ...audited,
    ...others,
    ...unaudited !== undefined && { compared: false, notCompared: unaudited },
    own: { ...audited.own, ...owed !== undefined && { owed } }
  })

/**
 * Creates `audit`, which checks a view of L1 against the reward rules, `show`, which adds findings, and the stream of
 * reports.
 */
export const makeAudits = Effect.fnUntraced(function*(parameters: ProtocolParameters) {
  const { minPot } = rulesOf(parameters)
  const l1 = yield* L1
  const store = yield* Store
  const alarms = yield* Alarms
  const report = yield* SubscriptionRef.make<AuditReport | undefined>(undefined)
  const isFinal = yield* makeIsFinal(l1)
  /** The differences that the last audit found in this node's transactions. */
  let lastFound: ReadonlyArray<Difference> = []

  const differencesIn = makeDeedCheck(l1, parameters)

  /**
   * Compares the credits of this node's transactions with the rules, and finishes the audit of transactions that L1 can
   * no longer drop.
   */
  const auditDeeds = Effect.fnUntraced(
    function*(seen: Rollup, expected: ReadonlyMap<string, ReadonlyArray<ExpectedCredit>>) {
      const { block, own: { deeds } } = seen
      let isL1Silent = false
      let checkedBlocks = 0
      const all: Array<Difference> = []
      for (const deed of deeds) {
        const credits = expected.get(deed.at.transaction)
        if (credits === undefined) continue
        const audited = isL1Silent ? Option.none() : yield* Effect.option(differencesIn(seen, deed, credits))
        if (Option.isNone(audited)) {
          // While the rules cannot be read, the previous result stays.
          isL1Silent = true
          all.push(...lastFound.filter((each) => each._tag === "Reward" && each.transaction === deed.at.transaction))
          continue
        }
        const differences = audited.value
        checkedBlocks += paidBlocks(deed, credits).size
        all.push(...differences)
        if (differences.length === 0 && (yield* isFinal(deed.at.block, block.number))) {
          const earned = deed.credits.reduce(
            (sum, { account, amount }) => account === l1.account ? sum + amount : sum,
            0n
          )
          const isNew = yield* store.putAudited(deed.at.transaction, {
            earned: Wei.make(earned),
            includedAt: 1_000 * Number(deed.at.timestamp)
          })
          if (isNew)
            yield* logEvent("RewardFinal", "reward is final", {
              earned: exactEther(earned),
              transaction: deed.at.transaction
            })
        }
      }
      lastFound = all
      return { checkedBlocks, differences: all }
    }
  )

  /** Returns the credit that the pending transaction should bring this node, or 0 if L1 has already executed it. */
  const readPendingCredit = Effect.fnUntraced(
    function*({ own: { deeds } }: Rollup, expected: ReadonlyMap<string, ReadonlyArray<ExpectedCredit>>) {
      const pending = Option.getOrUndefined(yield* Effect.orElseSucceed(store.inFlight, Option.none))
      if (pending === undefined || pending.variants.some(({ hash }) => deeds.some(({ at }) => at.transaction === hash)))
        return 0n
      return (expected.get(pending.id) ?? []).reduce(
        (sum, { account, amount }) => account === l1.account ? sum + amount : sum,
        0n
      )
    }
  )

  /** The results of the auditor's other loops. They may arrive before the first audit. */
  let found: Findings = { claiming: { _tag: "ReadingL1" } }
  const show = (part: Partial<Findings>): Effect.Effect<void> =>
    Effect.suspend(() => {
      found = { ...found, ...part }
      return SubscriptionRef.update(report, (now) => now && withFindings(now, found))
    })

  /** Credit as of the last audit. */
  let credited: bigint | undefined
  const logNewCredit = ({ own }: Rollup) =>
    Effect.suspend(() => {
      const earned = own.credited - (credited ?? own.credited)
      credited = own.credited
      return earned > 0n
        ? logEvent("RewardCredited", "reward is credited", {
          earned: exactEther(earned),
          claimable: exactEther(own.credited - own.claimed)
        })
        : Effect.void
    })

  const audit = Effect.fnUntraced(function*(seen: Rollup) {
    yield* logNewCredit(seen)
    yield* alarms.observe("the vault", vaultShort(seen))
    const expected = Map.groupBy(yield* store.unauditedCredits, ({ transaction }) => transaction)
    const deeds = yield* auditDeeds(seen, expected)
    const differences = [...seen.differences, ...deeds.differences]
    yield* alarms.observe("the audit", differences.length === 0 ? undefined : { _tag: "MoneyDiffers", differences })
    const { books, own: { claimed, credited, refunded = 0n, unclassified = 0n }, short } = seen
    const snapshotAt = exactSince(seen)
    const kinds = hasFund(parameters) ? { earned: credited - refunded - unclassified, refunded } : {}
    const totals = {
      credited,
      claimable: credited - claimed,
      claimed,
      bond: seen.provers.includes(l1.account) ? parameters.bond : null,
      ...(snapshotAt === undefined ? {} : { snapshotAt })
    }
    const audited = {
      l1Block: seen.block.number,
      compared: seen.notCompared === null,
      notCompared: seen.notCompared,
      differences,
      checkedBlocks: deeds.checkedBlocks,
      books,
      unallocated: unallocated(books),
      ...hasFund(parameters) ? { settlementFund: books.settlementFund ?? 0n, minPot } : {},
      own: { account: l1.account, expected: yield* readPendingCredit(seen, expected), ...totals, ...kinds },
      short
    }
    yield* SubscriptionRef.set(report, withFindings(audited, found))
  })

  return { audit, show, reports: Stream.filter(SubscriptionRef.changes(report), (one) => one !== undefined) }
})
