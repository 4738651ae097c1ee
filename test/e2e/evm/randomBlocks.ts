/** Seeded blocks of a real geth. They bypass its pool of transactions, whose rules are stricter than those of a block. */
import { fromRlp, pad, slice, toHex, zeroHash } from "viem"
import { blobLimits, drawLimits, filled, nextBlock, rich, signedLimits, usualTerms } from "./limits.ts"
import { signed, withBlobs } from "./signing.ts"
import { randomTransaction } from "./transactions.ts"

/** Has geth build a block, and with `commit` also import it. Fails if a transaction is invalid. */
export const buildBlock = async ({ client, genesis }, transactions, { commit = true, extraData = "0x" } = {}) => {
  const parent = await client.getBlock()
  const attributes = {
    timestamp: toHex(parent.timestamp + 1n),
    prevRandao: parent.hash,
    suggestedFeeRecipient: pad("0xc014ba5e", { size: 20 }),
    withdrawals: [],
    parentBeaconBlockRoot: zeroHash
  }
  const isOsaka = genesis.config.osakaTime !== undefined
  const complete = transactions.map((bytes) => bytes.startsWith("0x03") ? withBlobs(bytes, fromRlp(slice(bytes, 1)), isOsaka) : bytes)
  const [method, ...first] = commit ? ["testing_commitBlockV1"] : ["testing_buildBlockV1", parent.hash]
  return client.request({ method, params: [...first, attributes, complete, extraData] }, { retryCount: 0 })
}

/**
 * Each block has two random transactions, and before them one at a limit, unless geth refuses that. The first 40 blocks
 * are busy, so that the base fee rises. Returns what was drawn for each block.
 */
export const makeRandomBlocks = async (geth, random, count, options) => {
  const limits = drawLimits({ ...signedLimits, ...blobLimits }, random)
  const drawn = []
  for (let i = 0; i < count; i++) {
    const { executionPayload: empty } = await buildBlock(geth, [], { commit: false })
    const next = { ...await nextBlock(geth.client), gasLimit: BigInt(empty.gasLimit) }
    const { make, name } = limits.next().value
    const terms = { ...usualTerms(next), ...make(next) }
    const bytes = await signed(terms)
    const refusal = await buildBlock(geth, [bytes], { commit: false }).then(() => undefined, (error) => error.details)
    const transactions = refusal === undefined ? [bytes] : []

    let nonce = next.nonce + (refusal === undefined && terms.privateKey === rich.privateKey ? 1n : 0n)
    const ordinary = [await randomTransaction(geth, random, options), await randomTransaction(geth, random, options)]
    for (const each of i < 40 ? [...ordinary, { data: "0xfe", gas: 16_000_000n }] : ordinary) {
      transactions.push(await signed({ ...usualTerms({ ...next, nonce: nonce++ }), ...each }))
    }
    await buildBlock(geth, transactions, { extraData: filled(31 + random.integer(2), "ab") })
    drawn.push({ height: Number(empty.blockNumber), name, bytes, refusal, baseFee: next.baseFee })
  }
  return drawn
}
