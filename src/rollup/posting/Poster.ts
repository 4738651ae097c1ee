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
 *
 * A certificate stays valid for ever, but the chain may drop its batch. So the poster sends and pays only while its
 * source stands by a checkpoint, and cancels what is pending as soon as the source withdraws one.
 *
 * A restarted poster does not know what is pending, so it cancels all pending transactions once a third of the
 * validators report the same number as withdrawn. A cancellation must pay more than the registration, so fees stay one
 * fee bump below `maxFeePerGas`, unless L1's price is higher than that.
 */
import { Array, Context, Duration, Effect, Layer, Queue, type Scope, Stream } from "effect"
import type { CertifiedCheckpoint } from "../../domain/Checkpoint.ts"
import { checkpointsAtOnce } from "../../domain/CheckpointPace.ts"
import type { CheckpointId } from "../../domain/Hash.ts"
import { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import { headOf } from "../../chains/l1/view/Head.ts"
import type { L1Unavailable } from "../../chains/l1/L1.ts"
import { RollupView } from "../../chains/l1/RollupView.ts"
import type { LedgerUnavailable } from "../../chains/ledger/LedgerSource.ts"
import type { Deployment } from "../../chains/l1/contracts/Deployment.ts"
import { TxManager } from "../../chains/l1/account/TxManager.ts"
import type { TxCandidate } from "../../chains/l1/account/Bidding.ts"
import { PostingGetters } from "./PostingGetters.ts"
import { L1Account } from "../../chains/l1/account/L1Account.ts"
import { type FeeOptions, FeePayer } from "./FeePayer.ts"
import { PaymentLimit } from "./PaymentLimit.ts"
import { Alarms, givenOrOwnAlarms } from "../../platform/telemetry/Alarms.ts"
import { superviseLoops } from "../../platform/process/Loops.ts"
import { retryForever, retryStream } from "../../platform/telemetry/Retry.ts"
import { checkpointGas } from "../../domain/fees/FundDeposit.ts"
import { FundKeeper, type FundOptions } from "./FundKeeper.ts"
import { CertificateJudge, type Chain } from "./CertificateJudge.ts"
import { DebtPayer } from "./DebtPayer.ts"
import { DueCalls, type DueOptions } from "./DueCalls.ts"
import { registrationsOf, estimateFirstRegistration } from "./Registrations.ts"
import { type Progress, ProgressTracker } from "./ProgressTracker.ts"
import { CheckpointSource } from "./CheckpointSource.ts"
import { readPosterState, type StateServices, type PosterState, untilOutdated, viewWhere } from "./PosterState.ts"
import { currentBlockNoun } from "../../platform/telemetry/Speaker.ts"

export interface PosterSettings extends DueOptions, FeeOptions, FundOptions {
  readonly deployment: Pick<Deployment, "chainId" | "genesis" | "registry" | "vault">
  /** The planned time between two blocks. */
  readonly blockTime?: Duration.Input | undefined
  /** The configured validators. With one L1 provider, a source that confirms nothing needs their keys. */
  readonly validatorKeys?: ReadonlyArray<string> | undefined
  /** Whether another account pays the prover fees and the settlement fund. */
  readonly registersOnly?: boolean | undefined
}

export class Poster extends Context.Service<Poster, {
  /** Returns at once what the poster is waiting for. */
  readonly progress: Effect.Effect<Progress>
  /** Receives the sum of all prover fees ever paid into the vault, whenever it is read. */
  readonly paid: Queue.Dequeue<bigint>
}>()("lignum/Poster") {
  /** Posts for as long as the layer lives. Reports to the context's `Alarms`, or else to the log. */
  static readonly layer = (settings: PosterSettings): Layer.Layer<Poster, never, Services> =>
    Layer.effect(Poster, make(settings))
}

type Services = CheckpointSource | StateServices | TxManager
type Step<A> = Effect.Effect<A, L1StepFailed | L1Unavailable | LedgerUnavailable, Services>

/**
 * The L1 blocks for which a poster leaves a checkpoint to others. All posters learn of a checkpoint at the same moment,
 * so they would race for every one, and the loser's registrations revert. `inPatience` blocks count as `replaceAfter`,
 * for a chain that makes blocks only on demand.
 */
const headStart = { forPayer: 4, forWinner: 3, inPatience: 5 }

/**
 * Returns the longest prefix of a chain that the account can pay for. The first checkpoint always stays, so that a
 * shortage is reported.
 */
const affordablePart = ([first, ...later]: Chain, { balance, baseFee, paid }: PosterState): Chain => {
  const isCovered = ({ checkpoint }: CertifiedCheckpoint, index: number): boolean =>
    checkpoint.totalProverFees - paid + BigInt(index + 2) * checkpointGas * baseFee <= balance
  return [first, ...Array.takeWhile(later, isCovered)]
}

class Rounds {
  readonly #options: PosterSettings
  readonly #read: Step<PosterState>
  readonly #tracker: ProgressTracker
  readonly #judge: CertificateJudge
  readonly #fund: FundKeeper
  readonly #fees: FeePayer
  readonly #due: DueCalls
  readonly #debts: DebtPayer
  /** The block whose checkpoint the source has withdrawn, until nothing is pending any more. */
  #toCancel: number | undefined
  /** The withdrawals that were dealt with. Validators sign a number once between two reverts or hand-overs. */
  readonly #cancelled = new Set<string>()
  /** The validators' epoch, if the last burst lost a race. A loss to a hand-over shows no rival. */
  #lostIn: bigint | undefined

  constructor(
    options: PosterSettings,
    read: Step<PosterState>,
    tracker: ProgressTracker,
    judge: CertificateJudge,
    fund: FundKeeper,
    fees: FeePayer
  ) {
    this.#options = options
    this.#read = read
    this.#tracker = tracker
    this.#judge = judge
    this.#fund = fund
    this.#fees = fees
    this.#due = new DueCalls(options, options.deployment.registry)
    this.#debts = new DebtPayer(options.deployment.vault)
  }

  /**
   * Cancels any transactions for a withdrawn checkpoint. Then takes the next step, which ends early if the source
   * withdraws a checkpoint.
   */
  round(): Step<void> {
    return Effect.gen({ self: this }, function*() {
      if (this.#toCancel !== undefined) {
        this.#judge.forget()
        const unit = yield* currentBlockNoun
        yield* (yield* TxManager).cancel(`cancelling the withdrawn checkpoint of ${unit.one} ${this.#toCancel}`)
        this.#toCancel = undefined
      }
      const state = yield* this.#read
      yield* Effect.raceFirst(this.#withdrawnElsewhere(state), this.#advance(state))
    })
  }

  /** Waits until the source reports a new withdrawn checkpoint above L1's head, and marks it for cancellation. */
  #withdrawnElsewhere({ epoch, seen }: PosterState): Step<void> {
    return Effect.gen({ self: this }, function*() {
      const { withdrawnElsewhere = () => Effect.never } = yield* CheckpointSource
      const nameOf = (number: number): string => [epoch, seen.generation, number].join()
      const isKnown = (number: number): boolean => number <= headOf(seen).number || this.#cancelled.has(nameOf(number))
      this.#toCancel = yield* withdrawnElsewhere(isKnown)
      this.#cancelled.add(nameOf(this.#toCancel))
    })
  }

  /** Waits until the source withdraws a checkpoint of the chain, and marks its transactions for cancellation. */
  #withdrawn(chain: Chain): Step<void> {
    return Effect.gen({ self: this }, function*() {
      const { withdrawn = () => Effect.never } = yield* CheckpointSource
      yield* withdrawn(chain.map(({ checkpoint }) => checkpoint))
      this.#toCancel = Array.lastNonEmpty(chain).checkpoint.number
    })
  }

  /** Makes a due call, or pays for what L1 has registered, or else posts the next chain. Ends early if L1 changes. */
  #advance(state: PosterState): Step<void> {
    return Effect.gen({ self: this }, function*() {
      if ((yield* this.#due.send(state)) || (yield* this.#payForHead(state))) return
      const untilNews = Effect.raceAllFirst([
        untilOutdated(state),
        this.#due.untilOutdated(state),
        this.#untilHeadIsConfirmed(state)
      ])
      const chain = yield* Effect.raceFirst(this.#nextChain(state), Effect.as(untilNews, undefined))
      if (chain === undefined) return
      // The registry rejects a checkpoint that another poster has just registered, which is no failure.
      yield* Effect.catch(
        Effect.raceFirst(this.#withdrawn(chain), this.#post(chain, state)),
        (error) => Effect.flatMap(this.#read, ({ head }) => head === state.head ? Effect.fail(error) : Effect.void)
      )
    })
  }

  /** Whether this poster pays the fees of the registry's head: not if it only registers, and not for genesis. */
  #paysFor({ head }: PosterState): boolean {
    return !this.#options.registersOnly && head !== this.#options.deployment.genesis
  }

  /**
   * Waits until the source confirms a head that another program has registered, and then trusts it. Stolen keys can
   * certify any fees.
   */
  #untilHeadIsConfirmed(state: PosterState): Step<void> {
    return Effect.gen({ self: this }, function*() {
      const head = headOf(state.seen)
      if (!this.#paysFor(state) || head.id !== state.head || this.#judge.believedHead(state)) return yield* Effect.never
      const { confirmed } = yield* CheckpointSource
      yield* confirmed?.(head) ?? (this.#judge.hasCertificate(state) ? Effect.void : Effect.never)
      this.#judge.believe(head)
    })
  }

  /**
   * Pays the missing fees or deposit for the registry's head, which any account may have registered without paying.
   * Returns whether it has sent something. A failure holds up no checkpoint, because the next payment includes this
   * one.
   */
  #payForHead(state: PosterState): Step<boolean> {
    return Effect.gen({ self: this }, function*() {
      const head = this.#paysFor(state) ? this.#judge.believedHead(state) : undefined
      if (head === undefined) return false
      const payment = yield* this.#fees.paymentUpTo(head, state)
      if (payment.length === 0) return yield* this.#fund.deposit(head, state, 0n)
      yield* (yield* TxManager).offer(state.nonce, payment)
      return true
    }).pipe(
      Effect.tapError(this.#tracker.failed),
      Effect.catch(({ message }) => Effect.as(this.#fees.postpone(state.head, message), false))
    )
  }

  /** Waits for the source's certified checkpoints after a head, at most `checkpointsAtOnce`. Fails if it gives none. */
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
  #nextChain(state: PosterState): Step<Chain | undefined> {
    const { epoch, head } = state
    return Effect.gen({ self: this }, function*() {
      const untilRetry = Effect.raceAllFirst([this.#fund.untilRetry(), this.#fees.untilRetry(), this.#due.untilRetry()])
      const meanwhile = this.#options.registersOnly ? Effect.never : this.#debts.run(state)
      const chain = yield* Effect.raceAllFirst([this.#waiting(head), Effect.as(untilRetry, undefined), meanwhile])
      const forPayer = this.#options.registersOnly ? headStart.forPayer : 0
      const blocks = forPayer + (this.#lostIn === epoch ? headStart.forWinner : 0)
      if (chain === undefined || blocks === 0) return chain
      const end = (yield* (yield* RollupView).present).block.number + blocks
      const longest = (yield* TxManager).replaceAfter * blocks / headStart.inPatience
      yield* Effect.timeoutOption(viewWhere(({ block }) => block.number >= end), longest)
      return yield* this.#waiting(head)
    })
  }

  /**
   * Verifies a chain, makes its deposit, and sends its payment and registrations. Returns early if the head or the
   * validators change.
   */
  #post(offered: Chain, { epoch, head }: PosterState): Step<void> {
    return Effect.gen({ self: this }, function*() {
      yield* estimateFirstRegistration(this.#options.deployment.registry, offered)
      const valid = yield* this.#judge.validPart(offered, epoch)
      while (true) {
        const state = yield* this.#read
        if (state.head !== head || state.epoch !== epoch) return
        if (this.#options.registersOnly) return yield* this.#send([], valid, state)
        const isHeld = yield* this.#fees.isHeld(state)
        const chain = isHeld ? valid : affordablePart(valid, state)
        const { checkpoint: last } = Array.lastNonEmpty(chain)
        const feesEach = isHeld ? 0n : (last.totalProverFees - state.paid) / BigInt(chain.length)
        if (yield* this.#fund.deposit(last, state, feesEach)) continue
        return yield* this.#send(yield* this.#fees.paymentUpTo(last, state), chain, state)
      }
    })
  }

  /** Sends the payment and the chain's registrations. Records a lost race, so that the rival gets a head start. */
  #send(payment: ReadonlyArray<TxCandidate>, chain: Chain, { epoch, head, nonce, seen }: PosterState): Step<void> {
    return Effect.gen({ self: this }, function*() {
      const txManager = yield* TxManager
      const race = [head, epoch, seen.generation].join()
      const registrations = yield* registrationsOf(this.#options.deployment.registry, chain)
      const outcome = yield* txManager.offer(nonce, [...payment, ...registrations.map((each) => ({ ...each, race }))])
      if (outcome === "included") this.#lostIn = undefined
      if (outcome !== "lost") return
      this.#lostIn = epoch
      const replaced = `L1 has replaced a transaction from nonce ${nonce} on`
      yield* this.#tracker.failed({ message: (yield* txManager.lastRevert) ?? replaced })
    })
  }
}

const retrying = {
  what: "post the next checkpoint",
  pause: { first: "250 millis", longest: "5 seconds" },
  reportAfter: 0
} as const

/** Starts the posting loop and its stall alarm in the scope, and returns the `Poster` service. */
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
    const settled = Effect.map((yield* RollupView).present, ({ tip }) => tip.number)
    const limit = new PaymentLimit(settings.paymentBudget, yield* L1Account, yield* Alarms, settled)
    const fund = new FundKeeper(settings, deployment.vault, start, limit)
    const fees = new FeePayer(settings, deployment.vault, limit, yield* CheckpointSource, yield* Alarms)
    const rounds = new Rounds(settings, read, tracker, judge, fund, fees)
    const round = Effect.tapError(rounds.round(), tracker.failed)
    yield* Stream.runDrain(retryStream(Stream.fromEffectRepeat(round), retrying))
  }).pipe(Effect.provide(givenOrOwnAlarms))
  const stallAlarm = Effect.provide(tracker.watch(Duration.toMillis(blockTime) * checkpointInterval), givenOrOwnAlarms)
  yield* superviseLoops({ "checkpoint-poster": keepPosting, "poster's watchdog": stallAlarm })
  return { progress: tracker.progress, paid }
})
