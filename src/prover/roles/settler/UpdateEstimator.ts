/**
 * Gives `chooseUpdate` its estimates and L1's limits. L1 estimates only a finished update, whose proof can take
 * minutes. So the settler remembers the gas that L1 has named, and derives the gas of other updates from that.
 * Earnings need no proof, and are computed anew for each choice.
 *
 * Where the final proof is work, each update is judged before it is built. Otherwise a node that waits for cheaper gas
 * would make that proof again for each block that arrives. Derived gas errs low: too little costs one proof, which
 * corrects it, and too much would hold an update back for good.
 */
import { Effect, Result } from "effect"
import { L1, outOfGas, revertedWithoutReason, systemIdOf, type Update } from "../../../chains/l1/L1.ts"
import { hasFund, rulesOf } from "../../../domain/contracts/MarketRules.ts"
import { earningsOf } from "../../../domain/contracts/UpdateRewards.ts"
import { guessedGasOf } from "../../../domain/fees/CallGas.ts"
import { leastUpdateGas } from "../../../domain/fees/ReceiptGas.ts"
import { prepaidBooking } from "../../../domain/fees/RefundSizing.ts"
import { firstPayOf } from "../../../domain/fees/StorageGas.ts"
import { gasCap, maxCallBytes } from "../../../domain/outbox/TransactionSize.ts"
import type { SettlingPolicy, Submit } from "../../../domain/settling/Settling.ts"
import {
  blocksAllowed,
  blocksIn,
  booksRun,
  chooseUpdate,
  truncatePlan,
  type Estimate,
  gasFrom,
  halve,
  losesTooMuch,
  type SizeLimit
} from "../../../domain/settling/UpdateChoice.ts"
import { startBlockHash, type UpdatePlan } from "../../../domain/settling/UpdatePlan.ts"
import { Alarms } from "../../../platform/telemetry/Alarms.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { ProofSystem } from "../../../proofs/ProofSystem.ts"
import { Outbox } from "../outbox/Outbox.ts"
import { ProverPool } from "../pool/ProverPool.ts"
import { type AssembledUpdate, makeCreditCalculator } from "./Assembly.ts"
import { NewPayees } from "./NewPayees.ts"
import type { Unit } from "../../../domain/BatchWords.ts"
import { currentBlockNoun } from "../../../platform/telemetry/Speaker.ts"

/** An update that L1 has estimated. */
interface Measured extends Pick<Update, "mergers"> {
  readonly plan: UpdatePlan
  readonly gas: bigint
  readonly bytes: number
}

const isProofInvalid = (error: string): boolean => error.startsWith("ST3_ProofInvalid")

/** The refusals that can mean that the gas ran out. A verifier without gas may also report an invalid proof. */
const lacksOfGas: ReadonlyArray<string> = [outOfGas, revertedWithoutReason]

/**
 * With so many proofs from one tip, the settler sends one of them if it can. The price may not stay low for another.
 */
const maxFinalProofsPerTip = 2

export const describeUpdate = ({ end }: UpdatePlan, unit: Unit): string => `the update to ${unit.one} ${end.number}`

export class UpdateEstimator {
  readonly #policy: SettlingPolicy
  /** The measured updates from one tip, the newest first. */
  #measured: ReadonlyArray<Measured> = []
  /**
   * Whether the last choice was short of money. Then even an update that is cheap to build is sized by `chooseUpdate`.
   */
  #isShort = false
  #sizeLimit: SizeLimit | undefined
  readonly #newPayees = new NewPayees()
  /**
   * Whether L1 has called the last update invalid. Only a smaller one shows why, so it is built even if it does not
   * pay.
   */
  #isIsolatingInvalidProof = false
  /** Whether L1 has called even the smallest update invalid. Then a wrong proof was the cause, and not the size. */
  #wasInvalid = false

  constructor(policy: SettlingPolicy) {
    this.#policy = policy
  }

