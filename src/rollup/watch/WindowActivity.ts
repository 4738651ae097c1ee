/**
 * Adds up what a window's events say about provers, payments and waiting blocks. Pure.
 */
import type { L1Event } from "../../chains/l1/logs/Events.ts"
import { millis, mostProvers, type WatchedState } from "./WatchedState.ts"
import type { Leftover } from "./Growth.ts"
import type { ProverRecord, Summary } from "./Status.ts"

export type Events = ReadonlyArray<L1Event>

type Tagged<Tag> = Extract<L1Event, { readonly _tag: Tag }>

/** Returns the events with this tag. */
export const only = <Tag extends L1Event["_tag"]>(events: Events, tag: Tag): Array<Tagged<Tag>> => {
  return events.filter((event): event is Tagged<Tag> => event._tag === tag)
}

/** The events under the rules of the active `StateUpdate` contract. */
export const sinceUpgrade = (events: Events): Events => {
  return events.slice(events.findLastIndex(({ _tag }) => _tag === "SuccessorInstalled") + 1)
}

/** Sums the events' amounts. */
export const total = (events: ReadonlyArray<{ readonly amount: bigint }>): bigint => {
  return events.reduce((sum, { amount }) => sum + amount, 0n)
}

/** Returns the time of an event's L1 block, in milliseconds since 1970. */
export const timeOf = ({ at }: L1Event): number => millis(at.timestamp)

/** Returns the last event's time in milliseconds since 1970, or null if there is no event. */
export const lastTimeOf = (events: Events): number | null => events.length === 0 ? null : timeOf(events.at(-1)!)

/** The provers that are registered or have worked, the busiest first, and at most `mostProvers` of them. */
export const proversIn = (events: Events, { proverCount, provers }: WatchedState): ReadonlyArray<ProverRecord> => {
  const rewards = only(events, "Credited").filter(({ kind }) => kind !== "refund")
  const credits = Map.groupBy(rewards, ({ account }) => account)
  const updates = Map.groupBy(only(events, "StateUpdated"), ({ submitter }) => submitter)
  const owedBlocks = new Map(only(events, "PotShort").map(({ block, blocks }) => [block, blocks]))
  const blocksIn = (some: typeof rewards): number => {
    // A pot can have a credit for its leaves, one for their bonus, and later ones for its debt.
    const pots = Map.groupBy(some.filter(({ kind }) => kind === "leaf" || kind === "bonus"), ({ block }) => block)
    return pots.entries().reduce((sum, [block, [first]]) => sum + (first!.blocks ?? owedBlocks.get(block) ?? 1), 0)
  }
  const allBlocks = blocksIn(rewards)
  const records = Array.from(new Set([...provers, ...credits.keys(), ...updates.keys()]), (address): ProverRecord => {
    const earned = credits.get(address) ?? []
    const submitted = updates.get(address) ?? []
    const blocks = blocksIn(earned)
    return {
      address,
      isRegistered: provers.includes(address) || (provers.length < proverCount ? null : false),
      blocks,
      share: allBlocks === 0 ? null : blocks / allBlocks,
      updates: submitted.length,
      lastUpdateAt: lastTimeOf(submitted),
      earnedWei: total(earned)
    }
  })
  return records.sort((one, other) => other.blocks - one.blocks || other.updates - one.updates).slice(0, mostProvers)
}

/** The updates after the window's first checkpoint. Without any, that checkpoint stands for one. */
export const leftoversIn = (events: Events, l1State: WatchedState): ReadonlyArray<Leftover> => {
  const leftovers: Array<Leftover> = []
  let head: number | undefined
  for (const event of events) {
    if (event._tag === "CheckpointRegistered") head = event.checkpoint.number
    if (event._tag === "CheckpointsReverted") head = event.headNumber
    if (event._tag !== "StateUpdated" || head === undefined) continue
    leftovers.push({ at: timeOf(event), settled: event.to.number - event.from.number, left: head - event.to.number })
  }
  const [first] = only(events, "CheckpointRegistered")
  if (leftovers.length > 0 || first === undefined) return leftovers
  return [{ at: timeOf(first), settled: 0, left: Math.max(first.checkpoint.number - l1State.tip, 0) }]
}

const backlogParts = 96

/** Returns the maximum number of waiting blocks, in each of equal parts of the window. */
export const backlogIn = (events: Events, l1State: WatchedState, window: Summary["window"]): ReadonlyArray<number> => {
  if (window === null) return []
  let tip: number = only(events, "StateUpdated")[0]?.from.number ?? l1State.tip
  let head = only(events, "CheckpointRegistered").length === 0 ? l1State.head.number : tip
  let next = 0
  return Array.from({ length: backlogParts }, (_, part) => {
    const end = window.from + (window.to - window.from) * (part + 1) / backlogParts
    let most = Math.max(0, head - tip)
    for (let event = events[next]; event !== undefined && timeOf(event) <= end; event = events[++next]) {
      if (event._tag === "CheckpointRegistered") head = event.checkpoint.number
      if (event._tag === "CheckpointsReverted") head = event.headNumber
      if (event._tag === "StateUpdated" || event._tag === "Resumed") tip = event.to.number
      most = Math.max(most, head - tip)
    }
    return most
  })
}
