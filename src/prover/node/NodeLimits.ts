/**
 * The default spending limits of a node, where its operator states none.
 *
 * They follow from `join.json`, which is not trusted. So a node stores them at its first start, and no later file
 * changes them. A cluster also stores them in its database, because its first host can be replaced.
 */
import { Duration, Effect, Equal, type FileSystem, Schema, Struct } from "effect"
import { max, min } from "effect/BigInt"
import { existsSync } from "node:fs"
import { join } from "node:path"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { hasFund, rulesOf } from "../../domain/contracts/MarketRules.ts"
import { isDevelopmentChain } from "../../domain/DevelopmentChain.ts"
import { exactAmount } from "../../domain/Ether.ts"
import { newestFork } from "../../domain/fees/ForkGas.ts"
import { limitsFor, maxDerivedLoss, type OperatorLimits } from "../../domain/fees/MarketSizing.ts"
import { refundedGas } from "../../domain/fees/RefundSizing.ts"
import { repricedGas } from "../../domain/fees/Repricing.ts"
import { grossBudgetOf } from "../../domain/outbox/NetBudget.ts"
import {
  type ConfigurationUnusable,
  readConfigurationFile,
  writeJson
} from "../../platform/config/ConfigurationFile.ts"
import { identityFile, limitsFile, storeFile } from "./NodeFiles.ts"

/** The daily budget on a development chain. Test ether costs nothing, and devnets are settled every few seconds. */
export const testBudget = 100n * 10n ** 18n

/** The inputs from which the limits are derived. */
export type Joined = Pick<JoinFile, "chainId" | "proofSystems" | "rollup" | "settling">

/** Rounds up to three significant digits. */
const roundedUp = (wei: bigint): bigint => {
  const step = 10n ** BigInt(Math.max(String(wei).length - 3, 0))
  return (wei + step - 1n) / step * step
}

/** The highest base fee that the rollup's fund refunds, if it has one. */
export const refundedUpTo = ({ rollup: { parameters } }: Joined): bigint | undefined =>
  hasFund(parameters) ? rulesOf(parameters).refundMaxBaseFee : undefined

/** Caps the file's gas figures at the refund's, because L1 confirms only those. */
const withinRefund = (joined: Joined): Joined => {
  const { parameters, settlementGas: stated } = joined.rollup
  const { block, update } = refundedGas(parameters) ?? stated
  const settlementGas = { ...stated, update: min(stated.update, update), block: min(stated.block, block) }
  return { ...joined, rollup: { ...joined.rollup, settlementGas } }
}

/**
 * Derives the limits with which one node can settle all blocks at `highestBaseFee`, also after L1's next fork. Without
 * that fee, as for a rollup without a fund, it sets only a development chain's daily budget.
 */
export const deriveLimits = (joined: Joined, highestBaseFee = refundedUpTo(joined)): Partial<OperatorLimits> => {
  const least = isDevelopmentChain(joined.chainId) ? testBudget : 0n
  if (highestBaseFee === undefined) return least === 0n ? {} : { dailyBudget: least }
  const blockTime = Math.max(Duration.toMillis(joined.rollup.blockTime), 1)
  const limits = limitsFor(highestBaseFee, repricedGas(withinRefund(joined), newestFork), joined.settling, blockTime)
  return {
    maxFeePerGas: roundedUp(limits.maxFeePerGas),
    dailyBudget: max(least, roundedUp(limits.dailyBudget)),
    grossDailyBudget: max(grossBudgetOf({ dailyBudget: least }), roundedUp(limits.grossDailyBudget)),
    claimAtLeast: roundedUp(limits.claimAtLeast)
  }
}

/**
 * Overrides derived limits with the operator's own. A derived limit on all gas is raised to the operator's limit of
 * loss.
 */
export const withOwnLimits = (
  derived: Partial<OperatorLimits>,
  own: Partial<OperatorLimits>
): Partial<OperatorLimits> => {
  const gross = derived.grossDailyBudget
  return { ...derived, ...gross !== undefined && { grossDailyBudget: max(gross, own.dailyBudget ?? 0n) }, ...own }
}

