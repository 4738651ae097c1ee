/**
 * Seeded blocks of a real geth. They bypass its pool of transactions, whose rules are stricter than those of a block.
 */
import { fromRlp, pad, slice, toHex, zeroHash } from "viem"
import { blobLimits, drawLimits, filled, nextBlock, rich, signedLimits, usualTerms } from "./limits.ts"
import { signed, withBlobs } from "./signing.ts"
import { randomTransaction } from "./transactions.ts"

/** Has geth build a block, and with `commit` also import it. Fails if a transaction is invalid. */
export const buildBlock = async (
  { client, genesis },
  transactions,
  { commit = true, extraData = "0x", withdrawals = [] } = {}
) => {
  const parent = await client.getBlock()
  const isAmsterdam = genesis.config.amsterdamTime <= parent.timestamp + 1n
  const attributes = {
    timestamp: toHex(parent.timestamp + 1n),
    prevRandao: parent.hash,
    suggestedFeeRecipient: pad("0xc014ba5e", { size: 20 }),
    withdrawals,
    parentBeaconBlockRoot: zeroHash,
    ...isAmsterdam && { slotNumber: toHex(BigInt(slice(parent.hash, 0, 8))), targetGasLimit: toHex(parent.gasLimit) }
  }
  const isOsaka = genesis.config.osakaTime !== undefined
  const complete = transactions.map((bytes) =>
    bytes.startsWith("0x03") ? withBlobs(bytes, fromRlp(slice(bytes, 1)), isOsaka) : bytes
  )
  const [method, ...first] = commit ? ["testing_commitBlockV1"] : ["testing_buildBlockV1", parent.hash]
  return client.request({ method, params: [...first, attributes, complete, extraData] }, { retryCount: 0 })
}

/**
 * Each block has two random transactions, and before them one at a limit, unless geth refuses that. The first 40 blocks
 * are busy, so that the base fee rises. Returns what was drawn for each block.
 */
export const makeRandomBlocks = async (geth, random, count, options) => {
  const limits = drawLimits({ ...signedLimits, ...blobLimits, ...options.limits }, random)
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

/** The limits at which geth has treated all steps alike. Such a limit has a wrong number, and tests nothing. */
export const missedLimits = async ({ client }, drawn, limits) => {
  const outcomeOf = async ({ height, refusal }) => {
    return refusal
      ? "refused"
      : (await client.request({ method: "eth_getBlockReceipts", params: [toHex(height)] }))[0].status
  }
  const missed = []
  for (const limit of Object.keys(limits)) {
    const outcomes = new Set(await Promise.all(drawn.filter(({ name }) => name.endsWith(`: ${limit}`)).map(outcomeOf)))
    if (outcomes.size < 2) missed.push(`${limit}: ${[...outcomes]}`)
  }
  return missed
}