  /**
   * Chooses the update to build or to offer. It has a `price` if L1 has estimated it, and usually if its final proof is
   * work, which must not be done in vain. Without a `price`, the caller builds it unchecked.
   */
  readonly choose = Effect.fnUntraced(function*(this: UpdateEstimator, step: Submit) {
    const { me, maxHeaders, parameters } = this.#policy
    const { mergersOf, mergeWork, updateWork } = yield* ProofSystem
    const mostBlocks = blocksAllowed(this.#sizeLimit, yield* uptime)
    const plan = truncatePlan(step.plan, mostBlocks, maxHeaders)
    if (!updateWork && !this.#isShort && this.#recall(plan) === undefined) return { plan, price: undefined }

    const creditsOf = yield* makeCreditCalculator(this.#policy, step)
    const mergersFor = ({ pieces }: UpdatePlan): Update["mergers"] => {
      return mergeWork ? [...pieces.flatMap(mergersOf), ...pieces.slice(1).map(() => me)] : []
    }
    const outbox = yield* Outbox
    const baseFee = yield* outbox.baseFee
    const estimate = (part: UpdatePlan): Estimate => {
      const known = this.#recall(part) ??
        { bytes: 0, gas: this.#derivedGas(part, plan, mergeWork), mergers: mergersFor(part) }
      const credits = creditsOf(part, known.mergers)
      const firstPay = firstPayOf(credits, (payee) => this.#newPayees.has(startBlockHash(plan), payee), baseFee)
      const prepaid = booksRun(step, part) ? prepaidBooking(rulesOf(parameters), blocksIn(part), baseFee) : 0n
      return { bytes: known.bytes, gas: known.gas, worth: earningsOf(credits, me) + prepaid, firstPay }
    }
    const largest = { ...estimate(plan), kind: "update" } as const
    const bidFor = yield* outbox.bidding(largest)
    const bid = bidFor(largest)
    if (Result.isFailure(bid) && losesTooMuch(bid.failure) && hasFund(parameters)) {
      const payees = creditsOf(plan, this.#recall(plan)?.mergers ?? mergersFor(plan)).map(({ account }) => account)
      yield* this.#newPayees.ask(startBlockHash(plan), payees)
    }
    const chooseFrom = (proven: UpdatePlan) => chooseUpdate(proven, { ...this.#policy, mostBlocks, bidFor }, estimate)
    const best = chooseFrom(step.plan)
    this.#isShort = best.isShort
    if (this.#recall(best.plan) !== undefined) return { plan: best.plan, price: best }
    // Only L1's estimate tells whether this update is as large as one that L1 has refused.
    const isRefused = Result.isFailure(best.bid) && best.bid.failure._tag === "TransactionRefused"
    if (!updateWork || isRefused || this.#isIsolatingInvalidProof) return { plan: best.plan, price: undefined }

    const built = Result.isSuccess(best.bid) ? this.#builtWithin(best.plan) : []
    const ready = built.length < maxFinalProofsPerTip ? [] : built.map(chooseFrom)
    const price = ready.find(({ bid, isShort }) => Result.isSuccess(bid) && !isShort) ?? best
    return { plan: price.plan, price }
  })

  /** Whether this settler has built a plan's final proof and recorded its gas. */
  isBuilt(plan: UpdatePlan): boolean {
    return this.#recall(plan) !== undefined
  }

  /** Has L1 estimate a draft. Returns false if the draft is too large for L1, and a smaller update must follow. */
  readonly simulateAndRecord = Effect.fnUntraced(function*(this: UpdateEstimator, draft: AssembledUpdate) {
    const { plan, update } = draft
    const bytes = (yield* L1).sizeOf({ kind: "update", update })
    // The outbox refuses so many bytes without an estimate, and a provider may not even take the request.
    const isTooLong = bytes > maxCallBytes
    if (isTooLong && (yield* this.halveSizeLimit(plan, `it has ${bytes} bytes, and L1 takes ${maxCallBytes}`)))
      return false
    const gas = isTooLong ? 0n : yield* this.#dryRun(draft)
    if (gas === undefined) return false
    // The smallest update is sent even above the cap, because the chain may have none.
    if (gas > gasCap && (yield* this.halveSizeLimit(plan, `it needs ${gas} gas, and L1 allows ${gasCap}`))) return false

    const replaced = this.#recall(plan)
    const others = this.#measured.filter((known) =>
      known !== replaced && startBlockHash(known.plan) === startBlockHash(plan)
    )
    this.#measured = [{ plan, bytes, gas, mergers: update.mergers }, ...others]
    return true
  })

  /** Lets the next choices take half of a plan. Returns false if there is no smaller update. */
  readonly halveSizeLimit = Effect.fnUntraced(function*(this: UpdateEstimator, plan: UpdatePlan, because: string) {
    const smaller = halve(plan, yield* uptime, this.#policy.maxHeaders)
    if (smaller === undefined) return false
    this.#sizeLimit = smaller
    yield* Effect.logInfo(`${describeUpdate(plan, yield* currentBlockNoun)} is made smaller: ${because}`)
    return true
  })

  /**
   * Has L1 estimate an update's gas. Returns undefined if it halved the size limit after a refusal, and fails at other
   * refusals.
   */
  readonly #dryRun = Effect.fnUntraced(function*(this: UpdateEstimator, { parts, plan, update }: AssembledUpdate) {
    const alarms = yield* Alarms
    const { system } = parts.proof
    const gas = yield* Effect.catchTag((yield* L1).dryRun({ kind: "update", update }), "CallRefused", Effect.succeed)
    if (typeof gas === "bigint") {
      this.#isIsolatingInvalidProof = false
      if (this.#wasInvalid) [this.#sizeLimit, this.#wasInvalid] = [undefined, false]
      return yield* Effect.as(alarms.observe("settler's proof", undefined), gas)
    }
    this.#measured = this.#measured.filter((known) => known !== this.#recall(plan))
    this.#isIsolatingInvalidProof = isProofInvalid(gas.error)
    const mayLackGas = lacksOfGas.includes(gas.error) || isProofInvalid(gas.error)
    if (mayLackGas && (yield* this.halveSizeLimit(plan, gas.message))) return undefined
    if (isProofInvalid(gas.error)) {
      this.#wasInvalid = true
      // After an upgrade to other keys, the prover is not at fault, and `ProofsNotTaken` says so.
      const l1 = yield* L1
      const isTaken = yield* l1.takesProofs(systemIdOf(l1, system), (yield* ProofSystem).verifyingKeys)
      const refused = { _tag: "ProofRefused", system, subject: describeUpdate(plan, yield* currentBlockNoun) } as const
      yield* alarms.observe("settler's proof", isTaken ? refused : undefined)
      yield* (yield* ProverPool).refused(parts)
    }
    return yield* gas
  })

  /** The gas of a part of a plan that L1 has not estimated. */
  #derivedGas(plan: UpdatePlan, whole: UpdatePlan, merges: boolean): bigint {
    const basis = this.#recall(whole) ?? this.#measured[0]
    const least = leastUpdateGas(merges)
    if (basis === undefined) return least.update + least.block * BigInt(blocksIn(plan))
    const usual = guessedGasOf(plan.pieces[0]!.system)
    const gas = gasFrom(basis, plan, usual.isGuess ? { ...usual, block: least.block, ancestry: 0n } : usual)
    // An earlier update may have paid for storage that is in use now.
    return startBlockHash(basis.plan) === startBlockHash(plan) ? gas : gas - gas / 8n
  }

  /** The measured updates that are a part of a plan, the largest first. */
  #builtWithin(whole: UpdatePlan): ReadonlyArray<UpdatePlan> {
    const isPart = (plan: UpdatePlan): boolean => {
      const isLive = whole.checkpoints.some(({ id }) => id === plan.continuedBy.id)
      return isLive && startBlockHash(plan) === startBlockHash(whole) && blocksIn(plan) <= blocksIn(whole)
    }
    return this.#measured.map(({ plan }) => plan).filter(isPart).sort((one, other) => blocksIn(other) - blocksIn(one))
  }

  /** Returns the recorded gas and size of the update with the same start and end blocks, or undefined. */
  #recall(plan: UpdatePlan): Measured | undefined {
    return this.#measured.find(({ plan: known }) =>
      startBlockHash(known) === startBlockHash(plan) && known.end.hash === plan.end.hash
    )
  }
}
