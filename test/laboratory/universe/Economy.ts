/** What work costs a plan's provers, and the invariants about their money. Amounts are in wei. */
import { max } from "effect/BigInt"
import { sumOf } from "../../../src/domain/Amount.ts"
import { accountOf } from "../../../src/domain/contracts/Vault.ts"
import { firstPayOf } from "../../../src/domain/fees/StorageGas.ts"
import { lossLimitOf } from "../../../src/domain/outbox/GasPolicy.ts"
import type { Node, Run } from "./Node.ts"
import { endOf, faultsOf, hits, type Plan } from "./Plan.ts"
import { prices } from "./Service.ts"
import { blockGas, blockTime, floorOf, parametersOf, usualGasPrice } from "./World.ts"

/** Blocks at the floor pay it, and underpriced ones do not. */
export const reservationPriceOf = (plan: Plan): bigint => floorOf(plan) * 2n / 5n

export const allowanceOf = (plan: Plan, prover: number): bigint =>
  BigInt(plan.provers[prover].allowance ?? 0) * reservationPriceOf(plan) * blockGas

export const fundsFor = (updates: number): bigint => BigInt(updates) * 1_000_000n * usualGasPrice

export const isCostly = (plan: Plan, block: number): boolean =>
  faultsOf(plan, "CostlyBlock").some(({ at }) => block === 1 + Math.floor(at / blockTime))

/** What a service charges for a block. A costly one takes twice the fees of a full block. */
export const chargeFor = (plan: Plan, block: number): bigint =>
  isCostly(plan, block) ? 2n * floorOf(plan) * blockGas : prices.block

/** Whether some prover can bear each of a plan's losses. Otherwise the limits may rightly stop the rollup. */
export const mustRecover = ({ economy, provers }: Plan): boolean =>
  economy === undefined || provers.some(({ allowance = Infinity, buys, funds }) => !buys && !funds && allowance >= 100)

/**
 * The loss on a node's proofs stays within its allowance and the refill. Pay counts at the largest share that a leaf
 * can get, and such plans have no age bonus.
 */
export const lostOnProofs = ({ journal, plan }: Run, { prover, records }: Node): string | undefined => {
  const { allowance, buys } = plan.provers[prover]
  if (plan.economy === undefined || (allowance === undefined && !buys)) return undefined
  const { market, shares } = parametersOf(plan)
  const share = BigInt(shares.leaf + (plan.proofs === "joined" ? shares.merge : 0))
  const lost = sumOf([...records.paidFor.values()].map(({ number, proverFees, proverGasUsed }) => {
    const cost = buys ? chargeFor(plan, number) : reservationPriceOf(plan) * proverGasUsed
    return max(cost - max(proverFees, market?.minPot ?? 0n) * share / 10_000n, 0n)
  }))
  // A node that starts with another clock cannot know how long it was off.
  const jumps = faultsOf(plan, "ClockJump").filter((jump) => hits(jump, prover))
  const seconds = jumps.reduce((sum, { by }) => sum + Math.min(Math.abs(by), 86_400), Math.ceil(journal.now) + 60)
  const allowed = allowanceOf(plan, prover) * BigInt(86_400 + seconds) / 86_400n
  return lost > allowed ? `it has lost ${lost} wei on proofs, and may lose ${allowed}` : undefined
}

/** An update that settles blocks costs at most its limit of loss more than it earns. Any payee may be new. */
export const lostOnUpdate = ({ operator, settings }: Node, { gasUsed, hash, paid }, events): string | undefined => {
  const own = events.filter(({ at }) => at.transaction === hash)
  if (!own.some(({ _tag }) => _tag === "StateUpdated")) return undefined
  const credits = own.filter(({ _tag, account }) => _tag === "Credited" && account === operator.account)
  const lost = paid - sumOf(credits.map(({ amount }) => amount))
  const firstPay = firstPayOf(own.filter(({ _tag }) => _tag === "Credited"), () => true, paid / gasUsed)
  return lost > lossLimitOf(settings, firstPay) ? `loses ${lost} wei` : undefined
}

/** Five minutes after the last fault, no node with a profit lacks ether that its credit could supply. */
export const ranDry = ({ journal, plan }: Run, { alarms, operator: { account } }: Node, head): string | undefined => {
  const empty = alarms.find(({ cause }) => cause._tag === "AccountEmpty")
  if (empty === undefined || plan.economy === undefined) return undefined
  const { credit } = accountOf(head.state.vault, account)
  const profit = credit + (head.received.get(account) ?? 0n) - (head.paid.get(account) ?? 0n)
  const since = Math.max(journal.secondOf(empty.since), ...plan.faults.filter(({ at }) => at <= journal.now).map(endOf))
  const isNeedless = profit > 0n && credit > empty.cause.needed && journal.now - since > 300
  return isNeedless ? `it has no ether beside a credit of ${credit} wei` : undefined
}
