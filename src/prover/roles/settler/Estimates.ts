/**
 * Gives `chooseUpdate` its estimates and L1's limits. L1 estimates only a finished update, whose proof can take
 * minutes. So the settler remembers what L1 has said, and derives the estimates of other updates from that.
 */
import { Effect } from "effect"
import { type CallRefused, L1, outOfGas, revertedWithoutReason, type Update } from "../../../chains/l1/L1.ts"
import { RollupView } from "../../../chains/l1/RollupView.ts"
import { type CreditLine, earningsOf } from "../../../domain/contracts/UpdateRewards.ts"
import { guessedGasOf } from "../../../domain/fees/CallGas.ts"
import type { BlockHash } from "../../../domain/Hash.ts"
import type { ProofSystemId } from "../../../domain/Proof.ts"
import { gasCap, maxCallBytes } from "../../../domain/outbox/TransactionSize.ts"
import type { SettlingPolicy, Submit } from "../../../domain/settling/Settling.ts"
import { blocksAllowed, chooseUpdate, cutPlan, type Estimate, estimateFrom, halve, type SizeLimit } from "../../../domain/settling/UpdateChoice.ts"
import { startOf, type UpdatePlan } from "../../../domain/settling/UpdatePlan.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { Outbox } from "../outbox/Outbox.ts"
import { ProverPool } from "../pool/ProverPool.ts"
import { creditsOf, type Draft } from "./Assembly.ts"

/** An update that L1 has estimated. */
interface Measured extends Estimate {
  readonly plan: UpdatePlan
  readonly update: Update
  /** Whether its earnings include the submission share. */
  readonly paid: boolean
  /** The L1 block as of which its earnings were computed. */
  readonly valuedAt: string
}

const isProofInvalid = ({ error }: CallRefused): boolean => error.startsWith("ST3_ProofInvalid")

/** Whether a refusal can mean that the gas ran out. A verifier without gas reverts, or reports an invalid proof. */
const mayLackGas = (refusal: CallRefused): boolean => refusal.error === outOfGas || refusal.error === revertedWithoutReason || isProofInvalid(refusal)

export const subjectOf = ({ end }: UpdatePlan): string => `the update to block ${end.number}`

export class Estimates {
  readonly #policy: SettlingPolicy
  readonly #system: ProofSystemId
  /** The measured updates from one tip, by the hash of their last block. */
  readonly #measured = new Map<BlockHash, Measured>()
  #last: Measured | undefined
  /** Whether the last choice was short of money. Only then is an update judged before it is built. */
  #isShort = false
  #sizeLimit: SizeLimit | undefined

  constructor(policy: SettlingPolicy, system: ProofSystemId) {
    this.#policy = policy
    this.#system = system
  }

  /** The update to build or to offer. It has a `price` if L1 has estimated it. */
  readonly choose = Effect.fnUntraced(function*(this: Estimates, step: Submit, overdue: boolean) {
    const mostBlocks = blocksAllowed(this.#sizeLimit, yield* uptime)
    const plan = cutPlan(step.plan, mostBlocks, this.#policy.maxHeaders)
    if (overdue) yield* this.#revalue(step)
    const basis = this.#recall(plan, step) ?? (this.#isShort ? this.#last : undefined)
    if (basis === undefined) return { plan, price: undefined }
    const estimate = (part: UpdatePlan): Estimate => {
      const { bytes = 0, gas, worth } = this.#recall(part, step) ?? estimateFrom(basis, part, guessedGasOf(this.#system))
      return { bytes, gas, worth }
    }
    const bidFor = yield* (yield* Outbox).bidding({ ...estimate(plan), kind: "update" })
    const choice = chooseUpdate(step.plan, { ...this.#policy, mostBlocks, bidFor }, estimate)
    this.#isShort = choice.isShort
    return { plan: choice.plan, price: this.#recall(choice.plan, step) && choice }
  })

  /** Has L1 estimate a draft. Returns false if the draft is too large for L1, and a smaller update must follow. */
  readonly measure = Effect.fnUntraced(function*(
    this: Estimates,
    draft: Draft,
    step: Submit,
    credits: ReadonlyArray<CreditLine>
  ) {
    const { plan, update } = draft
    const bytes = (yield* L1).sizeOf({ kind: "update", update })
    // The outbox refuses so many bytes without an estimate, and a provider may not even take the request.
    const isTooLong = bytes > maxCallBytes
    if (isTooLong && (yield* this.shrink(plan, `it has ${bytes} bytes, and L1 takes ${maxCallBytes}`))) return false
    const gas = isTooLong ? 0n : yield* this.#dryRun(draft)
    if (gas === undefined) return false
    // The smallest update is sent even above the cap, because the chain may have none.
    if (gas > gasCap && (yield* this.shrink(plan, `it needs ${gas} gas, and L1 allows ${gasCap}`))) return false

    if (this.#last !== undefined && startOf(this.#last.plan) !== startOf(plan)) this.#measured.clear()
    const [worth, { block }] = [earningsOf(credits, update.submitter), yield* (yield* RollupView).present]
    this.#last = { plan, update, bytes, gas, worth, paid: step.terms.paid, valuedAt: block.hash }
    this.#measured.set(plan.end.hash, this.#last)
    return true
  })

  /** Lets the next choices take half of a plan. Returns false if there is no smaller update. */
  readonly shrink = Effect.fnUntraced(function*(this: Estimates, plan: UpdatePlan, because: string) {
    const smaller = halve(plan, yield* uptime, this.#policy.maxHeaders)
    if (smaller === undefined) return false
    this.#sizeLimit = smaller
    yield* Effect.logInfo(`${subjectOf(plan)} is made smaller: ${because}`)
    return true
  })

  readonly #dryRun = Effect.fnUntraced(function*(this: Estimates, { parts, plan, update }: Draft) {
    const alarms = yield* Alarms
    const gas = yield* Effect.catchTag((yield* L1).dryRun({ kind: "update", update }), "CallRefused", Effect.succeed)
    if (typeof gas === "bigint") return yield* Effect.as(alarms.observe("settler's proof", undefined), gas)
    if (mayLackGas(gas) && (yield* this.shrink(plan, gas.message))) return undefined
    if (isProofInvalid(gas)) {
      yield* alarms.observe("settler's proof", { _tag: "ProofRefused", system: this.#system, subject: subjectOf(plan) })
      yield* (yield* ProverPool).refused(parts)
    }
    return yield* gas
  })

  #recall(plan: UpdatePlan, { terms }: Submit): Measured | undefined {
    const known = this.#measured.get(plan.end.hash)
    return known?.paid === terms.paid && startOf(known.plan) === startOf(plan) ? known : undefined
  }

  /** The earnings of an overdue update follow its refund and its bonus, which change with each L1 block. */
  readonly #revalue = Effect.fnUntraced(function*(this: Estimates, step: Submit) {
    const { block } = yield* (yield* RollupView).present
    for (const [end, known] of this.#measured) {
      const isWanted = startOf(known.plan) === startOf(step.plan) && known.plan.end.number <= step.plan.end.number
      if (!isWanted || known.valuedAt === block.hash) continue
      const worth = earningsOf(yield* creditsOf(this.#policy.parameters, known.update, step), this.#policy.me)
      this.#measured.set(end, { ...known, worth, valuedAt: block.hash })
    }
  })
}
