/**
 * Reads the blocks that agree with L1's checkpoints, and leaves a server whose blocks do not.
 *
 * A server that is forked or stuck breaks no connection, so `LedgerFollower.ts` alone would stay with that server for
 * ever.
 */
import { Effect, FiberHandle, Latch, type Scope, Semaphore, Stream } from "effect"
import type { BlockNumber } from "../../domain/Amount.ts"
import type { Header } from "../../domain/Block.ts"
import {
  type CertifiedBlock,
  type ChainChange,
  CheckedChain,
  type Mismatch
} from "../../domain/planning/CheckedChain.ts"
import { Attempts } from "../../platform/telemetry/Retry.ts"
import { followBlocks } from "./LedgerFollower.ts"
import { type Ledger, LedgerSource } from "./LedgerSource.ts"
import { currentBlockNoun } from "../../platform/telemetry/Speaker.ts"

/**
 * For how many seconds a server may come no closer to a checkpoint before the reader leaves it. Once all servers have
 * been left, the longer time applies, because they may all be slow.
 */
const idleLimitSeconds = { atFirst: 10, afterAll: 25 }

/** The minimum headers a second from a server that is behind a checkpoint, if another server can take over. */
const minHeadersPerSecond = 20

/** How often a server may replace blocks before the reader leaves it. Each time, the proofs of those blocks are lost. */
const maxReplacements = 3

export interface CheckedReaderOptions {
  /** The first block that the caller still needs. */
  readonly from: () => BlockNumber
  /** Receives each change of the checked chain. Calls do not overlap. */
  readonly onChange: (change: ChainChange, chain: Pick<CheckedChain, "doubts">) => Effect.Effect<void>
}

interface Connection {
  readonly server: Ledger
  /** The number of the last block that it gave. */
  reached: number
  /** A server that replaces blocks in place may have seen a revert (CP-4) a moment before this node. */
  replacements: number
  /**
   * For how many seconds the server has been behind a checkpoint, less the time that its headers took. Agreement does
   * not reset this, or a server could be almost too late for each checkpoint.
   */
  lateSeconds: number
}

/** Returns a ledger server's host for messages, or "the configured address" if it has no name. */
const nameOf = ({ name = "the configured address" }: Ledger): string => name

