/** A model of a source's blocks, and the batches that follow from them. */
import { Duration } from "effect"
import { genesisCheckpoint, nextCheckpoint } from "../../../src/domain/Checkpoint.ts"
import { PriceRule, usualRule } from "../../../src/domain/fees/ProverPrice.ts"
import { toHex32 } from "../../../src/domain/Hash.ts"
import { closeBatch, genesisBatch } from "../../../src/domain/source/Batch.ts"

export const rules = {
  price: new PriceRule({ ...usualRule(1_000n, 100n, { blockTime: 1n, targetLag: 10n }, false), demand: false }),
  blockGas: 100n,
  blockTime: Duration.seconds(10),
  checkpointInterval: 2,
  maxBlocks: 6
}

/** Each block is a batch. From the height `fork` on, the blocks are others. */
export const blockAt = (height, fork = Infinity) => {
  const hashAt = (at) => toHex32(BigInt(at + (at >= fork ? 1e6 : 1)))
  return {
    height,
    hash: hashAt(height),
    parentHash: hashAt(height - 1),
    stateRoot: hashAt(height),
    gas: 7n,
    timestamp: BigInt(10 * height)
  }
}

export const genesis = genesisBatch(blockAt(0), rules.price.floor)
export const root = genesisCheckpoint(genesis.header.ref, genesis.header.stateRoot)

export const batchesUpTo = (last, fork) => {
  const all = [genesis]
  while (all.length <= last)
    all.push(closeBatch(rules, all.at(-1), { last: blockAt(all.length, fork), gas: 7n }, 1_000_000n))
  return all
}

export const checkpointOf = (parent, { header, totals }) => nextCheckpoint(parent.id, header, totals)
