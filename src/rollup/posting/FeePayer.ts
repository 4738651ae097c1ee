/**
 * Decides which prover fees a poster pays. Nothing here holds up a checkpoint: what is not paid now is part of the next
 * payment, because every amount is the difference between a checkpoint's total and all that was ever paid.
 *
 * After a theft, that total may include invented fees. The vault pays its oldest debts first (RW-9), so no payment can
 * pass them by. The poster then pays nothing until the team has accepted the amount.
 */
import { Effect } from "effect"
import { max } from "effect/BigInt"
import { encodeFunctionData } from "viem"
import type { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import type { TxCandidate } from "../../chains/l1/account/Bidding.ts"
import { rewardVaultAbi } from "../../chains/l1/contracts/abi.ts"
import { type Allowance, startAllowance, withProgress, withSigned } from "../../domain/Allowance.ts"
import type { Checkpoint } from "../../domain/Checkpoint.ts"
import { ether } from "../../domain/Ether.ts"
import type { Address, CheckpointId } from "../../domain/Hash.ts"
import type { Alarms } from "../../platform/telemetry/Alarms.ts"
import type { CheckpointSource } from "./CheckpointSource.ts"
import type { PaymentLimit } from "./PaymentLimit.ts"
import type { PosterState } from "./PosterState.ts"
import { currentBlockNoun } from "../../platform/telemetry/Speaker.ts"

export interface FeeOptions {
  /** The maximum of unpaid fees of blocks from before a recovery that the team agrees to pay, in wei. Default: 0. */
  readonly acceptedDebt?: bigint | undefined
}

/** A payment may be lost once, so a poster may sign twice the fees that became due while it ran. */
const paymentGrant = { perUnit: 2n }

/** Explains that a payment waits because it would exceed what the poster may sign, and what to check. */
const explainCap = ({ granted, signed }: Allowance): string =>
  `the vault does not show earlier payments: this one would make ${ether(signed)} ` +
  `for fees of ${ether(granted / paymentGrant.perUnit)}. Look up the account in a block explorer. ` +
  "If it has paid, replace the L1 provider. If it has not, later checkpoints or a restart make up for it"

/**
 * Returns the unpaid fees from before a recovery, in wei. Until L1 has resumed, only the restarted ledger knows of
 * them.
 */
const debtOf = ({ disowned = 0n, paid }: PosterState, inheritedFees: bigint): bigint => {
  return max(disowned, inheritedFees - paid)
}

export class FeePayer {
  readonly #options: FeeOptions
  readonly #vault: Address
  readonly #limit: PaymentLimit
  readonly #source: CheckpointSource["Service"]
  readonly #alarms: Alarms["Service"]
  #payments: Allowance | undefined
  /** The last block whose payment the cap has held back. */
  #cappedAt: number | undefined
  /** The last head whose payment has failed. */
  #postponed: CheckpointId | undefined
  /** Whether the last payment has failed, or was held back by a debt that the team has not accepted. */
  #isBehind = false

  constructor(
    options: FeeOptions,
    vault: Address,
    limit: PaymentLimit,
    source: CheckpointSource["Service"],
    alarms: Alarms["Service"]
  ) {
    this.#options = options
    this.#vault = vault
    this.#limit = limit
    this.#source = source
    this.#alarms = alarms
  }

  /** Whether a debt that the team has not accepted stops all payments. An alarm is on while it does. */
  isHeld(state: PosterState): Effect.Effect<boolean> {
    return Effect.gen({ self: this }, function*() {
      const debt = debtOf(state, yield* this.#source.inheritedFees ?? Effect.succeed(0n))
      const isHeld = debt > (this.#options.acceptedDebt ?? 0n)
      yield* this.#alarms.observe("the disowned fees", isHeld ? { _tag: "DebtNotAccepted", debt } : undefined)
      this.#isBehind = isHeld
      return isHeld
    })
  }

  /**
   * The payment of the prover fees that are missing up to a checkpoint, if any are. Lost races and reorganisations use
   * up the cap, too, and only further checkpoints raise it. So the cap holds back the payment, and no registration.
   */
  paymentUpTo(checkpoint: Checkpoint, state: PosterState): Effect.Effect<ReadonlyArray<TxCandidate>, L1StepFailed> {
    return Effect.gen({ self: this }, function*() {
      const { number, totalProverFees: due } = checkpoint
      const { nonce, paid } = state
      const missing = (yield* this.isHeld(state)) ? 0n : max(due - paid, 0n)
      const value = yield* this.#limit.allowed("prover fees", nonce, missing)
      if (value === 0n) return []
      const unit = yield* currentBlockNoun
      const step = `paying the prover fees up to ${unit.one} ${number}`
      const allowance = withProgress(this.#payments ?? startAllowance(paid), due, paymentGrant)
      const payments = withSigned(allowance, nonce, value)
      if (payments.signed > payments.granted) {
        if (this.#cappedAt !== number) yield* Effect.logWarning(`${step} waits: ${explainCap(payments)}`)
        this.#cappedAt = number
        return []
      }
      yield* this.#limit.count(nonce, value)
      const data = encodeFunctionData({ abi: rewardVaultAbi, functionName: "fund" })
      return [{ step, transaction: { to: this.#vault, value, data }, onSigned: () => void (this.#payments = payments) }]
    })
  }

  /** Warns once that the payment for a registered checkpoint has failed. */
  postpone(head: CheckpointId, failure: string): Effect.Effect<void> {
    const isNew = this.#postponed !== head
    this.#postponed = head
    this.#isBehind = true
    return isNew ? Effect.logWarning(`${failure}. Checkpoints go on, and the payment is tried again`) : Effect.void
  }

  /** Waits until fees that were not paid are to be tried again, because no further checkpoint may come. */
  untilRetry(): Effect.Effect<void> {
    return this.#isBehind ? Effect.sleep("30 seconds") : this.#limit.untilRetry()
  }
}
