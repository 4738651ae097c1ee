/**
 * Decides which batches of an untrusted file L1 vouches for. Pure.
 *
 * After a theft, a checkpoint alone proves nothing: the thief can sign a batch with true blocks and invented fees, and
 * put it into the file. A validator that took it would confirm it to the poster, which would pay. So a batch counts
 * only if the vault has already received its fees.
 *
 * Only a header is covered by its hash. So the totals come from L1, and the other fields are dropped. The height stays
 * as a hint, which the caller checks with its node.
 */
import { addBlocks, noTotals } from "../Checkpoint.ts"
import type { Anchor, Batch } from "./Batch.ts"

export interface ImportFacts {
  /** The batches that L1 names, oldest first: the settled one, and those of later checkpoints. */
  readonly anchors: ReadonlyArray<Anchor>
  /** The total of prover fees up to which the vault has the money. */
  readonly paid: bigint
}

/** The batch with a hash and its ancestors, oldest first. */
const chainTo = (byHash: ReadonlyMap<string, Batch>, { hash, number }: Anchor): ReadonlyArray<Batch> => {
  const chain: Array<Batch> = []
  let batch = byHash.get(hash)
  while (batch !== undefined && batch.header.number === number - chain.length) {
    chain.push(batch)
    batch = byHash.get(batch.header.parentHash)
  }
  return chain.reverse()
}

/**
 * Returns the file's batches that L1 vouches for, as an unbroken chain, oldest first. It is empty if the file lacks the
 * first anchor's batch.
 */
export const vouchedBatches = (file: ReadonlyArray<Batch>, { anchors, paid }: ImportFacts): ReadonlyArray<Batch> => {
  const byHash = new Map(file.map((batch) => [batch.header.hash, batch]))
  const [first] = anchors
  if (first === undefined || !byHash.has(first.hash)) return []
  const last = anchors.findLast((anchor) => chainTo(byHash, anchor).some(({ header }) => header.hash === first.hash))
  const chain = chainTo(byHash, last ?? first)
  const upToFirst = addBlocks(
    noTotals,
    chain.map(({ header }) => header).filter(({ number }) => number <= first.number)
  )
  let totals = { fees: first.totals.fees - upToFirst.fees, gas: first.totals.gas - upToFirst.gas }
  return chain.flatMap(({ header, height }) => {
    totals = addBlocks(totals, [header])
    return totals.fees >= 0n && totals.gas >= 0n && totals.fees <= paid ? [{ header, height, totals }] : []
  })
}
