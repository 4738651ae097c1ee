/**
 * Lets the vault credit the debts for which it has the money (RW-9). A payment of fees credits those of only 16 blocks.
 * Later payments work off the rest, but a chain that pauses makes none, and its provers would wait for ever.
 *
 * The call takes gas and no ether, so a second one pays nothing twice. It leaves the account enough ether and budget
 * for checkpoints, and a failure is only a warning.
 */
import { Clock, Duration, Effect } from "effect"
import { encodeFunctionData } from "viem"
import { L1StepFailed } from "../../chains/l1/account/AccountSteps.ts"
import { type GasBudget, spendingsBeside } from "../../chains/l1/account/GasBudget.ts"
import { L1Account } from "../../chains/l1/account/L1Account.ts"
import { TxManager } from "../../chains/l1/account/TxManager.ts"
import { rewardVaultAbi } from "../../chains/l1/contracts/abi.ts"
import type { RollupView } from "../../chains/l1/RollupView.ts"
import { keptCheckpoints } from "../../domain/fees/FundDeposit.ts"
import type { Address } from "../../domain/Hash.ts"
import { overBudget } from "../../domain/outbox/Budget.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { checkpointGas } from "./FundKeeper.ts"
import { type PosterState, viewWhere } from "./PosterState.ts"

export interface DebtOptions {
  /** The account's daily budget for gas. */
  readonly budget?: GasBudget | undefined
  /** Whether another account pays. That one's poster then makes these calls. */
  readonly registersOnly?: boolean | undefined
}

const step = "crediting the vault's debts to the provers"

const data = encodeFunctionData({ abi: rewardVaultAbi, functionName: "payDebts", args: [64n] })

/** Twice what the call uses if all debts are to one prover. Each further prover adds a write to storage. */
const callGas = 1_500_000n

/** The pause doubles while calls credit nothing: the blocks may have no debts, or a provider may have invented them. */
const pause = { first: Duration.toMillis("1 minute"), longest: Duration.toMillis("1 hour") }

type Step<A, E = never> = Effect.fn.Return<A, E, L1Account | TxManager>

export class DebtPayer {
  readonly #options: DebtOptions
  readonly #vault: Address
  /** The next call. Undefined while the vault can credit nothing. */
  #next: { readonly backed: bigint; readonly since: number; readonly pause: number } | undefined

  constructor(options: DebtOptions, vault: Address) {
    this.#options = options
    this.#vault = vault
  }

  /** Returns false if the state's nonce is still free. */
  readonly send = Effect.fnUntraced(function*(this: DebtPayer, state: PosterState): Step<boolean> {
    if (this.#options.registersOnly) return false
    const { backed } = state
    const now = yield* uptime
    if (backed !== this.#next?.backed) this.#next = backed === 0n ? undefined : { backed, since: now, pause: pause.first }
    if (this.#next === undefined || now < this.#next.since + this.#next.pause) return false
    this.#next = { backed, since: now, pause: Math.min(2 * this.#next.pause, pause.longest) }
    return yield* Effect.catch(Effect.as(this.#offer(state), true), ({ message }) => {
      return Effect.as(Effect.logWarning(`${message}. Checkpoints go on, and it is tried again within an hour`), false)
    })
  })

  /** Waits until the next call is due, or the debts have changed. Any account can pay them. */
  untilDue({ seen }: PosterState): Effect.Effect<void, never, RollupView> {
    if (this.#options.registersOnly) return Effect.never
    const next = this.#next
    const untilChanged = Effect.asVoid(viewWhere(({ books }) => books.debts !== seen.books.debts))
    if (next === undefined) return untilChanged
    return Effect.raceFirst(untilChanged, Effect.flatMap(uptime, (now) => Effect.sleep(Math.ceil(next.since + next.pause - now))))
  }

  readonly #offer = Effect.fnUntraced(function*(this: DebtPayer, { balance, baseFee, nonce }: PosterState): Step<void, L1StepFailed> {
    const { address: account } = yield* L1Account
    const { budget } = this.#options
    if (balance < (callGas + keptCheckpoints * checkpointGas) * baseFee) {
      const reason = `${account} keeps its ether for ${keptCheckpoints} more checkpoints. Send ether to it`
      return yield* new L1StepFailed({ step, reason })
    }
    const spendings = yield* spendingsBeside(budget, { account, nonce })
    const now = yield* Clock.currentTimeMillis
    if (budget !== undefined && overBudget(budget.daily / 2n, spendings, callGas * baseFee, now) !== undefined) {
      return yield* new L1StepFailed({ step, reason: "half of `l1.dailyBudget` is kept for checkpoints. Wait, or raise it" })
    }
    yield* (yield* TxManager).offer(nonce, [{ step, transaction: { to: this.#vault, data } }])
  })
}