const amount = Schema.optionalKey(Schema.BigIntFromString.check(Schema.isGreaterThanOrEqualToBigInt(0n)))

/** The stored limits. A missing field has the configuration's default. */
export const NodeLimits = Schema.Struct({
  settling: Schema.Struct({
    maxFeePerGas: amount,
    dailyBudget: amount,
    grossDailyBudget: amount,
    claimAtLeast: amount
  }),
  work: Schema.Struct({ unblockAtLoss: Schema.Boolean })
})
export type NodeLimits = typeof NodeLimits.Type

/** The limits of a node that ran before limits were derived: the configuration's defaults. */
const earlierLimits: NodeLimits = { settling: {}, work: { unblockAtLoss: false } }

/**
 * Whether stored limits come from a development chain, which alone gives a derived limit above the cap. They must not
 * last into a chain with real money.
 */
const isLeftFromTest = ({ settling: { dailyBudget = 0n } }: NodeLimits, joined: Joined | undefined): boolean =>
  dailyBudget > maxDerivedLoss && joined !== undefined && !isDevelopmentChain(joined.chainId)

export interface FoundLimits {
  readonly limits: NodeLimits
  /** Whether they follow from the current `join.json`, because the data folder has no usable ones stored. */
  readonly isDerived: boolean
}

/**
 * Returns the limits that this data folder stores. Derives them from `joined` if the folder is new, or if its limits
 * are left from a development chain. A used folder without stored limits gets the configuration's defaults.
 *
 * @param joined undefined while the rollup is not deployed
 */
export const limitsIn = Effect.fnUntraced(function*(
  data: string,
  joined: Joined | undefined
): Effect.fn.Return<FoundLimits, ConfigurationUnusable, FileSystem.FileSystem> {
  const has = (name: string): boolean => existsSync(join(data, name))
  const stored = has(limitsFile) ? yield* readConfigurationFile(NodeLimits, join(data, limitsFile)) : undefined
  if (stored !== undefined && !isLeftFromTest(stored, joined)) return { limits: stored, isDerived: false }
  if (stored === undefined && (has(storeFile) || has(identityFile))) return { limits: earlierLimits, isDerived: false }
  const settling = joined === undefined ? {} : deriveLimits(joined)
  return { limits: { settling, work: { unblockAtLoss: true } }, isDerived: true }
})

/** The settings that a cluster's database has. Those of 0.11.0 and earlier lack `limits`. */
export interface PublishedLimits {
  readonly limits?: NodeLimits
  readonly settling: NodeLimits["settling"]
  readonly work: Partial<NodeLimits["work"]>
}

const limitNames = Struct.keys(NodeLimits.fields.settling.fields)

/** Returns the limits of a cluster that has run before. A first host with a new data folder must not derive others. */
export const clusterLimits = ({ limits, settling, work }: PublishedLimits, ofFolder: FoundLimits): NodeLimits => {
  if (limits !== undefined || !ofFolder.isDerived) return limits ?? ofFolder.limits
  return { settling: Struct.pick(settling, limitNames), work: { unblockAtLoss: work.unblockAtLoss ?? false } }
}

/**
 * Stores the limits, and logs newly derived ones that the operator has not replaced. Call it before anything else in
 * the folder shows that the node has run.
 *
 * @param own the limits that the configuration states
 */
export const storeLimits = Effect.fnUntraced(function*(
  data: string,
  { isDerived, limits }: FoundLimits,
  own: Partial<OperatorLimits>
): Effect.fn.Return<void, Error, FileSystem.FileSystem> {
  if (limits === earlierLimits) return
  const file = join(data, limitsFile)
  if (existsSync(file) && Equal.equals(yield* readConfigurationFile(NodeLimits, file), limits)) return
  yield* writeJson(file, Schema.encodeSync(NodeLimits)(limits), 0o600)
  const applied = withOwnLimits(limits.settling, own)
  const derived = limitNames.flatMap((name) => {
    return applied[name] === undefined || name in own ? [] : [`settling.${name} ${exactAmount(applied[name])}`]
  })
  if (!isDerived || derived.length === 0) return
  yield* Effect.logInfo(`derived these limits from join.json: ${derived.join(", ")}. State others in the configuration`)
})
