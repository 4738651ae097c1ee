/**
 * The provers' multiplier for a batch (FM-3), the same for all validators.
 *
 * L1's current multiplier depends on when a validator asks, and a reorganisation can take it back. So a batch has the
 * multiplier at the start of the epoch that was running `signalDelay` before the batch's time, and waits until L1 has
 * finalised that moment. The parent's multiplier and the raises since then determine the value, so a validator needs
 * neither an archive node nor old logs.
 */
import { Clock, Duration, Effect } from "effect"
import type { PublicClient } from "viem"
import type { JoinFile } from "../../chains/JoinFile.ts"
import { feeSignalAbi } from "../../chains/l1/contracts/abi.ts"
import { readEvents } from "../../chains/l1/logs/Pages.ts"
import { L1Unavailable } from "../../chains/l1/L1.ts"
import { recentBlocks } from "../../chains/l1/providers/Replies.ts"
import { ask } from "../../chains/l1/viem/Clients.ts"
import { latestBlock } from "../../chains/l1/viem/Reading.ts"
import { type Header, signalOne } from "../../domain/Block.ts"
import { clockTolerance } from "../../domain/ClockError.ts"
import { decayedMultiplier, epochOf, multiplierIn, quietSignal, type SignalRule } from "../../domain/fees/FeeSignal.ts"
import { spanText } from "../../domain/SpanText.ts"

type Read<A> = Effect.Effect<A, L1Unavailable>

/** A multiplier in millionths: at the start of an epoch, or as a raise in that epoch left it. */
interface Signal {
  readonly epoch: bigint
  readonly multiplier: bigint
}

interface L1Time {
  readonly number: number
  readonly timestamp: bigint
}

/** What the signal needs of L1. */
export interface SignalPort {
  readonly deployedAt: number
  readonly block: (number: number | "finalized") => Read<L1Time>
  readonly raises: (from: number, to: number) => Read<ReadonlyArray<Signal>>
  /** Reads the multiplier from the contract's state at a block. Undefined before its deployment. */
  readonly multiplier: (block: number) => Read<bigint | undefined>
}

/** Implements `SignalPort` with an L1 client. */
export const signalPort = (client: PublicClient, { block, feeSignal, rollup }: JoinFile): SignalPort => {
  const contract = { address: feeSignal, abi: feeSignalAbi } as const
  const events = (from: number, to: number): Read<ReadonlyArray<Signal>> =>
    ask("eth_getLogs", async () => {
      const range = { fromBlock: BigInt(from), toBlock: BigInt(to) }
      const logs = await client.getContractEvents({
        ...contract,
        ...range,
        eventName: "MultiplierRaised",
        strict: true
      })
      return logs.map(({ args }) => ({ epoch: BigInt(args.epoch), multiplier: args.multiplier }))
    })
  const raises: SignalPort["raises"] = (from, to) => readEvents({ events, latest: latestBlock(client) }, from, to)
  const blockAt: SignalPort["block"] = (at) =>
    ask("eth_getBlockByNumber", async () => {
      const found =
        await (at === "finalized" ? client.getBlock({ blockTag: at }) : client.getBlock({ blockNumber: BigInt(at) }))
      return { number: Number(found.number), timestamp: found.timestamp }
    })
  const stated: SignalPort["multiplier"] = (at) =>
    ask("eth_call", async () => {
      const then = { ...contract, blockNumber: BigInt(at) }
      if (at <= block || (await client.getCode(then)) === undefined) return undefined
      return client.readContract({ ...then, functionName: "multiplier" })
    })
  /**
   * Reads a block's multiplier from a later state, for a client that keeps only 64 states. Fails with `missing` if a
   * raise or a new epoch lies between them.
   */
  const statedLater = Effect.fnUntraced(function*(at: number, missing: L1Unavailable) {
    const later = (yield* latestBlock(client)).number - recentBlocks
    if (later <= at) return yield* missing
    const wanted = yield* blockAt(at)
    const kept = yield* blockAt(later)
    const isSameEpoch = epochOf(rollup.parameters, wanted.timestamp) === epochOf(rollup.parameters, kept.timestamp)
    return yield* isSameEpoch && (yield* raises(at + 1, later)).length === 0 ? stated(later) : missing
  })
  return {
    deployedAt: block,
    block: blockAt,
    raises,
    multiplier: (at) =>
      Effect.catch(stated(at), (error) => error.historyMissing === true ? statedLater(at, error) : error)
  }
}

/** All raises from the start of an epoch up to a final block. */
interface History {
  readonly since: bigint
  readonly final: L1Time
  readonly raises: ReadonlyArray<Signal>
}

const operation = "reading the final multiplier"
/** Returns the `L1Unavailable` error for a final multiplier that cannot be determined. */
const unknown = (reason: string): L1Unavailable => new L1Unavailable({ operation, reason })

/**
 * Returns the error for a final L1 block that is too old for a batch. This machine's clock decides whether L1 is late
 * or the L2's clock is early.
 */
