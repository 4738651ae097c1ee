/**
 * A long history of the contracts on L1, made up as it is read: one update for every eight blocks, each at a checkpoint
 * of its own.
 *
 * Its logs are encoded as L1 encodes them. So a reader pays what it pays for real ones, and two million of them take no
 * memory.
 */
import { type AbiEvent, toEventSelector } from "viem"
import { BlockNumber, Wei } from "../../src/domain/Amount.ts"
import { BlockRef } from "../../src/domain/Block.ts"
import { type Address, BlockHash, type Bytes32, toAddress, toHex32 } from "../../src/domain/Hash.ts"
import { defaultParameters } from "../../src/domain/contracts/ProtocolParameters.ts"
import { creditKinds, type CreditKind, reserves, splitPot } from "../../src/domain/contracts/Rewards.ts"
import type { TimedLog } from "../../src/chains/l1/logs/EventDecoder.ts"
import { checkpointRegistryAbi, rewardVaultAbi, stateUpdateAbi } from "../../src/chains/l1/contracts/abi.ts"
import type { L1Block } from "../../src/chains/l1/L1.ts"
import { modelValidators } from "../../src/laboratory/ModelConsensus.ts"

export const blocksPerUpdate = 8

/** The L1 block in which the contracts were deployed. */
export const deployedAt = 1

/** Prover fees of each block. */
export const blockFees = Wei.make(10n ** 15n)

/** Seconds from one L1 block to the next. */
const slot = 12

const stranger = toAddress(`0x${"5e".repeat(20)}`)
const sequencer = toAddress(`0x${"f0".repeat(20)}`)

export interface HistoryOptions {
  readonly updates: number
  /** L1 blocks from one update to the next: 8 where the rollup makes a block every 12 seconds. */
  readonly spacing: number
  /** The account whose node reads. */
  readonly account: Address
  /**
   * Whether that account proved and submitted everything. Otherwise a stranger did, and the account has all redundancy
   * turns.
   */
  readonly own: boolean
}

/** A number or an address, as a word of 32 bytes without `0x`. */
const word = (value: number | bigint | string): string =>
  (typeof value === "string" ? value.slice(2).toLowerCase() : value.toString(16)).padStart(64, "0")

const events = [...checkpointRegistryAbi, ...stateUpdateAbi, ...rewardVaultAbi].filter((
  item
): item is typeof item & AbiEvent => item.type === "event")
/** The history is that of an open race, whose events list each block. */
const selectors = new Map(
  events.filter(({ inputs }) => inputs.every(({ name }) => name !== "stretches"))
    .map((event) => [event.name, toEventSelector(event)])
)

/** Hashes of different things differ by their tag. */
const hashOf = (tag: number, number: number): Bytes32 => toHex32((BigInt(tag) << 64n) + BigInt(number) + 1n)

/** A block of the rollup in every history. */
export const rollupBlock = (number: number): BlockRef =>
  new BlockRef({ number: BlockNumber.make(number), hash: BlockHash.make(hashOf(1, number)) })

/** A block of L1 in every history. */
export const l1Block = (number: number): L1Block => ({
  number,
  hash: hashOf(2, number),
  timestamp: BigInt(slot * number)
})

/** The transaction of an update in every history. */
export const updateHash = (update: number): Bytes32 => hashOf(3, update)

const split = splitPot(blockFees, defaultParameters.shares, false)
const perUpdate = BigInt(blocksPerUpdate)

/** What an update of some blocks, the last one included, is paid: each leaf, and the submission of all. */
export const creditsOf = (
  blocks: ReadonlyArray<BlockNumber>
): ReadonlyArray<{ readonly block: BlockNumber; readonly kind: CreditKind; readonly amount: Wei }> => [
  ...blocks.map((block) => ({ block, kind: "leaf" as const, amount: split.leaf })),
  { block: blocks[blocks.length - 1]!, kind: "submission", amount: Wei.make(BigInt(blocks.length) * split.submission) }
]

const keys = modelValidators("growth", 4).publicKeys.map((key) => key.slice(2)).join("")

