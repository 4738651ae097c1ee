/**
 * Makes the calls that complete a decision after its delay: the governor's early revert (CP-7), and the installation of
 * a successor that the team has asked for (ST-10). Any account may make them, but no prover earns anything by it.
 *
 * An ordinary revert stays with the provers' nodes, which first try to save the blocks. A call that fails holds up no
 * checkpoint: it raises an alarm, and is tried again.
 */
import { Data, Duration, Effect, Option } from "effect"
import { encodeFunctionData } from "viem"
import type { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import type { Transaction } from "../../chains/l1/account/L1Account.ts"
import { TxManager } from "../../chains/l1/account/TxManager.ts"
import { checkpointRegistryAbi, stateUpdateAbi } from "../../chains/l1/contracts/abi.ts"
import { noObjections } from "../../chains/l1/contracts/Objections.ts"
import type { Rollup, RollupView } from "../../chains/l1/RollupView.ts"
import { encodeCheckpoint } from "../../domain/Checkpoint.ts"
import {
  consentTo,
  explainRevivals,
  lacksVerifier,
  revivalCure,
  switchOnFlags
} from "../../domain/contracts/Revival.ts"
import type { Address } from "../../domain/Hash.ts"
import { observeIfWatched } from "../../platform/telemetry/Alarms.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { timeOf } from "../decisions/Proposal.ts"
import { type PosterState, viewWhere } from "./PosterState.ts"
import { type Office, PostingGetters } from "./PostingGetters.ts"

export interface DueOptions {
  /** The successor to install when it is due. No other one is, because stolen keys may have scheduled it. */
  readonly install?: Address | undefined
  /**
   * The switch-offs that the successor may undo, each as `SYSTEM@SUCCESSOR`. Only the team knows why they were decided.
   */
  readonly switchOn?: ReadonlyArray<string> | undefined
  /** Whether another account pays. That one's poster gets a head start, so that no two send the same call. */
  readonly registersOnly?: boolean | undefined
}

/** Returns the transaction that calls the registry's `installSuccessor`. */
export const installCall = (registry: Address): Transaction => ({
  to: registry,
  data: encodeFunctionData({ abi: checkpointRegistryAbi, functionName: "installSuccessor" })
})

/** Returns the transaction that reverts all unsettled checkpoints, or undefined if there are none. */
export const revertCall = (stateUpdate: Address, { behind, beyond: [oldest] }: Rollup): Transaction | undefined => {
  if (oldest === undefined) return undefined
  const args = [encodeCheckpoint(behind), encodeCheckpoint(oldest.checkpoint)] as const
  return { to: stateUpdate, data: encodeFunctionData({ abi: stateUpdateAbi, functionName: "revertUnproven", args }) }
}

const steps = { revert: "carry out the early revert", install: "install the successor" }

type Due = keyof typeof steps

class NotInstalled extends Data.TaggedError("NotInstalled")<{ readonly message: string }> {}

/**
 * Returns why the poster must not install the successor, or undefined. The team may have given its order days before a
 * switch-off, so the order alone does not cover one.
 */
const whyNotInstalled = (
  office: Office,
  { block, successor }: Rollup,
  { install, switchOn = [] }: DueOptions
): string | undefined => {
  const { namesWindDown, objections: { isDisabled, revivals } = noObjections, successionDelay } = office
  const endsAt = Number(successor?.dueAt) + successionDelay
  if (block.timestamp > endsAt)
    return `the time for that ended at ${timeOf(endsAt)}. Propose the upgrade again, or remove --install`
  if (namesWindDown)
    return "it winds the rollup down. Install it with `lignum decide`, which first looks for unsettled blocks"
  if (isDisabled) return `it ${lacksVerifier}. Withdraw it, and remove --install`
  const confirmed = switchOn.map((consent) => consent.toLowerCase())
  const open = revivals.filter(({ system }) => !confirmed.includes(consentTo(system, install!).toLowerCase()))
  if (open.length === 0) return undefined
  return `it ${explainRevivals(open)}. ${revivalCure(open)} ` +
    `If the keys are sound, restart \`lignum post\` with ${switchOnFlags(open, install!)}`
}

const headStartSeconds = 60n

const retryAfter = Duration.toMillis("1 minute")

type Sending<E = never> = Effect.fn.Return<boolean, E, PostingGetters | RollupView | TxManager>
type Telling = Effect.fn.Return<void, never, PostingGetters>

export class DueCalls {
  readonly #options: DueOptions
  readonly #registry: Address
  /** When each call that is still due was last sent, or has last failed. */
  readonly #triedAt = new Map<Due, number>()
  /** The decision about the successor that was logged last. */
  #told: string | undefined

  constructor(options: DueOptions, registry: Address) {
    this.#options = options
    this.#registry = registry
  }

  /**
   * Sends the first call that is due, and raises an alarm for one that fails. Returns false if the state's nonce is
   * still free.
   */
  readonly send = Effect.fnUntraced(function*(this: DueCalls, state: PosterState): Sending {
    yield* this.#logInstallPlan(state.seen)
    const dues = this.#dueIn(state.seen)
    for (const done of [...this.#triedAt.keys()].filter((each) => !dues.includes(each))) {
      this.#triedAt.delete(done)
      yield* observeIfWatched(steps[done], undefined)
    }
    for (const due of dues) {
      const now = yield* uptime
      if (now < (this.#triedAt.get(due) ?? -Infinity) + retryAfter) continue
      const isSent = yield* Effect.catch(this.#offer(due, state), ({ _tag, message: failure }) => {
        this.#triedAt.set(due, now)
        // A refusal does not pass by itself, so its alarm does not wait.
        const observation = _tag === "NotInstalled" ? { after: 0 } : {}
        return Effect.as(
          observeIfWatched(steps[due], { _tag: "StepFailing", step: steps[due], failure }, observation),
          false
        )
      })
      if (isSent) return true
    }
    return false
  })

  /** Waits until other calls are due than in a state, or a decision concerns the successor. */
  untilOutdated({ seen }: PosterState): Effect.Effect<void, never, RollupView> {
    const versionOf = (rollup: Rollup): string => [...this.#dueIn(rollup), this.#decidedIn(rollup)].join()
    return Effect.asVoid(viewWhere((now) => versionOf(now) !== versionOf(seen)))
  }

  /** Waits until a call is to be tried again, because no further checkpoint may come. */
  untilRetry(): Effect.Effect<void> {
    return this.#triedAt.size === 0 ? Effect.never : Effect.sleep(retryAfter)
  }

  /** Whether the successor that is scheduled on L1 is the one that `--install` gives. */
  #isNamed({ successor }: Rollup): boolean {
    return successor !== null && successor.contract === this.#options.install
  }

  /** Returns a key that changes when L1 schedules or drops our successor, or switches a verifier off meanwhile. */
  #decidedIn(seen: Rollup): string {
    return this.#isNamed(seen) ? `named, with ${seen.switchedOff.length} off` : "not named"
  }

  /** Lists the calls that are due. The revert comes first, because an installation would cancel it. */
  #dueIn(seen: Rollup): ReadonlyArray<Due> {
    const { block, revertDueAt, successor } = seen
    const time = block.timestamp - (this.#options.registersOnly ? headStartSeconds : 0n)
    return [
      ...revertDueAt !== null && time > revertDueAt ? ["revert" as const] : [],
      ...successor !== null && this.#isNamed(seen) && time >= successor.dueAt ? ["install" as const] : []
    ]
  }

  /**
   * Sends a due revert or installation, and returns false if there is nothing to send. Fails if the successor must not
   * be installed.
   */
  readonly #offer = Effect.fnUntraced(
    function*(this: DueCalls, due: Due, { nonce, seen }: PosterState): Sending<L1StepFailed | NotInstalled> {
      const office = yield* (yield* PostingGetters).officeAt(seen.block.number)
      if (due === "revert" && !office.isRevertEarly) return false
      const reason = due === "install" ? whyNotInstalled(office, seen, this.#options) : undefined
      if (reason !== undefined) return yield* new NotInstalled({ message: reason })
      const transaction = due === "install" ? installCall(this.#registry) : revertCall(office.stateUpdate, seen)
      if (transaction === undefined) return false
      const step = due === "install"
        ? `installing ${this.#options.install}`
        : `reverting the checkpoints after ${seen.tip.number}`
      this.#triedAt.set(due, yield* uptime)
      const txManager = yield* TxManager
      // High gas prices can keep the call pending for hours. After a switch-off meanwhile, the next round decides anew.
      const switchOff = viewWhere((now) =>
        due === "install" && this.#isNamed(now) && this.#decidedIn(now) !== this.#decidedIn(seen)
      )
      const race = `${step} ${seen.generation}`
      const offering = Effect.as(txManager.offer(nonce, [{ step, transaction, race }]), false)
      if (yield* Effect.raceFirst(offering, Effect.as(switchOff, true)))
        yield* txManager.cancel("cancelling the installation")
      return true
    }
  )

  /** Logs whether and when the successor of `--install` will be installed, once for each decision. */
  readonly #logInstallPlan = Effect.fnUntraced(function*(this: DueCalls, seen: Rollup): Telling {
    const { install } = this.#options
    if (install === undefined || this.#told === this.#decidedIn(seen)) return
    const office = yield* Effect.option((yield* PostingGetters).officeAt(seen.block.number))
    // The next round asks again.
    if (Option.isNone(office)) return
    this.#told = this.#decidedIn(seen)
    if (this.#isNamed(seen)) {
      const reason = whyNotInstalled(office.value, seen, this.#options)
      return yield* reason === undefined
        ? Effect.logInfo(`will install the successor ${install} at ${timeOf(Number(seen.successor?.dueAt))}`)
        : Effect.logWarning(`will not install the successor ${install}: ${reason}`)
    }
    yield* office.value.stateUpdate === install
      ? Effect.logInfo(`the successor ${install} is installed. You can remove --install`)
      : Effect.logWarning(
        `L1 does not name ${install} as the successor, so it is only installed if a decision names it`
      )
  })
}
