/**
 * Stores anvil's chain on disk: a snapshot, and a journal of the blocks after it.
 *
 * The time for a snapshot grows with the chain, so snapshots are rare. For each block, the journal has its transactions
 * and its time. From these, anvil makes the same block again, with the same hash.
 */
import { Clock, Effect, FileSystem, Option, Schema } from "effect"
import { open, rename, rm } from "node:fs/promises"
import { Readable, Transform } from "node:stream"
import { pipeline } from "node:stream/promises"
import { createGunzip } from "node:zlib"
import { createPublicClient, createTestClient, http } from "viem"
import { hasCode } from "../../platform/errors/SystemFault.ts"
import { countOf } from "../../domain/CountText.ts"

/** Number of journal blocks after which to take a new snapshot. Restoring a block takes about 10 ms. */
const journalled = 1_000

const Hex = Schema.TemplateLiteral(["0x", Schema.String])

/** A block after the snapshot. */
const JournalBlock = Schema.Struct({
  number: Schema.Int,
  hash: Hex,
  parentHash: Hex,
  timestamp: Schema.BigIntFromString,
  baseFee: Schema.BigIntFromString,
  /** Signed transactions in block order. */
  transactions: Schema.Array(Hex)
})
type JournalBlock = typeof JournalBlock.Type

const Line = Schema.fromJsonString(Schema.toCodecJson(JournalBlock))
const encodeLine = Schema.encodeSync(Line)
const decodeLine = Schema.decodeUnknownOption(Line)

const journalOf = (file: string): string => `${file}.blocks`

const clientOf = (url: string) => {
  const transport = http(url)
  const chain = createPublicClient({ transport, cacheTime: 0 })
  const anvil = createTestClient({ mode: "anvil", transport })
  const request = (method: string, ...params: ReadonlyArray<unknown>) =>
    anvil.request({ method, params } as never) as Promise<unknown>
  return {
    request,
    latest: () => chain.getBlock({ blockTag: "latest" }),
    blockAt: async (number: number): Promise<JournalBlock> => {
      const { baseFeePerGas, hash, parentHash, timestamp, transactions } = await chain.getBlock({
        blockNumber: BigInt(number)
      })
      const raw = await Promise.all(transactions.map((each) => request("eth_getRawTransactionByHash", each)))
      return {
        number,
        hash,
        parentHash,
        timestamp,
        baseFee: baseFeePerGas ?? 0n,
        transactions: raw as ReadonlyArray<`0x${string}`>
      }
    }
  }
}

/** Decodes the hexadecimal result of a JSON-RPC answer to bytes, as a stream. */
const resultBytes = () => {
  let text = ""
  let begun = false
  return new Transform({
    transform(chunk: Buffer, _, done) {
      text += chunk.toString("latin1")
      if (!begun) {
        const at = text.indexOf("\"0x")
        if (at < 0) return done()
        begun = true
        text = text.slice(at + 3)
      }
      const end = text.indexOf("\"")
      const digits = end < 0 ? text.length - text.length % 2 : end
      const bytes = Buffer.from(text.slice(0, digits), "hex")
      text = text.slice(digits)
      done(null, bytes)
    },
    flush: (done) => done(begun ? null : new Error(`anvil did not return its state: ${text.slice(0, 200)}`))
  })
}

/**
 * Removes the traces of transactions from a stream of JSON. They make up two thirds of it and are never used.
 *
 * @example `{"traces":[{"parent":null}],"nonce":1}` becomes `{"traces":[],"nonce":1}`
 */
export const withoutTraces = () => {
  const key = Buffer.from("\"traces\":[")
  const [quote, backslash, opening, closing] = Buffer.from("\"\\[]")
  let rest = Buffer.alloc(0)
  /** Number of open brackets within traces, or 0 outside of them. */
  let depth = 0
  let inText = false
  let escaped = false
  /** Finds the end of the traces in a chunk. */
  const endOf = (bytes: Buffer, from: number): number => {
    for (let at = from; at < bytes.length; at++) {
      const byte = bytes[at]
      if (escaped) escaped = false
      else if (byte === backslash) escaped = true
      else if (byte === quote) inText = !inText
      else if (!inText && byte === opening) depth++
      else if (!inText && byte === closing && --depth === 0) return at
    }
    return bytes.length
  }
  return new Transform({
    transform(chunk: Buffer, _, done) {
      const bytes = Buffer.concat([rest, chunk])
      let at = depth > 0 ? endOf(bytes, 0) : 0
      for (let next = bytes.indexOf(key, at); depth === 0 && next >= 0; next = bytes.indexOf(key, at)) {
        this.push(bytes.subarray(at, next + key.length))
        depth = 1
        at = endOf(bytes, next + key.length)
      }
      // A chunk may end in the middle of the key.
      const kept = depth > 0 ? bytes.length : Math.max(at, bytes.length - key.length + 1)
      this.push(bytes.subarray(at, kept))
      rest = Buffer.from(bytes.subarray(kept))
      done()
    },
    flush(done) {
      done(null, rest)
    }
  })
}

