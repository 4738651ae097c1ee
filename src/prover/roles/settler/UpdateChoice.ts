/**
 * Chooses the largest update that the operator's limits allow (`domain/settling/AffordableUpdate.ts`). It remembers
 * the updates that were built, because a proof for L1 can take minutes.
 */
import { Effect } from "effect"
import type { L1Unavailable, Update } from "../../../chains/l1/L1.ts"
import type { CallGas } from "../../../domain/fees/CallGas.ts"
import type { BlockHash } from "../../../domain/Hash.ts"
import { estimateFrom, isUnaffordable, smallerUpdates, type WeighedUpdate } from "../../../domain/settling/AffordableUpdate.ts"
import type { UpdatePlan, UpdatePolicy } from "../../../domain/settling/UpdatePlan.ts"
import type { Outbox } from "../outbox/Outbox.ts"

/** An update that L1 has estimated. */
export interface BuiltUpdate extends WeighedUpdate {
  readonly update: Update
  /** Whether its earnings include the submission share. */
  readonly paid: boolean
  /** The L1 block as of which its earnings were computed. */
  readonly valuedAt: string
}

/** The present terms of an update. */
export interface Occasion {
  readonly paid: boolean
  readonly atAnyPrice: boolean
  /** The hash of L1's newest block. */
  readonly block: string
  readonly worthOf: (update: Update) => Effect.Effect<bigint, L1Unavailable>
}

export interface Choice {
  readonly plan: UpdatePlan
  readonly mustPay?: boolean | undefined
}

const startOf = ({ pieces }: UpdatePlan): BlockHash => pieces[0]!.statement.from.hash

export class UpdateChoice {
  readonly #outbox: Outbox["Service"]
  readonly #policy: Pick<UpdatePolicy, "blocksPerUpdate" | "maxHeaders">
  readonly #gas: CallGas
  /** Those that continue one tip, by their last block. */
  readonly #built = new Map<BlockHash, BuiltUpdate>()
  #last: BuiltUpdate | undefined
  /** Whether the last largest update was unaffordable. The next one is then estimated before it is built. */
  #isShort = false

  constructor(outbox: Outbox["Service"], policy: Pick<UpdatePolicy, "blocksPerUpdate" | "maxHeaders">, gas: CallGas) {
    this.#outbox = outbox
    this.#policy = policy
    this.#gas = gas
  }

  remember(built: BuiltUpdate): void {
    if (this.#last !== undefined && startOf(this.#last.plan) !== startOf(built.plan)) this.#built.clear()
    this.#built.set(built.plan.end.hash, built)
    this.#last = built
  }

  /** The update of a plan, if it was built. The earnings of an overdue one follow its refund and its bonus. */
  recall(plan: UpdatePlan, occasion: Occasion): Effect.Effect<BuiltUpdate | undefined, L1Unavailable> {
    const built = this.#built.get(plan.end.hash)
    if (built?.paid !== occasion.paid || startOf(built.plan) !== startOf(plan)) return Effect.undefined
    if (!occasion.atAnyPrice || built.valuedAt === occasion.block) return Effect.succeed(built)
    return Effect.map(occasion.worthOf(built.update), (worth) => {
      const valued = { ...built, weight: { ...built.weight, worth }, valuedAt: occasion.block }
      this.#built.set(plan.end.hash, valued)
      return valued
    })
  }

  /** A part of the plan if only that is affordable, else the whole. */
  choose(plan: UpdatePlan, occasion: Occasion): Effect.Effect<Choice, L1Unavailable> {
    return Effect.gen({ self: this }, function*() {
      const estimate = this.#isShort && this.#last !== undefined ? estimateFrom(this.#last, plan, this.#gas) : undefined
      const largest = (yield* this.recall(plan, occasion)) ?? estimate
      if (largest === undefined) return { plan }
      this.#isShort = isUnaffordable(yield* this.#outbox.holdOf(largest.weight, occasion.atAnyPrice))
      if (!this.#isShort) return { plan }
      for (const smaller of smallerUpdates({ ...largest, plan }, this.#policy, this.#gas)) {
        const weight = { ...smaller.weight, ...(yield* this.recall(smaller.plan, occasion))?.weight }
        const hold = yield* this.#outbox.holdOf(weight, occasion.atAnyPrice)
        if (hold === undefined) return { plan: smaller.plan, mustPay: weight.mustPay }
      }
      return { plan }
    })
  }
}
