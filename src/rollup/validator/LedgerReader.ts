/**
 * Compares a validator's stored batches with L1, and reports what differs although the validator can continue. The
 * facts are cached until the store or L1 changes, because they are needed for each block of the chain.
 */
import { Effect } from "effect"
import type { L1, L1Unavailable } from "../../chains/l1/L1.ts"
import type { Rollup } from "../../chains/l1/RollupView.ts"
import { headOf } from "../../chains/l1/view/Head.ts"
import type { ProverTotals } from "../../domain/Checkpoint.ts"
import type { Anchor, Batch } from "../../domain/source/Batch.ts"
import { type LedgerFacts, nextOnL1 } from "../../domain/source/Making.ts"
import { planRestart, type RestartPlan, whyIgnored } from "../../domain/source/Restart.ts"
import type { Restart } from "../../domain/source/SourceChain.ts"
import { explainDifferences, restartedAt, shortfalls } from "../../domain/source/SyncStatus.ts"
import { observeIfWatched } from "../../platform/telemetry/Alarms.ts"
import type { BatchStore, StoreFault } from "./BatchStore.ts"
import { CheckpointCheck } from "./CheckpointCheck.ts"

type Step<A> = Effect.fn.Return<A, StoreFault>

export interface ReaderParts {
  readonly store: BatchStore
  readonly l1: Pick<L1["Service"], "stateAt">
  readonly restart: Restart | undefined
  /** Whether a checkpoint may end a batch early (CP-6). */
  readonly closeOnPause: boolean
}

interface Cached<A> {
  readonly inputs: ReadonlyArray<unknown>
  readonly value: A
}

/** Whether a cached value exists and was computed from identical inputs. */
const isCached = <A>(kept: Cached<A> | undefined, inputs: ReadonlyArray<unknown>): kept is Cached<A> =>
  kept !== undefined && kept.inputs.every((input, i) => input === inputs[i])

export class LedgerReader {
  readonly #parts: ReaderParts
  readonly #check: CheckpointCheck
  #facts: Cached<LedgerFacts> | undefined
  #shortfall: Cached<string | undefined> | undefined

  constructor(parts: ReaderParts) {
    this.#parts = parts
    this.#check = new CheckpointCheck(parts.store)
  }

  /**
   * Returns how the stored batches relate to L1's checkpoints and last settled batch, and what to do about a restart.
   */
  readonly facts = Effect.fnUntraced(function*(this: LedgerReader, rollup: Rollup): Step<LedgerFacts> {
    const { store } = this.#parts
    const { syncStatus } = store
    const inputs = [syncStatus, headOf(rollup).id, rollup.tip.hash, rollup.predecessors]
    if (isCached(this.#facts, inputs)) return this.#facts.value
    const numbers = { head: headOf(rollup).number, tip: rollup.tip.number }
    const [own] = yield* store.at(numbers.tip)
    const settled = own?.header.hash === rollup.tip.hash ? own : undefined
    const isLater = settled !== undefined && numbers.tip > syncStatus.confirmed.header.number
    const fixed = isLater ? settled : syncStatus.confirmed
    const value: LedgerFacts = {
      ...numbers,
      syncStatus,
      fixed,
      hasOtherTip: own !== settled,
      unmatched: this.#parts.closeOnPause ? yield* store.liveAfter(syncStatus.confirmed.header.number) : undefined,
      looseCut: yield* store.cutAfter(Math.max(numbers.tip, syncStatus.confirmed.header.number)),
      shortfall: settled && (yield* this.#shortfallOf(settled, rollup)),
      restart: yield* this.#planRestart(rollup, fixed.header.number, nextOnL1(numbers))
    }
    yield* this.#check.compare(rollup)
    this.#facts = { inputs, value }
    return value
  })

  /** Reads the prover fees and gas that the contract counts as settled (RW-8). */
  claimed({ block }: Rollup): Effect.Effect<ProverTotals | undefined, L1Unavailable> {
    const state = this.#parts.l1.stateAt?.(block) ?? Effect.undefined
    return Effect.map(state, (found) => found && { fees: found.settledFees, gas: found.settledGas })
  }

  /**
   * Returns how a settled batch's totals fall short of the contract's, or undefined. Only a successor contract that
   * resumes at a checkpoint raises those without a proof, so L1 is seldom asked.
   */
  readonly #shortfallOf = Effect.fnUntraced(function*(
    this: LedgerReader,
    settled: Batch,
    rollup: Rollup
  ): Step<string | undefined> {
    const inputs = [rollup.predecessors, restartedAt(this.#parts.store.syncStatus)]
    if (rollup.predecessors === 0) return undefined
    if (isCached(this.#shortfall, inputs)) return this.#shortfall.value
    // A provider's failure must not stop the batches. The next change of the facts asks again.
    const claimed = yield* Effect.orElseSucceed(this.claimed(rollup), () => undefined)
    if (claimed === undefined) return undefined
    const value = explainDifferences(shortfalls(claimed, settled)) || undefined
    this.#shortfall = { inputs, value }
    return value
  })

  /** Decides what `--restart-at` means now, and raises `RestartIgnored` if it cannot apply. */
  readonly #planRestart = Effect.fnUntraced(function*(
    this: LedgerReader,
    rollup: Rollup,
    fixed: number,
    next: number
  ): Step<RestartPlan> {
    const { restart: flag, store } = this.#parts
    const around = flag === undefined ? [] : yield* store.at(flag.batch - 1, flag.batch)
    const facts = {
      flag,
      fixed,
      next,
      syncStatus: store.syncStatus,
      stored: around.find(({ header }) => header.number === flag?.batch),
      storedParent: around.find(({ header }) => header.number !== flag?.batch),
      parentOnL1: flag && (yield* this.#onL1(rollup, flag.batch - 1))
    }
    const plan = planRestart(facts)
    const reason = whyIgnored(facts, plan)
    const seen = flag && reason !== undefined ? { batch: flag.batch, reason, next } : undefined
    yield* observeIfWatched("the restart", seen && { _tag: "RestartIgnored", ...seen })
    return plan
  })

  /**
   * Returns the hash and totals that L1 has for a batch. After a revert, no checkpoint may have the settled batch; its
   * totals are then those of the last settled checkpoint.
   */
  readonly #onL1 = Effect.fnUntraced(function*(
    this: LedgerReader,
    { behind, tip }: Rollup,
    number: number
  ): Step<Anchor | undefined> {
    const checkpoint = yield* this.#parts.store.liveAt(number)
    if (checkpoint !== undefined) return { number, hash: checkpoint.blockHash, totals: checkpoint.totals }
    return number === tip.number ? { number, hash: tip.hash, totals: behind.totals } : undefined
  })
}
