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
import type { Rollup, RollupView } from "../../chains/l1/RollupView.ts"
import { encodeCheckpoint } from "../../domain/Checkpoint.ts"
import type { Address } from "../../domain/Hash.ts"
import { observeIfWatched } from "../../platform/telemetry/Alarms.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { timeOf } from "../decisions/Proposal.ts"
import { type PosterState, viewWhere } from "./PosterState.ts"
import { type Office, PostingGetters } from "./PostingGetters.ts"

export interface DueOptions {
  /** The successor to install when it is due. No other one is, because stolen keys may have named it. */
  readonly install?: Address | undefined
  /** Whether another account pays. That one's poster gets a head start, so that no two send the same call. */
  readonly registersOnly?: boolean | undefined
}

export const installCall = (registry: Address): Transaction => ({
  to: registry,
  data: encodeFunctionData({ abi: checkpointRegistryAbi, functionName: "installSuccessor" })
})

/** Undefined if L1 has no unsettled checkpoint. */
export const revertCall = (stateUpdate: Address, { behind, beyond: [oldest] }: Rollup): Transaction | undefined => {
  if (oldest === undefined) return undefined
  const args = [encodeCheckpoint(behind), encodeCheckpoint(oldest.checkpoint)] as const
  return { to: stateUpdate, data: encodeFunctionData({ abi: stateUpdateAbi, functionName: "revertUnproven", args }) }
}

const steps = { revert: "carry out the early revert", install: "install the successor" }

type Due = keyof typeof steps

class NotInstalled extends Data.TaggedError("NotInstalled")<{ readonly message: string }> {}

const whyNotInstalled = ({ namesWindDown, successionDelay }: Office, { block, successor }: Rollup): string | undefined => {
  const endsAt = Number(successor?.dueAt) + successionDelay
  if (block.timestamp > endsAt) return `the time for that ended at ${timeOf(endsAt)}. Propose the upgrade again, or remove --install`
  return namesWindDown ? "it winds the rollup down. Install it with `lignum decide`, which first looks for unsettled blocks" : undefined
}

const headStartSeconds = 60n

const retryAfter = Duration.toMillis("1 minute")

type Sending<E = never> = Effect.fn.Return<boolean, E, PostingGetters | TxManager>
type Telling = Effect.fn.Return<void, never, PostingGetters>

export class DueCalls {
  readonly #options: DueOptions
  readonly #registry: Address
  /** When each call that is still due was last sent, or has last failed. */
  readonly #triedAt = new Map<Due, number>()
  /** Whether L1 named the successor when the log last spoke of it. */
  #wasNamed: boolean | undefined

  constructor(options: DueOptions, registry: Address) {
    this.#options = options
    this.#registry = registry
  }

  /** Returns false if the state's nonce is still free. */
  readonly send = Effect.fnUntraced(function*(this: DueCalls, state: PosterState): Sending {
    yield* this.#tellPlan(state.seen)
    const dues = this.#dueIn(state.seen)
    for (const done of [...this.#triedAt.keys()].filter((each) => !dues.includes(each))) {
      this.#triedAt.delete(done)
      yield* observeIfWatched(steps[done], undefined)
    }
    for (const due of dues) {
      const now = yield* uptime
      if (now < (this.#triedAt.get(due) ?? -Infinity) + retryAfter) continue
      const isSent = yield* Effect.catch(this.#offer(due, state), ({ message: failure }) => {
        this.#triedAt.set(due, now)
        return Effect.as(observeIfWatched(steps[due], { _tag: "StepFailing", step: steps[due], failure }), false)
      })
      if (isSent) return true
    }
    return false
  })

  /** Waits until other calls are due than in a state, or the successor's naming has changed. */
  untilOutdated({ seen }: PosterState): Effect.Effect<void, never, RollupView> {
    const versionOf = (rollup: Rollup): string => [...this.#dueIn(rollup), this.#isNamed(rollup)].join()
    return Effect.asVoid(viewWhere((now) => versionOf(now) !== versionOf(seen)))
  }

  /** Waits until a call is to be tried again, because no further checkpoint may come. */
  untilRetry(): Effect.Effect<void> {
    return this.#triedAt.size === 0 ? Effect.never : Effect.sleep(retryAfter)
  }

  #isNamed({ successor }: Rollup): boolean {
    return successor !== null && successor.contract === this.#options.install
  }

  /** The revert goes first, because an installation would cancel it. */
  #dueIn(seen: Rollup): ReadonlyArray<Due> {
    const { block, revertDueAt, successor } = seen
    const time = block.timestamp - (this.#options.registersOnly ? headStartSeconds : 0n)
    return [
      ...revertDueAt !== null && time > revertDueAt ? ["revert" as const] : [],
      ...successor !== null && this.#isNamed(seen) && time >= successor.dueAt ? ["install" as const] : []
    ]
  }

  readonly #offer = Effect.fnUntraced(function*(this: DueCalls, due: Due, { nonce, seen }: PosterState): Sending<L1StepFailed | NotInstalled> {
    const office = yield* (yield* PostingGetters).officeAt(seen.block.number)
    if (due === "revert" && !office.isRevertEarly) return false
    const reason = due === "install" ? whyNotInstalled(office, seen) : undefined
    if (reason !== undefined) return yield* new NotInstalled({ message: reason })
    const transaction = due === "install" ? installCall(this.#registry) : revertCall(office.stateUpdate, seen)
    if (transaction === undefined) return false
    const step = due === "install" ? `installing ${this.#options.install}` : `reverting the checkpoints after ${seen.tip.number}`
    this.#triedAt.set(due, yield* uptime)
    yield* (yield* TxManager).offer(nonce, [{ step, transaction }])
    return true
  })

  readonly #tellPlan = Effect.fnUntraced(function*(this: DueCalls, seen: Rollup): Telling {
    const { install } = this.#options
    const wasNamed = this.#wasNamed
    this.#wasNamed = this.#isNamed(seen)
    if (install === undefined || wasNamed === this.#wasNamed) return
    if (this.#wasNamed) return yield* Effect.logInfo(`will install the successor ${install} at ${timeOf(Number(seen.successor?.dueAt))}`)
    const office = yield* Effect.option((yield* PostingGetters).officeAt(seen.block.number))
    if (Option.isNone(office)) {
      // The next round asks again.
      this.#wasNamed = wasNamed
      return
    }
    yield* office.value.stateUpdate === install
      ? Effect.logInfo(`the successor ${install} is installed. You can remove --install`)
      : Effect.logWarning(`L1 does not name ${install} as the successor, so it is only installed if a decision names it`)
  })
}
