/**
 * Posts certified checkpoints to the registry, and pays for their blocks: the prover fees, and the settlement fund. It
 * belongs to consensus, not to a prover's node.
 *
 * The vault takes any payment, and posters that share an account share no lock. L1 may fill each nonce from another
 * poster, or from a process that has died. Still nothing is paid twice, because of one rule: **a transaction with ether
 * pays what is missing in one L1 block, and has the account's next nonce in that block.** If L1 executes the
 * transaction, the account has sent nothing since that block, so the amount is still missing. A second payment in the
 * same burst would break the rule: a rival could make that payment with the first nonce. So a deposit into the fund
 * takes an L1 block of its own. Only registrations follow a payment, and the registry refuses those that do not fit.
 *
 * A reorganisation takes back a payment together with its nonce. One case remains: L1 gives an earlier nonce to a
 * larger payment than before, and also executes a later payment that was signed for the old fork. The surplus then pays
 * for the next blocks, because every amount is the difference between two totals.
 */
import { Array, Effect, Queue, Stream } from "effect"
import { encodeFunctionData } from "viem"
import { type Allowance, startAllowance, withProgress, withSigned } from "../../domain/Allowance.ts"
import type { CertifiedCheckpoint, Checkpoint } from "../../domain/Checkpoint.ts"
import { checkpointsAtOnce } from "../../domain/CheckpointPace.ts"
import { ether } from "../../domain/Ether.ts"
import type { CheckpointId } from "../../domain/Hash.ts"
import { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import { type Call, offerBurst } from "../../chains/l1/account/Burst.ts"
import { patienceOf } from "../../chains/l1/account/Inclusion.ts"
import { type PaidContracts, payerOf } from "../../chains/l1/account/Registration.ts"
import { rewardVaultAbi } from "../../chains/l1/contracts/abi.ts"
import type { L1, L1Unavailable } from "../../chains/l1/L1.ts"
import { RollupView } from "../../chains/l1/RollupView.ts"
import type { LedgerSource, LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import { retryForever, retryStream } from "../../platform/telemetry/Retry.ts"
import { readValidators } from "../sequencer/Certification.ts"
import { checkpointGas, FundKeeper, type FundOptions } from "./FundKeeper.ts"
import { CertificateJudge, type Chain } from "./CertificateJudge.ts"
import { type FeeAlarmOptions, watchFees } from "./FeeAlarm.ts"
import { waitingInLedger } from "./LedgerCheckpoints.ts"
import { registrationsOf, rehearse } from "./Registrations.ts"
import { readStanding, type Standing, untilOutdated, viewWhere } from "./PosterState.ts"

export interface PosterOptions extends PaidContracts, FundOptions, FeeAlarmOptions {
  /**
   * Waits until a certified checkpoint continues L1's head, and returns a chain from that head. It is interrupted when
   * the head or the validators change. Default: the ledger's checkpoints.
   */
  readonly waiting?: ((head: CheckpointId) => Effect.Effect<ReadonlyArray<CertifiedCheckpoint>>) | undefined
  /** The configured validators. With one L1 provider, only their certificate makes a foreign checkpoint payable at once. */
  readonly validatorKeys?: ReadonlyArray<string> | undefined
  /** Whether another account pays the prover fees and the settlement fund. */
  readonly registersOnly?: boolean | undefined
}

type Services = L1 | LedgerSource | RollupView
type Step<A> = Effect.Effect<A, L1StepFailed | L1Unavailable | LedgerUnavailable, Services>

/**
 * The L1 blocks for which a poster leaves a checkpoint to others. All posters learn of a checkpoint at the same moment,
 * so they would race for every one, and the loser's registrations revert. `inPatience` blocks count as `replaceAfter`,
 * for a chain that makes blocks only on demand.
 */
const headStart = { forPayer: 4, forWinner: 3, inPatience: 5 }

/** The beginning of a chain that the account can pay for. The first checkpoint stays, so that a shortage is reported. */
const affordablePart = ([first, ...later]: Chain, { balance, baseFee, paid }: Standing): Chain => {
  const isCovered = ({ checkpoint }: CertifiedCheckpoint, index: number): boolean =>
    checkpoint.totalProverFees - paid + BigInt(index + 2) * checkpointGas * baseFee <= balance
  return [first, ...Array.takeWhile(later, isCovered)]
}

/** A payment may be lost once, so a poster may sign twice the fees that became due while it ran. */
const paymentGrant = { perUnit: 2n }

const explainCap = ({ granted, signed }: Allowance): string =>
  `the vault does not show earlier payments: this one would make ${ether(signed)} ` +
  `for fees of ${ether(granted / paymentGrant.perUnit)}. Look up the account in a block explorer. ` +
  "If it has paid, replace the L1 provider. If it has not, later checkpoints or a restart make up for it"

class Poster {
  readonly #options: PosterOptions
  readonly #read: Step<Standing>
  readonly #judge: CertificateJudge
  readonly #fund: FundKeeper
  #payments: Allowance | undefined
  /** The last block whose payment the cap has held back. */
  #cappedAt: number | undefined
  /** The validators' epoch, if the last burst lost a race. A loss to a hand-over shows no rival. */
  #lostIn: bigint | undefined

  constructor(options: PosterOptions, read: Step<Standing>, judge: CertificateJudge, fund: FundKeeper) {
    this.#options = options
    this.#read = read
    this.#judge = judge
    this.#fund = fund
  }

  /** Pays for what L1 has registered, or else posts the next chain. Ends early if L1 changes meanwhile. */
  round(): Step<void> {
    return Effect.gen({ self: this }, function*() {
      const standing = yield* this.#read
      if (yield* this.#payForHead(standing)) return
      const chain = yield* Effect.raceFirst(this.#nextChain(standing), Effect.as(untilOutdated(standing), undefined))
      if (chain === undefined) return
      // L1 refuses a checkpoint that another poster has just registered, which is no failure.
      yield* Effect.catch(
        this.#post(chain, standing),
        (error) => Effect.flatMap(this.#read, ({ head }) => head === standing.head ? Effect.fail(error) : Effect.void)
      )
    })
  }

  /** Any account may register a checkpoint without paying. Returns whether something was missing. */
  #payForHead(standing: Standing): Step<boolean> {
    return Effect.gen({ self: this }, function*() {
      if (this.#options.registersOnly || standing.head === this.#options.deployment.genesis) return false
      const head = this.#judge.confirmedHead(standing)
      if (head === undefined) return false
      const payment = yield* this.#paymentUpTo(head, standing)
      if (payment.length === 0) return yield* this.#fund.deposit(head, standing, 0n)
      yield* offerBurst(payerOf(this.#options), standing.nonce, payment)
      return true
    })
  }

  #waiting(head: CheckpointId): Step<Chain> {
    return Effect.gen({ self: this }, function*() {
      const [first, ...later] = yield* this.#options.waiting?.(head) ?? waitingInLedger(this.#options, head)
      if (first !== undefined) return [first, ...later.slice(0, checkpointsAtOnce - 1)] as const
      return yield* new L1StepFailed({ step: "continuing the registry's head", reason: "the ledger gave no checkpoint" })
    })
  }

  /** Waits for checkpoints, and for the end of the others' head start. Undefined if a deposit is to be tried again. */
  #nextChain({ epoch, head }: Standing): Step<Chain | undefined> {
    return Effect.gen({ self: this }, function*() {
      const chain = yield* Effect.raceFirst(this.#waiting(head), Effect.as(this.#fund.untilRetry(), undefined))
      const forPayer = this.#options.registersOnly ? headStart.forPayer : 0
      const blocks = forPayer + (this.#lostIn === epoch ? headStart.forWinner : 0)
      if (chain === undefined || blocks === 0) return chain
      const end = (yield* (yield* RollupView).present).block.number + blocks
      const longest = (yield* patienceOf(this.#options)) * blocks / headStart.inPatience
      yield* Effect.timeoutOption(viewWhere(({ block }) => block.number >= end), longest)
      return yield* this.#waiting(head)
    })
  }

  #post(offered: Chain, { epoch, head }: Standing): Step<void> {
    return Effect.gen({ self: this }, function*() {
      yield* rehearse(this.#options, offered)
      const valid = yield* this.#judge.validPart(offered, epoch)
      while (true) {
        const standing = yield* this.#read
        if (standing.head !== head || standing.epoch !== epoch) return
        if (this.#options.registersOnly) return yield* this.#send([], valid, standing)
        const chain = affordablePart(valid, standing)
        const { checkpoint: last } = Array.lastNonEmpty(chain)
        const feesEach = (last.totalProverFees - standing.paid) / BigInt(chain.length)
        if (yield* this.#fund.deposit(last, standing, feesEach)) continue
        return yield* this.#send(yield* this.#paymentUpTo(last, standing), chain, standing)
      }
    })
  }

  #send(payment: ReadonlyArray<Call>, chain: Chain, { epoch, nonce }: Standing): Step<void> {
    return Effect.gen({ self: this }, function*() {
      const calls = [...payment, ...yield* registrationsOf(this.#options, chain)]
      const outcome = yield* offerBurst(payerOf(this.#options), nonce, calls)
      if (outcome !== "unsent") this.#lostIn = outcome === "lost" ? epoch : undefined
    })
  }

  /**
   * The payment of the prover fees that are missing up to a checkpoint, if any are. Lost races and reorganisations use
   * up the cap, too, and only further checkpoints raise it. So the cap holds back the payment, and no registration.
   */
  #paymentUpTo({ number, totalProverFees: due }: Checkpoint, { nonce, paid }: Standing): Step<ReadonlyArray<Call>> {
    if (due <= paid) return Effect.succeed([])
    const step = `paying the prover fees up to block ${number}`
    const allowance = withProgress(this.#payments ?? startAllowance(paid), due, paymentGrant)
    const payments = withSigned(allowance, nonce, due - paid)
    if (payments.signed > payments.granted) {
      const isNew = this.#cappedAt !== number
      this.#cappedAt = number
      return Effect.as(isNew ? Effect.logWarning(`${step} waits: ${explainCap(payments)}`) : Effect.void, [])
    }
    const data = encodeFunctionData({ abi: rewardVaultAbi, functionName: "fund" })
    const transaction = { to: this.#options.deployment.vault, value: due - paid, data }
    return Effect.succeed([{ step, transaction, onSigned: () => void (this.#payments = payments) }])
  }
}

const retrying = {
  what: "post the next checkpoint",
  pause: { first: "250 millis", longest: "5 seconds" },
  reportAfter: 0
} as const

const keepPosting = Effect.fnUntraced(function*(
  options: PosterOptions,
  read: Step<Standing>
): Effect.fn.Return<never, never, Services> {
  const [start, { validators }] = yield* retryForever(Effect.all([read, readValidators(options)]), retrying)
  const judge = new CertificateJudge(options, validators, options.validatorKeys)
  const poster = new Poster(options, read, judge, new FundKeeper(options, start))
  const rounds = retryStream(Stream.fromEffectRepeat(poster.round()), retrying)
  // Neither the retries nor the rounds end.
  return yield* Effect.andThen(Effect.orDie(Stream.runDrain(rounds)), Effect.never)
})

/**
 * Posts the checkpoints that continue the registry's head, several in one L1 block. After a revert (CP-4), it posts
 * those that replace the reverted ones. Only other posters of the rollup may send from the account meanwhile.
 *
 * The account owes the prover fees of all blocks up to a checkpoint, minus everything that any account ever paid for
 * blocks. So the fees of blocks that were dropped after a revert count towards those of the blocks that replace them.
 * If the contracts have a settlement fund, it keeps that at the advance plus the cost of the blocks that wait (RW-11).
 */
export const postCheckpoints = Effect.fnUntraced(function*(
  options: PosterOptions
): Effect.fn.Return<never, never, Services> {
  const totals = yield* Queue.sliding<bigint>(64)
  const read = Effect.tap(readStanding(options), ({ paid }) => Queue.offer(totals, paid))
  return yield* Effect.raceFirst(keepPosting(options, read), watchFees(options, options.deployment.vault, totals))
})
