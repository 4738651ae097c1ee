/**
 * Drives a geth through the Engine API, as a consensus client does, under the fork Amsterdam.
 *
 * A folder in `data` is the chain. A killed geth may forget its newest blocks, and its driver would then make others in
 * their place. So each block is stored there before any geth imports it.
 */
import { createHmac } from "node:crypto"
import { existsSync, linkSync, rmSync, writeFileSync } from "node:fs"
import { setTimeout as sleep } from "node:timers/promises"
import { type Client, commitmentsToVersionedHashes, createClient, type Hex, http, toHex, zeroHash } from "viem"
import { getBlock } from "viem/actions"
import { inData, readData } from "./bridge.ts"

/** The folder of the L2's blocks, or that of the example's own L1. */
export type Chain = "blocks" | "l1-blocks"

export interface Payload {
  readonly executionPayload: { readonly blockHash: Hex; readonly transactions: ReadonlyArray<Hex> }
  readonly executionRequests: ReadonlyArray<Hex>
  readonly blobsBundle: { readonly commitments: ReadonlyArray<Hex> }
}

const base64 = (json: object): string => Buffer.from(JSON.stringify(json)).toString("base64url")

const authorization = (): string => {
  const claims = `${base64({ typ: "JWT", alg: "HS256" })}.${base64({ iat: Math.round(Date.now() / 1_000) })}`
  const signature = createHmac("sha256", Buffer.from(readData("jwt.key"), "hex")).update(claims).digest("base64url")
  return `Bearer ${claims}.${signature}`
}

export const engineAt = (url: string): Client => {
  const onFetchRequest = (_: Request, init: RequestInit) => {
    return { ...init, url, headers: { ...init.headers, authorization: authorization() } }
  }
  return createClient({ transport: http(url, { timeout: 60_000, onFetchRequest }), cacheTime: 0 })
}

export const call = <A>(engine: Client, method: string, ...params: ReadonlyArray<unknown>): Promise<A> => {
  return engine.request({ method, params } as never)
}

/** Sets geth's head. The zero hash leaves its finalized block as it is. With attributes, geth begins the next block. */
export const choose = (engine: Client, headBlockHash: Hex, final: Hex = zeroHash, attributes: object | null = null) => {
  const choice = { headBlockHash, safeBlockHash: final, finalizedBlockHash: final }
  return call<{ payloadId: Hex }>(engine, "engine_forkchoiceUpdatedV4", choice, attributes)
}

const blockFile = (chain: Chain, number: bigint): string => `${chain}/${number}.json`

/**
 * Adds a block to the chain. A geth that has rewound its head may offer another block of a stored number: that fails.
 */
export const storeBlock = (chain: Chain, number: bigint, block: Payload): void => {
  const draft = inData(chain, "draft")
  const file = inData(blockFile(chain, number))
  // After a crash, the draft may still be a second name of a stored block.
  rmSync(draft, { force: true })
  writeFileSync(draft, JSON.stringify(block), { flush: true })
  if (existsSync(file)) throw new Error(`geth's head is behind block ${number}, which is stored and stays`)
  // Unlike a rename, a link never replaces a file.
  linkSync(draft, file)
  rmSync(draft)
}

/** Imports the stored blocks that geth lacks. geth executes each one, and refuses it if it is invalid. */
export const catchUp = async (engine: Client, chain: Chain): Promise<void> => {
  const head = BigInt(await call<Hex>(engine, "eth_blockNumber"))
  for (let number = head + 1n; existsSync(inData(blockFile(chain, number))); number++) {
    const block: Payload = JSON.parse(readData(blockFile(chain, number)))
    const { blobsBundle, executionPayload, executionRequests } = block
    // Any user can send a transaction with blobs, and geth refuses its block without their hashes.
    const blobHashes = commitmentsToVersionedHashes({ commitments: blobsBundle.commitments })
    const params = [executionPayload, blobHashes, zeroHash, executionRequests]
    const { status, validationError } = await call<Record<string, string>>(engine, "engine_newPayloadV5", ...params)
    if (status !== "VALID") throw new Error(`geth calls block ${number} ${status}: ${validationError}`)
    await choose(engine, executionPayload.blockHash)
  }
}

/**
 * Adds a block from geth's pool to the chain. Returns its number, and how many transactions it has.
 *
 * @param collectFor how long geth may collect transactions, in milliseconds
 */
export const makeBlock = async (
  engine: Client,
  chain: Chain,
  suggestedFeeRecipient: string,
  collectFor: number
): Promise<{ number: bigint; hash: Hex; transactions: number }> => {
  await catchUp(engine, chain)
  const parent = await getBlock(engine)
  const number = parent.number + 1n
  const { payloadId } = await choose(engine, parent.hash, zeroHash, {
    timestamp: toHex(Math.max(Number(parent.timestamp) + 1, Math.floor(Date.now() / 1_000))),
    slotNumber: toHex(number),
    targetGasLimit: toHex(parent.gasLimit),
    prevRandao: zeroHash,
    parentBeaconBlockRoot: zeroHash,
    suggestedFeeRecipient,
    withdrawals: []
  })
  await sleep(collectFor)
  const block = await call<Payload>(engine, "engine_getPayloadV6", payloadId)
  storeBlock(chain, number, block)
  await catchUp(engine, chain)
  const { blockHash: hash, transactions } = block.executionPayload
  return { number, hash, transactions: transactions.length }
}
