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
import { Array, Context, Duration, Effect, Layer, Queue, type Scope, Stream } from "effect"
import { encodeFunctionData } from "viem"
import { type Allowance, startAllowance, withProgress, withSigned } from "../../domain/Allowance.ts"
import type { CertifiedCheckpoint, Checkpoint } from "../../domain/Checkpoint.ts"
import { checkpointsAtOnce } from "../../domain/CheckpointPace.ts"
import { ether } from "../../domain/Ether.ts"
import type { CheckpointId } from "../../domain/Hash.ts"
import { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import { rewardVaultAbi } from "../../chains/l1/contracts/abi.ts"
import type { L1Unavailable } from "../../chains/l1/L1.ts"
import { RollupView } from "../../chains/l1/RollupView.ts"
import type { LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { TxManager } from "../../chains/l1/account/TxManager.ts"
import type { TxCandidate } from "../../chains/l1/account/Bidding.ts"
import { PostingGetters } from "./PostingGetters.ts"
import { L1Account } from "../../chains/l1/account/L1Account.ts"
import { PaymentLimit } from "./PaymentLimit.ts"
import { Alarms, givenOrOwnAlarms } from "../../platform/telemetry/Alarms.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { retryForever, retryStream } from "../../platform/telemetry/Retry.ts"
import { checkpointGas, FundKeeper, type FundOptions } from "./FundKeeper.ts"
import { CertificateJudge, type Chain } from "./CertificateJudge.ts"
import { registrationsOf, rehearse } from "./Registrations.ts"
import { type Progress, ProgressTracker } from "./ProgressTracker.ts"
import { CheckpointSource } from "./CheckpointSource.ts"
import { readPosterState, type StateServices, type PosterState, untilOutdated, viewWhere } from "./PosterState.ts"

export interface PosterSettings extends FundOptions {
  readonly deployment: Pick<Deployment, "chainId" | "genesis" | "registry" | "vault">
  /** The planned time between two blocks. */
  readonly blockTime?: Duration.Input | undefined
  /** The configured validators. With one L1 provider, only their certificate makes a foreign checkpoint payable at once. */
  readonly validatorKeys?: ReadonlyArray<string> | undefined
  /** Whether another account pays the prover fees and the settlement fund. */
  readonly registersOnly?: boolean | undefined
}

export class Poster extends Context.Service<Poster, {
  /** What it waits for. Answers at once. */
  readonly progress: Effect.Effect<Progress>
  /** Gets all prover fees that the vault has ever got, whenever they are read. */
  readonly paid: Queue.Dequeue<bigint>
}>()("lignum/Poster") {
  /** Posts for as long as the layer lives. Reports to the context's `Alarms`, or else to the log. */
  static readonly layer = (settings: PosterSettings): Layer.Layer<Poster, never, Services> => Layer.effect(Poster, make(settings))
}

type Services = CheckpointSource | StateServices | TxManager
type Step<A> = Effect.Effect<A, L1StepFailed | L1Unavailable | LedgerUnavailable, Services>

/**
 * The L1 blocks for which a poster leaves a checkpoint to others. All posters learn of a checkpoint at the same moment,
 * so they would race for every one, and the loser's registrations revert. `inPatience` blocks count as `replaceAfter`,
 * for a chain that makes blocks only on demand.
 */
const headStart = { forPayer: 4, forWinner: 3, inPatience: 5 }

/** The beginning of a chain that the account can pay for. The first checkpoint stays, so that a shortage is reported. */
const affordablePart = ([first, ...later]: Chain, { balance, baseFee, paid }: PosterState): Chain => {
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

class Rounds {
  readonly #options: PosterSettings
  readonly #read: Step<PosterState>
  readonly #tracker: ProgressTracker
  readonly #judge: CertificateJudge
  readonly #fund: FundKeeper
  readonly #limit: PaymentLimit
  #payments: Allowance | undefined
  /** The last block whose payment the cap has held back. */
  #cappedAt: number | undefined
  /** The validators' epoch, if the last burst lost a race. A loss to a hand-over shows no rival. */
  #lostIn: bigint | undefined

  constructor(
    options: PosterSettings,
    read: Step<PosterState>,
    tracker: ProgressTracker,
    judge: CertificateJudge,
    fund: FundKeeper,
    limit: PaymentLimit
  ) {
    this.#options = options
    this.#read = read
    this.#tracker = tracker
    this.#judge = judge
    this.#fund = fund
    this.#limit = limit
  }

  /** Pays for what L1 has registered, or else posts the next chain. Ends early if L1 changes meanwhile. */
  round(): Step<void> {
    return Effect.gen({ self: this }, function*() {
      const state = yield* this.#read
      if (yield* this.#payForHead(state)) return
      const chain = yield* Effect.raceFirst(this.#nextChain(state), Effect.as(untilOutdated(state), undefined))
      if (chain === undefined) return
      // L1 refuses a checkpoint that another poster has just registered, which is no failure.
      yield* Effect.catch(
        this.#post(chain, state),
        (error) => Effect.flatMap(this.#read, ({ head }) => head === state.head ? Effect.fail(error) : Effect.void)
      )
    })
  }

  /** Any account may register a checkpoint without paying. Returns whether something was missing. */
  #payForHead(state: PosterState): Step<boolean> {
    return Effect.gen({ self: this }, function*() {
      if (this.#options.registersOnly || state.head === this.#options.deployment.genesis) return false
      const head = this.#judge.confirmedHead(state)
      if (head === undefined) return false
      const payment = yield* this.#paymentUpTo(head, state)
      if (payment.length === 0) return yield* this.#fund.deposit(head, state, 0n)
      yield* (yield* TxManager).offer(state.nonce, payment)
      return true
    })
  }

  #waiting(head: CheckpointId): Step<Chain> {
    return Effect.gen({ self: this }, function*() {
      const source = yield* CheckpointSource
      const [first, ...later] = yield* this.#tracker.during(source.wait, source.after(head))
      if (first !== undefined) return [first, ...later.slice(0, checkpointsAtOnce - 1)] as const
      return yield* new L1StepFailed({
        step: "continuing the registry's head",
        reason: "the ledger gave no checkpoint"
      })
    })
  }

  /** Waits for checkpoints, and for the end of the others' head start. Undefined if a payment is to be tried again. */
  #nextChain({ epoch, head }: PosterState): Step<Chain | undefined> {
    return Effect.gen({ self: this }, function*() {
      const untilRetry = Effect.raceFirst(this.#fund.untilRetry(), this.#limit.untilRetry())
      const chain = yield* Effect.raceFirst(this.#waiting(head), Effect.as(untilRetry, undefined))
      const forPayer = this.#options.registersOnly ? headStart.forPayer : 0
      const blocks = forPayer + (this.#lostIn === epoch ? headStart.forWinner : 0)
      if (chain === undefined || blocks === 0) return chain
      const end = (yield* (yield* RollupView).present).block.number + blocks
      const longest = (yield* TxManager).replaceAfter * blocks / headStart.inPatience
      yield* Effect.timeoutOption(viewWhere(({ block }) => block.number >= end), longest)
      return yield* this.#waiting(head)
    })
  }

  #post(offered: Chain, { epoch, head }: PosterState): Step<void> {
    return Effect.gen({ self: this }, function*() {
      yield* rehearse(this.#options.deployment.registry, offered)
      const valid = yield* this.#judge.validPart(offered, epoch)
      while (true) {
        const state = yield* this.#read
        if (state.head !== head || state.epoch !== epoch) return
        if (this.#options.registersOnly) return yield* this.#send([], valid, state)
        const chain = affordablePart(valid, state)
        const { checkpoint: last } = Array.lastNonEmpty(chain)
        const feesEach = (last.totalProverFees - state.paid) / BigInt(chain.length)
        if (yield* this.#fund.deposit(last, state, feesEach)) continue
        return yield* this.#send(yield* this.#paymentUpTo(last, state), chain, state)
      }
    })
  }

  #send(payment: ReadonlyArray<TxCandidate>, chain: Chain, { epoch, nonce }: PosterState): Step<void> {
    return Effect.gen({ self: this }, function*() {
      const calls = [...payment, ...yield* registrationsOf(this.#options.deployment.registry, chain)]
      const outcome = yield* (yield* TxManager).offer(nonce, calls)
      if (outcome === "included") this.#lostIn = undefined
      if (outcome !== "lost") return
      this.#lostIn = epoch
      yield* this.#tracker.failed({ message: `L1 has reverted or replaced a transaction from nonce ${nonce} on` })
    })
  }

  /**
   * The payment of the prover fees that are missing up to a checkpoint, if any are. Lost races and reorganisations use
   * up the cap, too, and only further checkpoints raise it. So the cap holds back the payment, and no registration.
   */
  #paymentUpTo(
    { number, totalProverFees: due }: Checkpoint,
    { nonce, paid }: PosterState
  ): Step<ReadonlyArray<TxCandidate>> {
    return Effect.gen({ self: this }, function*() {
      const value = yield* this.#limit.allowed("prover fees", nonce, due > paid ? due - paid : 0n)
      if (value === 0n) return []
      const step = `paying the prover fees up to block ${number}`
      const allowance = withProgress(this.#payments ?? startAllowance(paid), due, paymentGrant)
      const payments = withSigned(allowance, nonce, value)
      if (payments.signed > payments.granted) {
        if (this.#cappedAt !== number) yield* Effect.logWarning(`${step} waits: ${explainCap(payments)}`)
        this.#cappedAt = number
        return []
      }
      yield* this.#limit.count(nonce, value)
      const data = encodeFunctionData({ abi: rewardVaultAbi, functionName: "fund" })
      const transaction = { to: this.#options.deployment.vault, value, data }
      return [{ step, transaction, onSigned: () => void (this.#payments = payments) }]
    })
  }
}

const retrying = {
  what: "post the next checkpoint",
  pause: { first: "250 millis", longest: "5 seconds" },
  reportAfter: 0
} as const

const make = Effect.fnUntraced(function*(
  settings: PosterSettings
): Effect.fn.Return<Poster["Service"], never, Services | Scope.Scope> {
  const { blockTime = 0, checkpointInterval = 1, deployment, validatorKeys } = settings
  const getters = yield* PostingGetters
  const tracker = new ProgressTracker(yield* TxManager)
  const paid = yield* Queue.sliding<bigint>(64)
  const read = Effect.tap(readPosterState(), (state) => {
    tracker.saw(state)
    return Queue.offer(paid, state.paid)
  })
  const keepPosting = Effect.gen(function*() {
    const opening = Effect.tapError(Effect.all([read, getters.validators]), tracker.failed)
    const [start, validators] = yield* retryForever(opening, retrying)
    const judge = new CertificateJudge(deployment, getters, validators, validatorKeys)
    const limit = new PaymentLimit(settings.paymentBudget, yield* L1Account, yield* Alarms)
    const fund = new FundKeeper(settings, deployment.vault, start, limit)
    const rounds = new Rounds(settings, read, tracker, judge, fund, limit)
    const round = Effect.tapError(rounds.round(), tracker.failed)
    yield* Stream.runDrain(retryStream(Stream.fromEffectRepeat(round), retrying))
  }).pipe(Effect.provide(givenOrOwnAlarms))
  const stallAlarm = Effect.provide(tracker.watch(Duration.toMillis(blockTime) * checkpointInterval), givenOrOwnAlarms)
  yield* superviseLoops({ "checkpoint-poster": keepPosting, "poster's watchdog": stallAlarm })
  return { progress: tracker.progress, paid }
})