export class CheckedReader {
  readonly #ledger: Ledger
  readonly #options: CheckedReaderOptions
  readonly #reading: FiberHandle.FiberHandle<void>
  readonly #turn = Semaphore.makeUnsafe(1)
  #chain = new CheckedChain(0)
  #checkpoints: ReadonlyArray<CertifiedBlock> = []
  #mismatch: Mismatch | undefined
  #connection: Connection | undefined
  #lastServer: Ledger | undefined
  /**
   * Open from a mismatch until blocks agree again. A mismatch also ends when other provers settle the checkpoint, which
   * does not clear the server.
   */
  readonly #suspicion = Latch.makeUnsafe()
  #idleSeconds = 0
  /** The servers that were left for being idle since blocks last agreed. */
  #idleServers = 0
  /**
   * Raises `LedgerContradicted` after a delay. A validator ends a batch early only when it sees the checkpoint (CP-6),
   * which may be a slot after this node.
   */
  readonly #contradiction = new Attempts<{ readonly ledger: string; readonly block: number }>({
    what: "find L1's checkpoint in the ledger",
    reportAfter: "15 seconds",
    alarm: (facts) => ({ _tag: "LedgerContradicted", ...facts })
  })
  readonly #lag = new Attempts<string>({
    what: "find L1's checkpoint in the ledger",
    reportAfter: "20 seconds",
    alarm: (reason) => ({ _tag: "LedgerUnavailable", reason })
  })

  constructor(ledger: Ledger, options: CheckedReaderOptions, reading: FiberHandle.FiberHandle<void>) {
    this.#ledger = ledger
    this.#options = options
    this.#reading = reading
  }

  /** Creates a reader over the context's ledger. It reads only after `start`, and stops when the scope closes. */
  static readonly make = Effect.fnUntraced(function*(
    options: CheckedReaderOptions
  ): Effect.fn.Return<CheckedReader, never, LedgerSource | Scope.Scope> {
    return new CheckedReader(yield* LedgerSource, options, yield* FiberHandle.make<void>())
  })

  /** Reads from the first block on. `reset` runs after the last change of an earlier start. */
  start(checkpoints: ReadonlyArray<CertifiedBlock>, reset: Effect.Effect<void> = Effect.void): Effect.Effect<void> {
    return this.#turn.withPermit(Effect.gen({ self: this }, function*() {
      yield* FiberHandle.clear(this.#reading)
      yield* reset
      this.#checkpoints = checkpoints
      this.#chain = new CheckedChain(this.#options.from())
      yield* this.#check()
      yield* this.#read()
    }))
  }

  /** Sets the live checkpoints, oldest first, and checks the blocks against them. */
  hear(checkpoints: ReadonlyArray<CertifiedBlock>): Effect.Effect<void> {
    return this.#turn.withPermit(Effect.suspend(() => {
      this.#checkpoints = checkpoints
      return this.#check()
    }))
  }

  /** Switches to another server while the current one is stuck or forked. Runs until reading fails. */
  watch(): Effect.Effect<void, unknown> {
    const tick = this.#turn.withPermit(Effect.suspend(() => this.#tick()))
    const watching = Effect.forever(this.#suspicion.whenOpen(Effect.delay(tick, "1 second")))
    return Effect.raceFirst(FiberHandle.join(this.#reading), watching)
  }

  /**
   * Starts a background fiber that streams the ledger's headers into the checked chain, in place of any earlier one.
   */
  #read(): Effect.Effect<unknown> {
    const blocks = followBlocks(this.#ledger, {
      from: this.#options.from,
      onConnect: (server) => this.#connection = { server, reached: -1, replacements: 0, lateSeconds: 0 },
      // The follower has its own alarm for a failure, and moves on by itself.
      onTrouble: (reason) =>
        Effect.sync(() => {
          if (reason === null) return
          this.#connection = undefined
          this.#idleSeconds = 0
        })
    })
    const take = (header: Header): Effect.Effect<void> =>
      this.#turn.withPermit(Effect.suspend(() => this.#take(header)))
    return FiberHandle.run(this.#reading, Stream.runForEach(blocks, take))
  }

  /**
   * Adds a header from the current server to the chain, records that server's progress, and checks the chain against
   * the checkpoints.
   */
  #take(header: Header): Effect.Effect<void> {
    const connection = this.#connection!
    const hasMoved = (this.#lastServer ??= connection.server) !== connection.server
    this.#lastServer = connection.server
    if (header.number <= connection.reached && ++connection.replacements === maxReplacements)
      this.#ledger.servers?.leave(
        connection.server,
        `the ledger at ${nameOf(connection.server)} keeps replacing blocks`
      )
    connection.reached = header.number
    if (connection.replacements === 0 && header.number <= (this.#mismatch?.checkpoint ?? -1)) {
      this.#idleSeconds = 0
      connection.lateSeconds = Math.max(connection.lateSeconds - 1 / minHeadersPerSecond, 0)
    }
    this.#chain.offer(header)
    // Between servers that are all wrong, the reader moves every second.
    if (!hasMoved || this.#contradiction.areFailing) return this.#check()
    return Effect.andThen(
      Effect.logInfo(`the ledger's blocks now come from ${nameOf(connection.server)}`),
      this.#check()
    )
  }

  /**
   * Compares the received blocks with L1's checkpoints, and passes changes to `onChange`. A mismatch starts the timer
   * for leaving the server.
   */
  readonly #check = Effect.fnUntraced(function*(this: CheckedReader) {
    this.#chain.forgetBefore(this.#options.from())
    const change = this.#chain.check(this.#checkpoints)
    const { blocks, dropAfter, mismatch } = change
    this.#mismatch = mismatch
    if (blocks.length > 0 || dropAfter !== undefined || mismatch?.wrong)
      yield* this.#options.onChange(change, this.#chain)
    if (mismatch === undefined) return yield* this.#chain.isEmpty ? Effect.void : this.#trust()
    yield* this.#suspicion.open
    const forked = this.#forkedServer()
    if (forked !== undefined) yield* this.#contradiction.failed({ ledger: nameOf(forked), block: mismatch.checkpoint })
  })

  /** Returns the current server, if it has itself sent the block that a checkpoint contradicts. */
  #forkedServer(): Ledger | undefined {
    const connection = this.#connection
    const wrong = this.#mismatch?.wrong
    return connection && wrong && connection.replacements === 0 && connection.reached >= wrong.number
      ? connection.server
      : undefined
  }

  /** Resets the idle counters, and ends the alarms about a forked or lagging ledger. */
  #trust(): Effect.Effect<void> {
    this.#idleSeconds = this.#idleServers = 0
    return this.#suspicion.closeUnsafe() ? Effect.andThen(this.#contradiction.ended, this.#lag.ended) : Effect.void
  }

  /**
   * Runs each second after a mismatch. Reconnects, to the next server if there is one, when the current server is
   * forked, or has been idle or late for too long.
   */
  readonly #tick = Effect.fnUntraced(function*(this: CheckedReader) {
    const connection = this.#connection
    const server = connection?.server
    const mismatch = this.#mismatch
    const { servers } = this.#ledger
    const isForked = this.#forkedServer() !== undefined
    if (server && mismatch && isForked)
      yield* this.#contradiction.failed({ ledger: nameOf(server), block: mismatch.checkpoint })
    if (server === undefined) return
    const hasTriedAll = this.#idleServers >= (servers?.inOrder().length ?? 1)
    const limit = hasTriedAll ? idleLimitSeconds.afterAll : idleLimitSeconds.atFirst
    const isLate = ++connection!.lateSeconds >= limit && !hasTriedAll
    if (++this.#idleSeconds < limit && !((isForked || isLate) && servers !== undefined)) return
    const block = mismatch?.checkpoint ?? this.#options.from() - 1
    const unit = yield* currentBlockNoun
    const difference = isForked ? `has another ${unit.one} with that number` : `does not have that ${unit.one}`
    const reason = `L1 has a checkpoint of ${unit.one} ${block}, and the ledger at ${nameOf(server)} ${difference}`
    if (!isForked) this.#idleServers++
    if (mismatch === undefined) yield* this.#trust()
    else if (!isForked) yield* this.#lag.failed(reason)
    yield* FiberHandle.clear(this.#reading)
    servers?.leave(server, reason)
    this.#idleSeconds = 0
    yield* this.#read()
  })
}