const tooOld = (seconds: bigint, l1Final: bigint, chain: bigint, now: number): L1Unavailable => {
  const reason = `L1's final block is ${seconds} s too old`
  const lead = 1_000 * Number(chain) - now
  if (lead <= clockTolerance) {
    return new L1Unavailable({ operation, reason, finalizedAge: Math.max(now - 1_000 * Number(l1Final), 0) })
  }
  return unknown(
    `${reason}. The chain's block is dated ${
      spanText(lead)
    } ahead of this machine's clock. If that clock is right, the team must ` +
      "set the clock of the chain's sequencer. The batch is made when L1 has reached its time"
  )
}

export class FinalSignal {
  readonly #l1: SignalPort
  readonly #rule: SignalRule
  readonly #delay: bigint
  #history: History | undefined

  constructor(l1: SignalPort, rule: SignalRule, signalDelay: Duration.Duration) {
    this.#l1 = l1
    this.#rule = rule
    this.#delay = BigInt(Math.ceil(Duration.toSeconds(signalDelay)))
  }

  /**
   * The multiplier of the batch after `parent`. Fails until L1 has finalized the start of the batch's epoch, and from
   * then on uses cached raises for that epoch.
   */
  multiplier(parent: Pick<Header, "signalMultiplier" | "timestamp">, timestamp: bigint): Read<bigint> {
    const base = { epoch: epochOf(this.#rule, parent.timestamp - this.#delay), multiplier: parent.signalMultiplier }
    return this.#multiplierIn(timestamp, base)
  }

  /**
   * Returns the multiplier of a batch without a parent. It reads enough epochs of raises that all earlier ones have
   * decayed.
   */
  multiplierAt(timestamp: bigint): Read<bigint> {
    const { signalDecay, signalMax } = this.#rule
    const epoch = epochOf(this.#rule, timestamp - this.#delay)
    let since = epoch - 1n
    for (let left = BigInt(signalMax); left > signalOne; left = decayedMultiplier(left, 1n, signalDecay)) since--
    return this.#multiplierIn(timestamp, { epoch: since, multiplier: signalOne })
  }

  /** Returns the multiplier for a batch's timestamp, from a known earlier one and the final raises since then. */
  readonly #multiplierIn = Effect.fnUntraced(function*(
    this: FinalSignal,
    timestamp: bigint,
    base: Signal
  ): Effect.fn.Return<bigint, L1Unavailable> {
    const epoch = epochOf(this.#rule, timestamp - this.#delay)
    if (epoch <= base.epoch) return base.multiplier
    const { raises } = this.#history = yield* this.#readUpTo(base, epoch, timestamp)
    return this.#after(base, raises.filter((raise) => raise.epoch < epoch), epoch)
  })

  /** Drops the cached raises, so that the next batch reads L1 again. */
  forget(): void {
    this.#history = undefined
  }

  /** Returns the multiplier in an epoch: the last raise since `base`, or else `base`, decayed up to that epoch. */
  #after(base: Signal, raises: ReadonlyArray<Signal>, epoch: bigint): bigint {
    const raise = raises.findLast((each) => each.epoch >= base.epoch)
    return multiplierIn(this.#rule, { ...quietSignal, ...raise ?? base, raised: raise !== undefined }, epoch)
  }

  /** Returns the price signal's epoch at an L1 block's time. */
  #epochOf({ timestamp }: L1Time): bigint {
    return epochOf(this.#rule, timestamp)
  }

  /**
   * Returns all raises from `base` up to L1's final block, and checks them against the contract's state. Fails until
   * `epoch` is final.
   */
  readonly #readUpTo = Effect.fnUntraced(function*(
    this: FinalSignal,
    base: Signal,
    epoch: bigint,
    timestamp: bigint
  ): Effect.fn.Return<History, L1Unavailable> {
    const known = this.#history !== undefined && this.#history.since <= base.epoch ? this.#history : undefined
    if (known !== undefined && this.#epochOf(known.final) >= epoch) return known
    const final = yield* this.#l1.block("finalized")
    if (this.#epochOf(final) < epoch) {
      const seconds = epoch * BigInt(this.#rule.signalEpoch) - final.timestamp
      return yield* tooOld(seconds, final.timestamp, timestamp, yield* Clock.currentTimeMillis)
    }
    const from = known === undefined ? yield* this.#blockBefore(base.epoch, final) : known.final.number + 1
    const raises = [...known?.raises ?? [], ...yield* this.#l1.raises(from, final.number)]
    // A provider that lacks logs may answer with none. The contract's state shows that.
    const stated = yield* this.#l1.multiplier(final.number)
    if (stated !== undefined && stated !== this.#after(base, raises, this.#epochOf(final))) {
      this.forget()
      return yield* unknown(`the logs do not explain the multiplier in block ${final.number}. Check the L1 provider`)
    }
    return { since: base.epoch, final, raises: raises.filter((raise) => raise.epoch >= base.epoch) }
  })

  /**
   * Returns some L1 block before an epoch. The search goes back from the final block, because old blocks may be pruned.
   */
  readonly #blockBefore = Effect.fnUntraced(function*(
    this: FinalSignal,
    epoch: bigint,
    final: L1Time
  ): Effect.fn.Return<number, L1Unavailable> {
    for (let depth = 32; final.number - depth > this.#l1.deployedAt; depth *= 2) {
      const block = yield* this.#l1.block(final.number - depth)
      if (this.#epochOf(block) < epoch) return block.number
    }
    return this.#l1.deployedAt
  })
}
