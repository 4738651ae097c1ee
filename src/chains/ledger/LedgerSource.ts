/**
 * The rollup's ledger as provers see it. Consensus is a black box behind this port.
 */
import { Context, Duration, Effect, Option, Schema, Stream } from "effect"
import { BlockNumber } from "../../domain/Amount.ts"
import type { BlockRef, Header } from "../../domain/Block.ts"
import type { BlockWitness } from "../../domain/BlockWitness.ts"
import type { CertifiedCheckpoint } from "../../domain/Checkpoint.ts"
import type { BlockHash, Bytes32 } from "../../domain/Hash.ts"
import type { Parts } from "../../domain/WitnessParts.ts"

/** The ledger cannot answer: the block is not made yet, or its storage failed. Ask again later. */
export class LedgerUnavailable extends Schema.TaggedError<LedgerUnavailable>()("LedgerUnavailable", {
  number: BlockNumber,
  reason: Schema.String,
  /** The limit in bytes, if the answer was too long. Asking again soon does not help then. */
  exceededLimit: Schema.optionalKey(Schema.Int),
  /** Whether the ledger did answer, but against the protocol. */
  invalid: Schema.optionalKey(Schema.Boolean)
}) {
  override get message() {
    return `the ledger has no ${this.invalid ? "valid " : ""}answer for block ${this.number}: ${this.reason}`
  }
}

/**
 * Provides a rollup's headers, witnesses and certified checkpoints.
 *
 * A ledger may replace its newest blocks: after a revert on L1 (CP-4), consensus replaces those that cannot be proven,
 * so unsettled blocks are never final. Both streams show that in the same way: **an item whose number is not above the
 * last one's replaces it and everything after it.** So a stream continues with the first block that was replaced:
 *
 * - If it was ahead of the last block that stays, it goes back to the one after that block, even below its start.
 * - If it was at that block or behind it, it just continues, and never gives a block that is gone.
 *
 * What is not replaced is never given twice, and apart from replacements numbers have no gap. A stream reports only the
 * replacements since its start. So a reader begins a new stream at a block that cannot be replaced: the one after the
 * last settled block.
 */
export class LedgerSource extends Context.Service<LedgerSource, {
  /** The header of the block that everything starts from. */
  readonly genesis: Effect.Effect<Header, LedgerUnavailable>
  /**
   * The header of every block from `number` on, in order, without an end: those made already and then each as it is
   * made, replacements included.
   */
  readonly blocks: (from: BlockNumber) => Stream.Stream<Header, LedgerUnavailable>
  /**
   * The witness of the block that has the number now. A caller that wants a certain block compares hashes, because the
   * block may have been replaced.
   */
  readonly witness: (number: BlockNumber) => Effect.Effect<BlockWitness, LedgerUnavailable>
  /** Streams the file that a witness refers to. A ledger whose witnesses have no files can leave this out. */
  readonly witnessFile?: (number: BlockNumber) => Stream.Stream<Uint8Array, LedgerUnavailable>
  /** Some or all of the parts with these hashes, which a block's witness lacks. Only a remote server has this. */
  readonly witnessParts?: (
    number: BlockNumber,
    hashes: ReadonlyArray<Bytes32>
  ) => Effect.Effect<Parts, LedgerUnavailable>
  /**
   * Every certified checkpoint of a block after `number`, in order, without an end, replacements included. The parent
   * of each is the checkpoint before it. The parent of the first replacement is the newest checkpoint that stayed: all
   * later ones are replaced.
   */
  readonly checkpoints: (after: BlockNumber) => Stream.Stream<CertifiedCheckpoint, LedgerUnavailable>
  /** The server's host, for messages. */
  readonly name?: string | undefined
  /** The order of the servers, for a ledger that has several (`Failover.ts`). */
  readonly servers?: LedgerServers | undefined
}>()("lignum/LedgerSource") {}

export type Ledger = LedgerSource["Service"]

export interface LedgerServers {
  /** The servers in the order in which to ask them now. */
  inOrder(): ReadonlyArray<Ledger>
  putLast(server: Ledger): void
  /** Puts a server last, and breaks its streams of blocks, so that every reader moves on. */
  leave(server: Ledger, reason: string): void
}

/** How long to wait for the header of a block that should exist. */
const headerWithin = Duration.seconds(10)

/** The header of the block that has the number now. Fails unless the block exists or is made within seconds. */
export const headerAt = (
  ledger: typeof LedgerSource.Service,
  number: BlockNumber
): Effect.Effect<Header, LedgerUnavailable> =>
  ledger.blocks(number).pipe(
    Stream.filter((header) => header.number === number),
    Stream.runHead,
    Effect.timeoutOption(headerWithin),
    Effect.flatMap((header) => Effect.fromOption(Option.flatten(header))),
    Effect.catchTag(
      "NoSuchElementError",
      () => new LedgerUnavailable({ number, reason: `it sent no such block within ${Duration.format(headerWithin)}` })
    )
  )

/** Returns a predicate that holds for as long as the numbers rise one by one from `first`. */
const inOrderFrom = (first: number) => {
  let next = first
  return ({ number }: { readonly number: number }) => number === next++
}

/** Whether each header is the parent of the next, and the last one has this hash. The hash then vouches for all. */
export const isChainTo = (headers: ReadonlyArray<Header>, last: BlockHash): boolean =>
  headers.length > 0 && headers.every(({ hash }, place) => hash === (headers[place + 1]?.parentHash ?? last))

/**
 * Fetches the headers from block `first` up to `last`, both included. Returns none if the ledger has another block in
 * the place of `last` (CP-4). Fails if a revert removed that block, and nothing replaces it soon.
 */
export const headersUpTo = (
  ledger: typeof LedgerSource.Service,
  first: number,
  last: BlockRef
): Effect.Effect<Option.Option<ReadonlyArray<Header>>, LedgerUnavailable> =>
  Effect.gen(function*() {
    if ((yield* headerAt(ledger, last.number)).hash !== last.hash) return Option.none()
    const headers = yield* ledger.blocks(BlockNumber.make(first)).pipe(
      Stream.take(last.number - first + 1),
      Stream.takeWhile(inOrderFrom(first)),
      Stream.runCollect
    )
    return isChainTo(headers, last.hash) ? Option.some(headers) : Option.none()
  })
