/**
 * The invariants that L1's blocks show: money is conserved, nothing happens twice, and no transaction
 * exceeds its operator's limits. The checks are pure.
 */
import { roundOf } from "../../../src/domain/contracts/Petition.ts"
import { sumOf } from "../../../src/domain/Amount.ts"
import type { Address } from "../../../src/domain/Hash.ts"
import { grossBudgetOf } from "../../../src/domain/outbox/NetBudget.ts"
import type { L1Event } from "../../../src/chains/l1/logs/Events.ts"
import type { SettlerOptions } from "../../../src/prover/roles/settler/SettlerOptions.ts"
import type { Mined, ModelBlock } from "../../../src/laboratory/ModelChain.ts"
import { parameters } from "./World.ts"

export const eventsIn = <Tag extends L1Event["_tag"]>(
  blocks: ReadonlyArray<ModelBlock>,
  tag: Tag
): ReadonlyArray<Extract<L1Event, { readonly _tag: Tag }>> =>
  blocks.flatMap(({ events }) => events)
    .filter((event): event is Extract<L1Event, { readonly _tag: Tag }> => event._tag === tag)

const total = (events: ReadonlyArray<{ readonly amount: bigint }>): bigint => sumOf(events.map(({ amount }) => amount))

/** Finds money that the vault has lost or made (RW-5). */
export const lostMoney = (blocks: ReadonlyArray<ModelBlock>): string | undefined => {
  const { vault } = blocks.at(-1)!.state
  const { accounts, balance, debts, old, protocolReserve, rolled, settlementFund, unallocated, young } = vault
  const credits = sumOf([...accounts.values()].map(({ credit }) => credit))
  const owed = credits + unallocated + debts.backed + protocolReserve + settlementFund + young + old + rolled
  if (owed !== balance) return `the vault holds ${balance} wei, and its books say ${owed}`
  const paidIn = total(eventsIn(blocks, "Funded")) - total(eventsIn(blocks, "Claimed"))
  return paidIn === balance ? undefined : `the vault holds ${balance} wei, and was paid ${paidIn}`
}

const repeated = (all: ReadonlyArray<string>): string | undefined => all.find((each, at) => all.indexOf(each) < at)

/** What a node's transaction does, if a node must pay for that only once (ND-3). */
const actionOf = ({ transaction: { call, sender } }: Mined, { timestamp }: ModelBlock): string | undefined => {
  switch (call.kind) {
    case "update": {
      const { from, to } = call.update.statement
      return `${sender} sent the update from block ${from.number} to ${to.number} (${to.hash})`
    }
    case "redundant":
      return `${sender} sent a redundant proof of ${call.redundant.transition.to.hash}`
    case "flag": {
      const epoch = timestamp / BigInt(parameters.signalEpoch)
      return call.petition ? `${sender} petitioned in round ${roundOf(epoch)}` : `${sender} flagged in epoch ${epoch}`
    }
    default:
      return undefined
  }
}

/** The blocks that a credit is for. */
export const blocksOf = ({ block, blocks = 1 }) => Array.from({ length: blocks }, (_, before) => block - before)

/** Finds a payment or a transaction that happened twice. */
export const doneTwice = (blocks: ReadonlyArray<ModelBlock>): string | undefined => {
  // The vault pays a debt in instalments, and credits each one as a leaf share (RW-9).
  const payments = blocks.flatMap(({ events }) => events.filter((_, at) => events[at - 1]?._tag !== "DebtPaid"))
    .filter(({ _tag, kind }) => _tag === "Credited" && (kind === "leaf" || kind === "redundancy"))
    .flatMap((credit) => blocksOf(credit).map((block) => `the ${credit.kind} share of block ${block} was paid`))
  const actions = blocks.flatMap((block) => {
    return block.transactions.flatMap((mined) => mined.error === undefined ? actionOf(mined, block) ?? [] : [])
  })
  const found = repeated([...payments, ...actions])
  return found && `${found} twice`
}

/** Credits offset gas once they are so many seconds old. */
const creditAge = 15n * 60n

/** The most gas that a node may have paid for, in wei. Only a second provider can confirm its credits (ND-3). */
export const budgetOf = (
  blocks: ReadonlyArray<ModelBlock>,
  { account, providers }: { readonly account: Address; readonly providers: number },
  limits: SettlerOptions
): bigint => {
  const before = blocks.at(-1)!.timestamp - creditAge
  const credits = eventsIn(blocks, "Credited").filter((each) => each.account === account && each.at.timestamp <= before)
  const net = limits.dailyBudget + (providers > 1 ? total(credits) : 0n)
  const gross = grossBudgetOf(limits)
  return net < gross ? net : gross
}

/** Finds what a node's transaction offers or costs beyond its operator's limits. */
export const beyondLimits = (
  { gasUsed, transaction: { call, gas, maxFeePerGas, maxPriorityFeePerGas } }: Mined,
  { budget, paidInAll }: { readonly budget: bigint; readonly paidInAll: bigint },
  limits: SettlerOptions
): string | undefined => {
  if (maxFeePerGas > limits.maxFeePerGas) return `offers ${maxFeePerGas} wei per gas`
  if (maxPriorityFeePerGas > limits.maxPriorityFeePerGas) return `tips ${maxPriorityFeePerGas} wei per gas`
  if (gas < gasUsed) return `allows ${gas} gas, and needs ${gasUsed}`
  // Cancelling is allowed beyond the budget.
  const isOverBudget = call.kind !== "nothing" && paidInAll > budget
  return isOverBudget ? `brings the day's gas to ${paidInAll} wei` : undefined
}
