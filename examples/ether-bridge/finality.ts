/**
 * Notices an L1 that has lost final blocks, as after a reset, or after its files were restored from a backup.
 *
 * The L2 has paid the deposits in those blocks, so its ether would no longer be backed. The invariant: no deposit is
 * delivered from a newer block than the one in `data/l1-final.json`, and nothing goes on while L1 lacks that block.
 */
import { Schema } from "effect"
import { Bytes32 } from "lignum/domain"
import { existsSync } from "node:fs"
import { BlockNotFoundError } from "viem"
import { type Client, inData, readData, writeData } from "./bridge.ts"

const file = "l1-final.json"
const Noted = Schema.fromJsonString(Schema.Struct({ number: Schema.BigIntFromString, hash: Bytes32 }))

const hashAt = (l1: Client, blockNumber: bigint): Promise<string | undefined> =>
  l1.getBlock({ blockNumber }).then(({ hash }) => hash, (error) => {
    if (error instanceof BlockNotFoundError) return undefined
    throw error
  })

/** Fails if L1 lacks the noted block. Returns its number. */
export const expectFinalBlock = async (l1: Client): Promise<bigint | undefined> => {
  if (!existsSync(inData(file))) return undefined
  const { hash, number } = Schema.decodeSync(Noted)(readData(file))
  if (await hashAt(l1, number) === hash) return number
  throw new Error(
    `L1 has lost blocks, or is another chain: it lacks block ${number} with the hash ${hash}, which was final. ` +
      "Nothing is erased. Restore that L1, or name a provider that has the block in --l1. To begin anew, add --new"
  )
}

/** Notes L1's finalized block, and returns its number. */
export const noteFinalBlock = async (l1: Client): Promise<bigint> => {
  const { hash, number } = await l1.getBlock({ blockTag: "finalized" })
  const noted = await expectFinalBlock(l1)
  if (noted === undefined || number > noted) writeData(file, { number: String(number), hash })
  return number
}
