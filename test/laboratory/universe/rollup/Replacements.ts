/**
 * A prover gets nothing for a batch that another one replaces. So each replacement needs a reason that the manual
 * gives.
 */
import type { Header } from "../../../../src/domain/Block.ts"
import { cutStandsFor } from "../../../../src/domain/source/Pause.ts"
import { eventsIn } from "../ChainChecks.ts"
import { faultsAt } from "./Plan.ts"
import type { Parties } from "./Team.ts"
import type { World } from "./World.ts"

/** The batches that L1 has settled since the ledger's last restart, by their parents' hashes. */
const settledChain = (proven: ReadonlyMap<string, Header>, tip): ReadonlyMap<string, Header> => {
  const chain = new Map<string, Header>()
  for (let each = proven.get(tip.hash); each !== undefined; each = proven.get(each.parentHash))
    chain.set(each.parentHash, each)
  return chain
}

/**
 * L1 takes a registration for ever. If its poster cannot cancel it, it may arrive after the validators have left the
 * cut.
 */
const arrivedLate = ({ journal, signed }: World, blocks, cut: Header): boolean =>
  blocks.some(({ timestamp, transactions }) =>
    transactions.some(({ error, hash, transaction: { call } }) => {
      const waited = journal.secondOf(1_000 * Number(timestamp)) - signed.get(hash)?.second
      return !error && call.checkpoint?.blockHash === cut.hash && waited >= cutStandsFor / 1_000
    })
  )

/** @param lost a proven batch with the same parent as the `settled` one. All its descendants are lost, too */
const isExplained = (
  world: World,
  blocks,
  lost: Header,
  settled: Header,
  descendants: ReadonlyArray<Header>
): boolean => {
  const { journal, plan, source } = world
  const had = (tag) => faultsAt(plan, tag).some(({ at }) => at <= journal.now)
  const isDropped = (header) => source.heightOf(header) < 0
  const wasReverted = eventsIn(blocks, "CheckpointsReverted").some(({ tip }) => tip < lost.number)
  const hasOtherTerms = had("OtherFile") || world.changes.some(({ fromBatch }) => fromBatch <= lost.number)
  // Provers begin with one validator's batch, which a quorum whose nodes report other gas can outvote.
  const hasOtherGas = lost.proverGasUsed !== settled.proverGasUsed &&
    faultsAt(plan, "Source").some(({ at, how }) => ["wrongGas", "wrongTraces"].includes(how) && at <= journal.now)
  if (wasReverted || hasOtherTerms || hasOtherGas || isDropped(lost) || isDropped(settled)) return true
  // A dropped block may have been the one that did not fit in, and L1 may have lost the checkpoint of a cut.
  if (source.heightOf(lost) < source.heightOf(settled)) return had("Rollback") || had("Reorg")
  return source.heightOf(settled) < source.heightOf(lost) &&
    (descendants.every(isDropped) || arrivedLate(world, blocks, settled))
}

export const replacedBatches = (world: World, provers: Parties["provers"], blocks): string | undefined => {
  const proven = new Map(provers.flatMap((prover) => [...prover.proven]))
  const children = Map.groupBy(proven.values(), ({ parentHash }) => parentHash)
  const descendantsOf = ({ hash }) => (children.get(hash) ?? []).flatMap((child) => [child, ...descendantsOf(child)])
  for (const [parent, settled] of settledChain(proven, blocks.at(-1).state.tip)) {
    for (const lost of children.get(parent).filter((each) => each !== settled)) {
      const descendants = descendantsOf(lost)
      if (isExplained(world, blocks, lost, settled, descendants)) continue
      return `L1 has settled another batch ${lost.number}, which replaces ${1 + descendants.length} proven batches`
    }
  }
  return undefined
}
