/**
 * Reads the ledger's blocks without an end, and asks again when the ledger fails or its connection breaks.
 */
import { Effect, Stream } from "effect"
import type { BlockNumber } from "../../domain/Amount.ts"
import { hashingChange, type Header } from "../../domain/Block.ts"
import type { BlockHash } from "../../domain/Hash.ts"
import { type Ledger, type LedgerSource, LedgerUnavailable } from "./LedgerSource.ts"
import { retryForever, type RetryForeverOptions, retryStream } from "../../platform/telemetry/Retry.ts"

/**
 * Returns the retry options for a request to a ledger. An outage of half a minute raises no alarm, because servers are
 * restarted now and then.
 *
 * @param wanted what the request is for, such as "witness of block 6". Default: the blocks.
 */
export const ledgerRetryOptions = (
  wanted?: string
): RetryForeverOptions<Pick<LedgerUnavailable, "reason" | "invalid">> => ({
  what: `read the ledger's ${wanted ?? "blocks"}`,
  pause: { first: "100 millis", longest: "2 seconds" },
  alarm: ({ invalid, reason }) => ({
    _tag: "LedgerUnavailable",
    reason: wanted === undefined ? reason : `it gives no ${wanted}: ${reason}`,
    ...(invalid === true && { invalid })
  })
})

/** Asks for the first block until the ledger answers. */
export const awaitGenesis = (ledger: LedgerSource["Service"]): Effect.Effect<Header> =>
  retryForever(ledger.genesis, ledgerRetryOptions())

export interface FollowOptions {
  /** Returns where to begin a new stream: at the first block that may still be replaced. */
  readonly from: () => BlockNumber
  /** Is called with the reason when the ledger fails, and with `null` for every new block. */
  readonly onTrouble?: (reason: string | null) => Effect.Effect<void>
  /** Is called with the server of each new stream. */
  readonly onConnect?: (server: Ledger) => void
}

/**
 * Returns the ledger's blocks in order, replacements included (CP-4). Each stream of the ledger begins at a block that
 * may have been replaced since the last one broke. Blocks before it, and blocks that were returned before, are left
 * out.
 */
export const followBlocks = (
  ledger: LedgerSource["Service"],
  { from, onConnect, onTrouble = () => Effect.void }: FollowOptions
): Stream.Stream<Header> =>
  Stream.suspend(() => {
    /** Blocks that were returned and may still be replaced. */
    const known = new Map<number, BlockHash>()
    let newest: Header | undefined

    /** Whether a block is new. Fails if it does not continue the blocks before it. */
    const isNew = (header: Header): Effect.Effect<boolean, LedgerUnavailable> => {
      const { number, parentHash } = header
      const first = from()
      if (number < first) return Effect.succeed(false)
      for (const settled of known.keys()) {
        if (settled >= first) break
        known.delete(settled)
      }
      if (known.get(number) === header.hash) return Effect.succeed(false)
      const change = newest && hashingChange(newest, header)
      if (change !== undefined) return Effect.fail(new LedgerUnavailable({ number, reason: change, invalid: true }))
      const parent = known.get(number - 1)
      if (parent === undefined ? number > first : parent !== parentHash) {
        return Effect.fail(
          new LedgerUnavailable({
            number,
            reason: `it returned block ${number}, which does not continue the blocks before it`,
            invalid: true
          })
        )
      }
      for (let replaced = number; known.delete(replaced); replaced++);
      known.set(number, header.hash)
      newest = header
      return Effect.succeed(true)
    }

    const connect = (): Stream.Stream<Header, LedgerUnavailable> => {
      const server = ledger.servers?.inOrder()[0] ?? ledger
      onConnect?.(server)
      // The hashing of one wrong server must not lock out the others.
      if (server !== ledger) newest = undefined
      const blocks = Stream.filterEffect(server.blocks(from()), isNew)
      return Stream.tapError(blocks, () => Effect.sync(() => ledger.servers?.putLast(server)))
    }

    return Stream.suspend(connect).pipe(
      // Known blocks do not show that the trouble is over: the ledger may fail again at the same place.
      Stream.tap(() => onTrouble(null)),
      Stream.tapError(({ reason }) => onTrouble(reason)),
      (blocks) => retryStream(blocks, ledgerRetryOptions()),
      // It is repeated without a limit, so no error remains.
      Stream.orDie
    )
  })
