/**
 * Reads from L1's events whether an act has had its outcome, and says what L1 did and whom it paid. Pure.
 */
import { Result } from "effect"
import type { Credited, L1Event, StateUpdated } from "../../chains/l1/logs/Events.ts"
import { signalOne } from "../../domain/Block.ts"
import { shortAmount } from "../../domain/Ether.ts"
import type { Address, TransactionHash } from "../../domain/Hash.ts"
import { spanText } from "../../domain/SpanText.ts"
import { nameOf } from "../demo/Picture.ts"
import { creditedIn, isA } from "../scenarios/Scenario.ts"

export interface Outcome {
  readonly sentence: string
  /** The transaction that paid. */
  readonly transaction: TransactionHash
}

/** Fails with what L1 lacks. */
export type Finding = Result.Result<Outcome, string>

type Events = ReadonlyArray<L1Event>

const list = (parts: ReadonlyArray<string>): string => new Intl.ListFormat("en").format(parts)

const blocksOf = ({ from, to }: StateUpdated): string => {
  return to.number === from.number + 1 ? `block ${to.number}` : `blocks ${from.number + 1} to ${to.number}`
}

const spanBetween = (earlier: L1Event, later: L1Event): string => {
  return spanText(1_000 * Number(later.at.timestamp - earlier.at.timestamp))
}

const sumOf = (credits: ReadonlyArray<Credited>): bigint => credits.reduce((sum, { amount }) => sum + amount, 0n)

/** What an update paid for the proofs of blocks and for merges. */
const proofCredits = (events: Events, { at }: StateUpdated): ReadonlyArray<Credited> =>
  events.filter(isA("Credited")).filter((credit) => {
    return credit.at.transaction === at.transaction && (credit.kind === "leaf" || credit.kind === "merge")
  })

const turnOf = (events: Events, { at }: StateUpdated) => {
  return events.filter(isA("UpdatedInTurn")).find((turn) => turn.at.transaction === at.transaction)
}

const found = ({ at }: L1Event, sentence: string): Finding => Result.succeed({ sentence, transaction: at.transaction })

export const treeOutcome = (events: Events, update: StateUpdated): Finding => {
  const credits = proofCredits(events, update)
  const byProver = [...Map.groupBy(credits, ({ account }) => nameOf(account))].toSorted(([one], [other]) =>
    one.localeCompare(other)
  )
  if (!credits.some(({ kind }) => kind === "merge")) return Result.fail(`L1 paid for no merge of ${blocksOf(update)}`)
  if (byProver.length < 2) return Result.fail(`L1 paid only one prover for ${blocksOf(update)}`)
  const payments = byProver.map(([name, own]) => `${shortAmount(sumOf(own))} to ${name}`)
  return found(
    update,
    `L1 verified one proof of ${blocksOf(update)}, and paid each prover for its part of the tree: ${list(payments)}.`
  )
}

/** @param absent the prover that was stopped before the race */
export const raceOutcome = (events: Events, update: StateUpdated, absent: Address): Finding => {
  const { at, submitter } = update
  const share = creditedIn(events, at.transaction)(submitter, "submission")
  if (turnOf(events, update) !== undefined) return Result.fail(`${blocksOf(update)} settled in a turn, after the race`)
  if (submitter === absent) return Result.fail(`the stopped ${nameOf(absent)} settled ${blocksOf(update)}`)
  if (share === 0n) return Result.fail(`L1 paid ${nameOf(submitter)} nothing for its update`)
  const kept = sumOf(proofCredits(events, update).filter(({ account }) => account === absent))
  const rest = kept === 0n ? "" : `, and still paid the stopped ${nameOf(absent)} ${shortAmount(kept)} for its proofs`
  return found(
    update,
    `L1 took the update of ${blocksOf(update)} from ${nameOf(submitter)}, paid it ${
      shortAmount(share)
    } for winning the race${rest}.`
  )
}

export const turnOutcome = (events: Events, update: StateUpdated): Finding => {
  const { at, continuedBy, submitter } = update
  const holder = turnOf(events, update)?.holder
  const bounty = creditedIn(events, at.transaction)(submitter, "bounty")
  const waiting = events.filter(isA("CheckpointRegistered")).find(({ checkpoint }) => checkpoint.id === continuedBy)
  if (holder === undefined || waiting === undefined)
    return Result.fail(`${blocksOf(update)} settled in the race, and not in a turn`)
  if (holder !== submitter) return Result.fail(`${nameOf(submitter)} settled in the turn of ${nameOf(holder)}`)
  if (bounty === 0n) return Result.fail(`L1 paid ${nameOf(holder)} no bounty`)
  return found(
    update,
    `After ${blocksOf(update)} had waited ${spanBetween(waiting, update)}, L1 took the update from ${
      nameOf(holder)
    } in its turn, ` +
      `and paid it a bounty of ${shortAmount(bounty)}.`
  )
}

export const redundancyOutcome = (events: Events, update: StateUpdated): Finding => {
  const proven = events.filter(isA("RedundancyProven")).find(({ to }) => to === update.to.hash)
  if (proven === undefined) return Result.fail(`L1 has no redundant proof of ${blocksOf(update)}`)
  const earned = creditedIn(events, proven.at.transaction)(proven.holder, "redundancy")
  if (earned === 0n) return Result.fail(`L1 paid ${nameOf(proven.holder)} nothing for its redundant proof`)
  return found(
    proven,
    `L1 verified a redundant proof of ${blocksOf(update)}, ${spanBetween(update, proven)} after the first one, ` +
      `and paid ${nameOf(proven.holder)} ${shortAmount(earned)} for it.`
  )
}

/** Compares two updates of equal blocks, one from before the vote and one from after it. */
export const voteOutcome = (events: Events, before: StateUpdated, after: StateUpdated): Finding => {
  const raised = events.find(isA("MultiplierRaised"))
  if (raised === undefined) return Result.fail("L1 has not raised the price")
  const flags = events.slice(0, events.indexOf(raised)).filter(isA("Flagged")).filter(({ epoch }) =>
    epoch === raised.epoch
  )
  const low = sumOf(proofCredits(events, before))
  const high = sumOf(proofCredits(events, after))
  if (high <= low) return Result.fail(`L1 paid no more for ${blocksOf(after)} than for ${blocksOf(before)}`)
  const percent = 100n * (raised.multiplier - signalOne) / signalOne
  return found(
    after,
    `L1 counted the votes of ${
      list(flags.map(({ prover }) => nameOf(prover)).toSorted())
    }, raised the price by ${percent} %, ` +
      `and paid the provers ${shortAmount(high, low)} for ${blocksOf(after)}, up from ${shortAmount(low, high)} for ${
        blocksOf(before)
      }.`
  )
}
