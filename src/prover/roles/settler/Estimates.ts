/**
 * Gives `chooseUpdate` its estimates and L1's limits. L1 estimates only a finished update, whose proof can take
 * minutes. So the settler remembers the gas that L1 has named, and derives the gas of other updates from that.
 * Earnings need no proof, and are computed anew for each choice.
 */
import { Effect } from "effect"
import { L1, outOfGas, revertedWithoutReason, type Update } from "../../../chains/l1/L1.ts"
import { earningsOf } from "../../../domain/contracts/UpdateRewards.ts"
import { guessedGasOf } from "../../../domain/fees/CallGas.ts"
import { gasCap, maxCallBytes } from "../../../domain/outbox/TransactionSize.ts"
import type { SettlingPolicy, Submit } from "../../../domain/settling/Settling.ts"
import { blocksAllowed, chooseUpdate, cutPlan, type Estimate, gasFrom, halve, type SizeLimit } from "../../../domain/settling/UpdateChoice.ts"
import { startOf, type UpdatePlan } from "../../../domain/settling/UpdatePlan.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { Outbox } from "../outbox/Outbox.ts"
import { ProverPool } from "../pool/ProverPool.ts"
import { type Draft, valuation } from "./Assembly.ts"

/** An update that L1 has estimated. */
interface Measured extends Pick<Update, "mergers"> {
  readonly plan: UpdatePlan
  readonly gas: bigint
  readonly bytes: number
}

const isProofInvalid = (error: string): boolean => error.startsWith("ST3_ProofInvalid")

/** The refusals that can mean that the gas ran out. A verifier without gas may also report an invalid proof. */
const lacksOfGas: ReadonlyArray<string> = [outOfGas, revertedWithoutReason]

export const subjectOf = ({ end }: UpdatePlan): string => `the update to block ${end.number}`

export class Estimates {
  readonly #policy: SettlingPolicy
  /** The measured updates from one tip, the newest first. */
  #measured: ReadonlyArray<Measured> = []
  /** Whether the last choice was short of money. Only then is an update judged before it is built. */
  #isShort = false
  #sizeLimit: SizeLimit | undefined
  /** Whether L1 has called even the smallest update invalid. Then a wrong proof was the cause, and not the size. */
  #wasInvalid = false

  constructor(policy: SettlingPolicy) {
    this.#policy = policy
  }

  /** The update to build or to offer. It has a `price` if L1 has estimated it. */
  readonly choose = Effect.fnUntraced(function*(this: Estimates, step: Submit) {
    const mostBlocks = blocksAllowed(this.#sizeLimit, yield* uptime)
    const plan = cutPlan(step.plan, mostBlocks, this.#policy.maxHeaders)
    const basis = this.#recall(plan) ?? (this.#isShort ? this.#measured[0] : undefined)
    if (basis === undefined) return { plan, price: undefined }
    const [creditsOf, usualGas] = [yield* valuation(this.#policy, step), guessedGasOf(plan.pieces[0]!.system)]
    const estimate = (part: UpdatePlan): Estimate => {
      const { bytes, gas, mergers } = this.#recall(part) ?? { ...basis, bytes: 0, gas: gasFrom(basis, part, usualGas) }
      return { bytes, gas, worth: earningsOf(creditsOf(part, mergers), this.#policy.me) }
    }
    const bidFor = yield* (yield* Outbox).bidding({ ...estimate(plan), kind: "update" })
    const choice = chooseUpdate(step.plan, { ...this.#policy, mostBlocks, bidFor }, estimate)
    this.#isShort = choice.isShort
    return { plan: choice.plan, price: this.#recall(choice.plan) && choice }
  })

  /** Has L1 estimate a draft. Returns false if the draft is too large for L1, and a smaller update must follow. */
  readonly measure = Effect.fnUntraced(function*(this: Estimates, draft: Draft) {
    const { plan, update } = draft
    const bytes = (yield* L1).sizeOf({ kind: "update", update })
    // The outbox refuses so many bytes without an estimate, and a provider may not even take the request.
    const isTooLong = bytes > maxCallBytes
    if (isTooLong && (yield* this.shrink(plan, `it has ${bytes} bytes, and L1 takes ${maxCallBytes}`))) return false
    const gas = isTooLong ? 0n : yield* this.#dryRun(draft)
    if (gas === undefined) return false
    // The smallest update is sent even above the cap, because the chain may have none.
    if (gas > gasCap && (yield* this.shrink(plan, `it needs ${gas} gas, and L1 allows ${gasCap}`))) return false

    const replaced = this.#recall(plan)
    const others = this.#measured.filter((known) => known !== replaced && startOf(known.plan) === startOf(plan))
    this.#measured = [{ plan, bytes, gas, mergers: update.mergers }, ...others]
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
    const [alarms, { system }] = [yield* Alarms, parts.proof]
    const gas = yield* Effect.catchTag((yield* L1).dryRun({ kind: "update", update }), "CallRefused", Effect.succeed)
    if (typeof gas === "bigint") {
      if (this.#wasInvalid) [this.#sizeLimit, this.#wasInvalid] = [undefined, false]
      return yield* Effect.as(alarms.observe("settler's proof", undefined), gas)
    }
    const mayLackGas = lacksOfGas.includes(gas.error) || isProofInvalid(gas.error)
    if (mayLackGas && (yield* this.shrink(plan, gas.message))) return undefined
    if (isProofInvalid(gas.error)) {
      this.#wasInvalid = true
      yield* alarms.observe("settler's proof", { _tag: "ProofRefused", system, subject: subjectOf(plan) })
      yield* (yield* ProverPool).refused(parts)
    }
    return yield* gas
  })

  #recall(plan: UpdatePlan): Measured | undefined {
    return this.#measured.find(({ plan: known }) => startOf(known) === startOf(plan) && known.end.hash === plan.end.hash)
  }
}
