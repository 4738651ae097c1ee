/**
 * Tracks the proofs that a planner has requested. They keep running when the planner stops: the next planner, here or on another host,
 * adopts or cancels proofs of blocks. It requests the same merges again, and finds them as they are.
 */
import { Clock, Effect, FiberMap } from "effect"
import { BlockRef } from "../../domain/Block.ts"
import type { BlockHash } from "../../domain/Hash.ts"
import { type Atom, type AtomKey, atomKey, type BlockAtom, type Range } from "../../domain/planning/Atom.ts"
import type { PlannedWork } from "../../domain/planning/LedgerPlanner.ts"
import type { Stopped } from "../../domain/planning/Planner.ts"
import { mergeRef } from "../jobs/ProofJobs.ts"
import type { ProverPool } from "./ProverPool.ts"

/**
 * How long requests for settled blocks survive a planner's restart, in milliseconds. By then, a redundancy turn that needs one has
 * requested it again.
 */
const turnGrace = 60_000

/** The reason that a cancelled job gives. */
const uselessBy: Record<Stopped, string> = { superseded: "its proof is no longer needed", yielded: "another prover works on it" }

/** What the ledger and the planner know about an earlier request. */
export interface RequestContext {
  /** The last settled block. */
  readonly tip: number
  /** The hash of the ledger's block with this number, if it is beyond the tip and has been read. */
  readonly hashAt: (number: number) => BlockHash | undefined
  /** Resumes the work on a block. Returns undefined if its proof is not needed. */
  readonly adopt: (number: number) => BlockAtom | undefined
}

/** @param until runs until the proof exists or has been given up */
export const makeAskedProofs = Effect.fnUntraced(function*(
  pool: ProverPool["Service"],
  until: (atom: Atom, work: PlannedWork) => Effect.Effect<void>
) {
  const waiting = yield* FiberMap.make<AtomKey, void, never>()
  const asked = new Map<AtomKey, PlannedWork>()
  /** Requests of an earlier planner that have not been adopted or cancelled yet. */
  let leftOver: ReadonlyArray<BlockRef> = []
  const begun = yield* Clock.currentTimeMillis

  const ask = (atom: Atom, work: PlannedWork) =>
    Effect.suspend(() => {
      const key = atomKey(atom)
      asked.set(key, work)
      return FiberMap.run(waiting, key, Effect.ensuring(until(atom, work), Effect.sync(() => asked.delete(key))))
    })

  /** Resumes earlier requests if the ledger still has the block and it is unproven. Cancels the others (OC-4). */
  const takeOver = Effect.fnUntraced(function*({ adopt, hashAt, tip }: RequestContext) {
    const now = yield* Clock.currentTimeMillis
    const useless: Array<BlockRef> = []
    const later: Array<BlockRef> = []
    for (const block of leftOver) {
      const { hash, number } = block
      const atom = hashAt(number) === hash ? adopt(number) : undefined
      if (atom !== undefined) yield* ask(atom, { kind: "block", block })
      else if (number <= tip ? now < begun + turnGrace : hashAt(number) === undefined) later.push(block)
      else useless.push(block)
    }
    leftOver = later
    if (useless.length > 0) yield* pool.cancel({ blocks: useless, merges: [], reason: uselessBy.superseded })
  })

  return {
    ask,
    /** Cancels requested work. */
    drop: Effect.fnUntraced(function*(atom: Range, why: Stopped) {
      const work = asked.get(atomKey(atom))
      if (work === undefined) return
      yield* FiberMap.remove(waiting, atomKey(atom))
      yield* pool.cancel({
        blocks: work.kind === "block" ? [work.block] : [],
        merges: work.kind === "merge" ? [mergeRef(work.parts)] : [],
        reason: uselessBy[why]
      })
    }),
    /** Stops waiting for all requests. `takeOver` resumes or cancels them later. */
    setAside: Effect.suspend(() => {
      leftOver = [...leftOver, ...[...asked.values()].flatMap((work) => work.kind === "block" ? [work.block] : [])]
      asked.clear()
      return FiberMap.clear(waiting)
    }),
    /** Loads the requests of an earlier planner. */
    inherit: Effect.map(pool.asked(), (blocks) => {
      leftOver = blocks
    }),
    /** Removes a request that another caller has taken over. */
    leave: (block: BlockRef) => {
      leftOver = leftOver.filter(({ hash }) => hash !== block.hash)
    },
    takeOver
  }
})