export const historyOf = ({ account, own, spacing, updates }: HistoryOptions) => {
  const prover = own ? account : stranger

  const logOf =
    (block: L1Block, transaction: Bytes32) =>
    (
      event: typeof events[number]["name"],
      indexed: ReadonlyArray<number | bigint | string>,
      data: string
    ): TimedLog => ({
      address: sequencer,
      blockHash: block.hash,
      blockNumber: BigInt(block.number),
      blockTimestamp: block.timestamp,
      data: `0x${data}`,
      logIndex: 0,
      removed: false,
      topics: [selectors.get(event)!, ...indexed.map((value): `0x${string}` => `0x${word(value)}`)],
      transactionHash: transaction,
      transactionIndex: 0
    })

  const checkpointLogs = (block: L1Block, checkpoint: number): ReadonlyArray<TimedLog> => {
    const log = logOf(block, hashOf(4, checkpoint))
    const number = checkpoint * blocksPerUpdate
    const data =
      [rollupBlock(number).hash, hashOf(5, number), BigInt(number) * blockFees, 32_000 * number, 7, 192, 128].map(word)
        .join("") + "ab".repeat(128)
    return [
      ...(checkpoint === 0 ? [] : [log("Funded", [sequencer], word(perUpdate * blockFees))]),
      log("CheckpointRegistered", [hashOf(6, checkpoint), hashOf(6, checkpoint - 1), number], data)
    ]
  }

  const updateLogs = (block: L1Block, update: number): ReadonlyArray<TimedLog> => {
    const log = logOf(block, updateHash(update))
    const from = rollupBlock((update - 1) * blocksPerUpdate)
    const to = rollupBlock(update * blocksPerUpdate)
    const blocks = Array.from({ length: blocksPerUpdate }, (_, i) => BlockNumber.make(from.number + 1 + i))
    const span = word(from.number + 1) + word(to.number)
    const list = (value: number | bigint | string) => word(blocksPerUpdate) + word(value).repeat(blocksPerUpdate)
    return [
      log(
        "StateUpdated",
        [to.hash, prover, hashOf(6, update)],
        [from.hash, from.number, to.number, 1, 0].map(word).join("")
      ),
      ...creditsOf(blocks).map(({ amount, block, kind }) =>
        log("Credited", [block, prover], word(creditKinds.indexOf(kind)) + word(amount))
      ),
      log("Reserved", [reserves.indexOf("redundancy")], span + word(perUpdate * split.redundancy)),
      log("Reserved", [reserves.indexOf("protocol")], span + word(perUpdate * split.reserve)),
      // Its two lists lie behind the time and their places.
      log(
        "RedundancyOpened",
        [to.hash, own ? stranger : account],
        word(block.timestamp + BigInt(defaultParameters.redundancyWindow)) + word(96) +
          word(96 + 32 * (1 + blocksPerUpdate)) + list(prover) +
          list(split.redundancy)
      )
    ]
  }

  const logsAt = (number: number): ReadonlyArray<TimedLog> => {
    const block = l1Block(number)
    if (number === deployedAt) {
      return [
        logOf(block, hashOf(4, 0))("ValidatorSetChanged", [0], word(4) + word(64) + word(keys.length / 2) + keys),
        ...checkpointLogs(block, 0)
      ]
    }
    // The checkpoint comes with the first of the update's L1 blocks, and the update with the last.
    const update = Math.ceil((number - deployedAt) / spacing)
    const place = (number - deployedAt - 1) % spacing
    if (number < deployedAt || update > updates) return []
    return [
      ...(place === 0 ? checkpointLogs(block, update) : []),
      ...(place === spacing - 1 ? updateLogs(block, update) : [])
    ]
  }

  return {
    /** The L1 block with the last update. */
    end: deployedAt + updates * spacing,
    tip: rollupBlock(updates * blocksPerUpdate),
    logs: (from: number, to: number): ReadonlyArray<TimedLog> => {
      const all: Array<TimedLog> = []
      for (let number = from; number <= to; number++) all.push(...logsAt(number))
      return all
    }
  }
}

export type History = ReturnType<typeof historyOf>
