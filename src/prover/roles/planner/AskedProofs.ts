/**
 * Tracks the proofs that a planner has requested. They keep running when the planner stops: the next planner, here or
 * on another host, adopts or cancels proofs of blocks. It requests the same merges again, and finds them as they are.
 */
import { Effect, FiberMap, type Scope } from "effect"
import { BlockRef } from "../../../domain/Block.ts"
import type { BlockHash } from "../../../domain/Hash.ts"
import { type Atom, type AtomKey, atomKey, type BlockAtom, type Range } from "../../../domain/planning/Atom.ts"
import type { PlannedWork } from "../../../domain/planning/LedgerPlan.ts"
import type { Stopped } from "../../../domain/planning/Planner.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { turnGrace } from "../../jobs/BlockJobs.ts"
import { mergeRef } from "../../jobs/ProofJobs.ts"
import type { ProofFailure } from "../pool/ProofFailure.ts"
import type { ProverPool } from "../pool/ProverPool.ts"

/** The reason that a cancelled job gives. */
const uselessBy: Record<Stopped, string> = {
  superseded: "its proof is no longer needed",
  yielded: "another prover works on it"
}

/** Whether a request has failed only because the planner has cancelled a job that it shared. */
export const wasDropped = (failure: ProofFailure): boolean =>
  failure._tag === "ProvingFailed" && Object.values(uselessBy).some((why) => failure.reason.endsWith(why))

/** What the ledger and the planner know about an earlier request. */
export interface RequestContext {
  /** The last settled block. */
  readonly tip: number
  /** The hash of the ledger's block with this number, if it is beyond the tip and has been read. */
  readonly hashAt: (number: number) => BlockHash | undefined
  /** Resumes the work on a block. Returns undefined if its proof is not needed. */
  readonly adopt: (number: number) => BlockAtom | undefined
  /** Runs until the proof exists or has been given up. */
  readonly prove: (atom: Atom, work: PlannedWork) => Effect.Effect<void>
}

export class AskedProofs {
  readonly #pool: ProverPool["Service"]
  readonly #waiting: FiberMap.FiberMap<AtomKey, void, never>
  readonly #startedAt: number
  readonly #asked = new Map<AtomKey, PlannedWork>()
  /** Requests of an earlier planner that have not been adopted or cancelled yet. */
  #leftOver: ReadonlyArray<BlockRef> = []

  constructor(pool: ProverPool["Service"], waiting: FiberMap.FiberMap<AtomKey, void, never>, startedAt: number) {
    this.#pool = pool
    this.#waiting = waiting
    this.#startedAt = startedAt
  }

  static readonly make = Effect.fnUntraced(
    function*(pool: ProverPool["Service"]): Effect.fn.Return<AskedProofs, never, Scope.Scope> {
      return new AskedProofs(pool, yield* FiberMap.make<AtomKey, void, never>(), yield* uptime)
    }
  )

  /**
   * Records a request, and runs it in its own fiber.
   *
   * @param proving runs until the proof exists or has been given up
   */
  readonly ask = Effect.fnUntraced(
    function*(this: AskedProofs, atom: Atom, work: PlannedWork, proving: Effect.Effect<void>) {
      const key = atomKey(atom)
      this.#asked.set(key, work)
      yield* FiberMap.run(this.#waiting, key, Effect.ensuring(proving, Effect.sync(() => this.#asked.delete(key))))
    }
  )

  /** Cancels requested work. */
  readonly drop = Effect.fnUntraced(function*(this: AskedProofs, atom: Range, why: Stopped) {
    const work = this.#asked.get(atomKey(atom))
    if (work === undefined) return
    yield* FiberMap.remove(this.#waiting, atomKey(atom))
    yield* this.#pool.cancel({
      blocks: work.kind === "block" ? [work.block] : [],
      merges: work.kind === "merge" ? [mergeRef(work.parts)] : [],
      reason: uselessBy[why]
    })
  })

  /** Stops waiting for all requests. `takeOver` later resumes or cancels those for blocks, but not merges. */
  readonly setAside = Effect.fnUntraced(function*(this: AskedProofs) {
    const blocks = [...this.#asked.values()].flatMap((work) => work.kind === "block" ? [work.block] : [])
    this.#leftOver = [...this.#leftOver, ...blocks]
    this.#asked.clear()
    yield* FiberMap.clear(this.#waiting)
  })

  /** Loads the requests of an earlier planner. */
  readonly inherit = Effect.fnUntraced(function*(this: AskedProofs) {
    this.#leftOver = yield* this.#pool.asked()
  })

  /** Removes a request that another caller has taken over. */
  leave(block: BlockRef): void {
    this.#leftOver = this.#leftOver.filter(({ hash }) => hash !== block.hash)
  }

  /**
   * Cancels earlier requests for blocks that a checkpoint contradicts. `takeOver` would wait for these blocks for ever.
   */
  cancelRefuted(isRefuted: (block: BlockRef) => boolean): Effect.Effect<void> {
    const blocks = this.#leftOver.filter(isRefuted)
    for (const block of blocks) this.leave(block)
    return blocks.length === 0 ? Effect.void : this.#pool.cancel({ blocks, merges: [], reason: uselessBy.superseded })
  }

  /**
   * Resumes earlier requests if the ledger still has the block and it is unproven (OC-4). Keeps those for unread blocks
   * for a later call, and those for settled blocks until `turnGrace` has passed since the start. Cancels the others.
   */
  readonly takeOver = Effect.fnUntraced(function*(this: AskedProofs, { adopt, hashAt, prove, tip }: RequestContext) {
    const now = yield* uptime
    const useless: Array<BlockRef> = []
    const later: Array<BlockRef> = []
    for (const block of this.#leftOver) {
      const { hash, number } = block
      const atom = hashAt(number) === hash ? adopt(number) : undefined
      const work: PlannedWork = { kind: "block", block }
      if (atom !== undefined) yield* this.ask(atom, work, prove(atom, work))
      else if (number <= tip ? now < this.#startedAt + turnGrace : hashAt(number) === undefined) later.push(block)
      else useless.push(block)
    }
    this.#leftOver = later
    if (useless.length > 0) yield* this.#pool.cancel({ blocks: useless, merges: [], reason: uselessBy.superseded })
  })
}
