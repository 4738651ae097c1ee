/**
 * Gives a new rollup a STAND-IN for a settled year of the sample chain.
 *
 * A validator's database gets rows of the real size, of which only the last one fits the chain. The contracts get that
 * batch as their tip by writes to anvil's storage. They have no logs of the year, and no fees are owed for it.
 */
import { Schema } from "effect"
import { DatabaseSync } from "node:sqlite"
import { concat, type Hex, keccak256, toHex } from "viem"
import { BlockNumber } from "../../src/domain/Amount.ts"
import { Header } from "../../src/domain/Block.ts"
import {
  CertifiedCheckpoint,
  type Checkpoint,
  nextCheckpoint,
  noTotals,
  QuorumCertificate
} from "../../src/domain/Checkpoint.ts"
import { Batch } from "../../src/domain/source/Batch.ts"
import type { Contracts } from "../chain/Contracts.ts"

const checkpointInterval = 128
export const batchesAYear = 24_638 * checkpointInterval

const encodeBatch = Schema.encodeSync(Schema.fromJsonString(Batch))
const encodeCertified = Schema.encodeSync(Schema.fromJsonString(CertifiedCheckpoint))
const word = (value: bigint | number): Hex => toHex(value, { size: 32 })

/** @param like a batch of the year's last block */
export const lastBatch = (like: Batch): Batch => {
  return { ...like, header: new Header({ ...like.header, number: BlockNumber.make(batchesAYear) }), totals: noTotals }
}

/** Returns the year's last checkpoint. */
export const fillDatabase = (file: string, last: Batch): Checkpoint => {
  const database = new DatabaseSync(file)
  const { header } = last
  const usual = encodeBatch({ ...last, totals: { fees: 10n ** 20n, gas: 10n ** 14n } })
  const witness = JSON.stringify({ size: 50e6, sha256: word(1), gzip: { size: 21e6, sha256: word(2) } })
  database.exec("PRAGMA synchronous = OFF; BEGIN")
  database.prepare(`
    WITH RECURSIVE each(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM each WHERE n < ${batchesAYear - 1})
    INSERT INTO batch (number, hash, json, gzip_file)
    SELECT n, ?, replace(?, '"number":${batchesAYear}', '"number":' || n), ? FROM each
  `).run(header.hash, usual, witness)
  const insertBatch = database.prepare("INSERT INTO batch (number, hash, json) VALUES (?, ?, ?)")
  insertBatch.run(batchesAYear, header.hash, encodeBatch(last))

  const insert = database.prepare("INSERT INTO checkpoint VALUES (?, ?, ?, ?, 1)")
  const certificate = new QuorumCertificate({ signature: toHex(1, { size: 128 }), signers: 1n })
  const parent = keccak256(word(batchesAYear - checkpointInterval)) as Checkpoint["id"]
  const checkpoint = nextCheckpoint(parent, header, noTotals)
  const json = encodeCertified(new CertifiedCheckpoint({ certificate, checkpoint }))
  for (let number = checkpointInterval; number <= batchesAYear; number += checkpointInterval) {
    insert.run(number < batchesAYear ? keccak256(word(number)) : checkpoint.id, number, header.hash, json)
  }
  database.exec("COMMIT")
  database.close()
  return checkpoint
}

/** Makes a checkpoint both the registry's head and the last settled block. */
export const settleByDecree = async (contracts: Contracts, checkpoint: Checkpoint): Promise<void> => {
  const { client, join: { genesis, registry } } = contracts
  const { address: stateUpdate } = await contracts.stateUpdate()
  const read = async (address: Hex, slot: Hex): Promise<bigint> => {
    return BigInt((await client.getStorageAt({ address, slot }))!)
  }
  const write = (address: Hex, index: Hex, value: bigint | Hex): Promise<void> => {
    return client.setStorageAt({ address, index, value: word(BigInt(value)) })
  }
  const slotOfGenesis = async (address: Hex): Promise<number> => {
    for (let slot = 0; slot < 64; slot++) if (await read(address, word(slot)) === BigInt(genesis)) return slot
    throw new Error(`${address} does not store the genesis checkpoint`)
  }
  const number = BigInt(checkpoint.number)

  // `headId` comes before the records, whose lowest bits are the number.
  const head = await slotOfGenesis(registry)
  const recordOf = (id: Hex): Hex => keccak256(concat([id, word(head + 1)]))
  const depth = BigInt(batchesAYear / checkpointInterval) << 176n
  await write(registry, recordOf(checkpoint.id), await read(registry, recordOf(genesis)) | number | depth)
  await write(registry, word(head), checkpoint.id)

  // The tip's hash and its number come before `_headAtLastUpdate`.
  const headAtLastUpdate = await slotOfGenesis(stateUpdate)
  await write(stateUpdate, word(headAtLastUpdate), checkpoint.id)
  await write(stateUpdate, word(headAtLastUpdate - 1), await read(stateUpdate, word(headAtLastUpdate - 1)) | number)
  await write(stateUpdate, word(headAtLastUpdate - 2), checkpoint.blockHash)
}