/** Writes a snapshot atomically. Returns the number of a block that it contains, usually the last. */
const writeSnapshot = async (url: string, file: string): Promise<number> => {
  const { number } = await clientOf(url).latest()
  const answer = await fetch(url, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ jsonrpc: "2.0", id: 1, method: "anvil_dumpState", params: [] })
  })
  const temporary = `${file}.tmp`
  const written = await open(temporary, "w")
  await pipeline(
    Readable.fromWeb(answer.body as never),
    resultBytes(),
    createGunzip(),
    withoutTraces(),
    written.createWriteStream({ flush: true })
  )
  await rename(temporary, file)
  // If the process is killed before this, the next start skips journal blocks that are in the snapshot.
  await rm(journalOf(file), { force: true })
  return Number(number)
}

/** Saves a running chain to a file. */
export interface ChainKeeper {
  /** Saves the blocks since the last call, and returns their number. */
  readonly save: Effect.Effect<number>
  /** Writes a snapshot, which makes the next start fast. */
  readonly snapshot: Effect.Effect<void>
}

export const makeKeeper = (url: string, file: string): ChainKeeper => {
  const { blockAt, latest } = clientOf(url)
  let saved: Pick<JournalBlock, "number" | "hash"> | undefined
  let inJournal = 0

  const snapshot = async () => {
    const number = await writeSnapshot(url, file)
    saved = await blockAt(number)
    inJournal = 0
  }

  const save = async () => {
    const newest = await latest()
    const before = saved
    if (before?.hash === newest.hash) return 0
    const count = Number(newest.number) - (before?.number ?? 0)
    if (before === undefined || inJournal >= journalled) {
      await snapshot()
      return count
    }
    const blocks: Array<JournalBlock> = []
    for (let number = before.number + 1; number <= Number(newest.number); number++) blocks.push(await blockAt(number))
    // The chain was rolled back, so the saved blocks belong to another fork.
    if (blocks[0]?.parentHash !== before.hash) {
      await snapshot()
      return 0
    }
    const journal = await open(journalOf(file), "a")
    try {
      await journal.writeFile(blocks.map((block) => `${encodeLine(block)}\n`).join(""))
    } finally {
      await journal.close()
    }
    saved = blocks[blocks.length - 1]
    inJournal += blocks.length
    return count
  }

  // An interruption would not stop the promise, and the next snapshot would write into the same temporary file.
  return {
    save: Effect.uninterruptible(Effect.promise(save)),
    snapshot: Effect.uninterruptible(Effect.promise(snapshot))
  }
}

/** Makes the journal's blocks again, on a chain that was started from the snapshot. */
export const replayJournal = Effect.fnUntraced(function*(url: string, file: string) {
  const fs = yield* FileSystem.FileSystem
  const text = yield* Effect.catch(
    fs.readFileString(journalOf(file)),
    (error) => hasCode(error, "ENOENT") ? Effect.succeed("") : Effect.die(error)
  )
  const { latest, request } = clientOf(url)
  let head = yield* Effect.promise(latest)
  // The last line may be incomplete if the process was killed while writing it.
  const blocks = text.split("\n").flatMap((line) => Option.toArray(decodeLine(line))).filter(({ number }) =>
    number > Number(head.number)
  )
  if (blocks.length === 0) return
  const make = async ({ baseFee, timestamp, transactions }: JournalBlock) => {
    for (const each of transactions) await request("eth_sendRawTransaction", each)
    await request("evm_setNextBlockTimestamp", Number(timestamp))
    await request("anvil_setNextBlockBaseFeePerGas", `0x${baseFee.toString(16)}`)
    await request("evm_mine")
  }
  yield* Effect.promise(async () => {
    await request("evm_setAutomine", false)
    await request("anvil_setTime", Number(head.timestamp))
    for (const block of blocks) {
      if (block.parentHash !== head.hash) break
      // anvil refuses what the disk damaged.
      if (!(await make(block).then(() => true, () => false))) break
      head = await latest()
      if (head.hash !== block.hash) break
    }
    await request("evm_setAutomine", true)
  })
  const now = yield* Clock.currentTimeMillis
  yield* Effect.promise(() => request("anvil_setTime", Math.max(Math.floor(now / 1_000), Number(head.timestamp))))
  const lost = blocks.filter(({ number }) => number > Number(head.number)).length
  if (lost > 0)
    yield* Effect.logWarning(
      `L1 resumes from block ${head.number}, because the ${countOf(lost, "block")} after it could not be restored`
    )
})
