/**
 * An observation as the row of words that `contracts/test/differential/Lens.sol` reads, in its order.
 */
import type { ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import type { Observation } from "../../../src/domain/contracts/Settlement.ts"

/** A word and what it is. */
export type Word = readonly [name: string, value: bigint]

const yes = (value: boolean) => value ? 1n : 0n

const latest = (...times: ReadonlyArray<bigint>) => times.reduce((a, b) => a > b ? a : b)

/** Bytes of a validator's key on L1. */
const keyLength = 20

/**
 * What the lens reads if the contracts are where an observation says.
 *
 * @param at L1 time in seconds
 */
export const wordsOf = (observed: Observation, at: bigint, { bond }: ProtocolParameters): ReadonlyArray<Word> => {
  const leaving = observed.accounts.filter(({ unlocksAt }) => unlocksAt !== 0n).length
  return [
    ["time", at],
    ["tip.hash", BigInt(observed.tip.hash)],
    ["tip.number", BigInt(observed.tip.number)],
    ["claimed.fees", observed.claimed.fees],
    ["claimed.gas", observed.claimed.gas],
    ["stateUpdate", BigInt(observed.stateUpdate)],
    ["successor", BigInt(observed.successor)],
    ["successorDueAt", observed.successorDueAt],
    ["headId", BigInt(observed.headId)],
    ["generation", BigInt(observed.generation)],
    ["floor", BigInt(observed.floor)],
    ["validators.epoch", observed.validators.epoch],
    ["validators.count", BigInt(observed.validators.count)],
    ["validators.keys", BigInt(observed.validators.count * keyLength)],
    ["governor", BigInt(observed.governor)],
    ["pendingGovernor", BigInt(observed.pendingGovernor)],
    ["idleSince", observed.idleSince],
    ["turn.inFallback", yes(observed.turn.inFallback)],
    ["turn.index", BigInt(observed.turn.index)],
    ["turn.holder", BigInt(observed.turn.holder)],
    ["turn.endsAt", observed.turn.endsAt],
    ["revertDueAt", observed.revertDueAt],
    ["totalReputation", observed.totalReputation],
    ["unallocated", observed.unallocated],
    ["owed", observed.owed],
    ["redundancyReserve", observed.redundancyReserve],
    ["protocolReserve", observed.protocolReserve],
    ["settlementFund", observed.settlementFund],
    ["assignees", BigInt(observed.assignees)],
    ["vault's balance", observed.balance],
    // Bonds of those that are registered, and of those that left and were not paid yet.
    ["prover registry's balance", bond * BigInt(observed.provers.length + leaving)],
    ["signal.epoch", observed.signal.epoch],
    ["signal.multiplier", observed.signal.multiplier],
    ["provers", BigInt(observed.provers.length)],
    ...observed.provers.flatMap((
      { prover, since },
      i
    ): ReadonlyArray<Word> => [[`prover ${i}`, BigInt(prover)], [`prover ${i} since`, since]]),
    // A place that has become empty stands for one of the rest since their number changed, if that was later.
    [
      "place beyond the provers since",
      latest(0n, ...observed.provers.slice(0, 1).flatMap(({ since }) => [since, observed.proversSince]))
    ],
    ...observed.checkpoints.flatMap((checkpoint): ReadonlyArray<Word> => [
      [`checkpoint ${checkpoint.id} number`, BigInt(checkpoint.number)],
      [`checkpoint ${checkpoint.id} registeredAt`, checkpoint.registeredAt],
      [`checkpoint ${checkpoint.id} continuedAt`, checkpoint.continuedAt],
      [`checkpoint ${checkpoint.id} continuedAmong`, BigInt(checkpoint.continuedAmong)],
      [`checkpoint ${checkpoint.id} depth`, BigInt(checkpoint.depth)],
      [`checkpoint ${checkpoint.id} generation`, BigInt(checkpoint.generation)],
      [`checkpoint ${checkpoint.id} live`, yes(checkpoint.live)]
    ]),
    ...observed.boundaries.flatMap(({ checkpointed = false, claim, hash, number }): ReadonlyArray<Word> => [
      [`boundary ${hash} proven`, yes(checkpointed)],
      [`boundary ${hash} number`, BigInt(number)],
      [`boundary ${hash} claim`, claim]
    ]),
    ...observed.accounts.flatMap((
      { account, credit, hasFlagged, receiver, registered, reputation, sender, unlocksAt, updates }
    ): ReadonlyArray<Word> => [
      [`account ${account} registered`, yes(registered)],
      [`account ${account} unlocksAt`, unlocksAt],
      [`account ${account} credit`, credit],
      [`account ${account} receiver`, BigInt(receiver)],
      [`account ${account} reputation`, reputation],
      [`account ${account} updates`, BigInt(updates)],
      [`account ${account} hasFlagged`, yes(hasFlagged)],
      [`account ${account} sender`, BigInt(sender)]
    ]),
    ["bookings", BigInt(observed.bookings.length)],
    ...observed.bookings.flatMap(({ deputy, lastBlock, leader }, i): ReadonlyArray<Word> => [
      [`booking ${i} leader`, BigInt(leader)],
      [`booking ${i} deputy`, BigInt(deputy ?? 0)],
      [`booking ${i} lastBlock`, BigInt(lastBlock)]
    ])
  ]
}
