/**
 * Lets the vault credit the debts for which it has the money (RW-9). A payment of fees credits those of only 16 blocks.
 * Later payments work off the rest, but a chain that pauses makes none, and its provers would wait for ever.
 *
 * The call takes gas and no ether, so a second one pays nothing twice. It runs only while the poster waits for a
 * checkpoint. As a step of its own, a call that is stuck at its fee limit would keep the nonce from the checkpoint.
 *
 * The calls always leave the ether for 20 checkpoints, and half of `l1.dailyBudget`. If a call is still pending when a
 * checkpoint comes, the poster replaces it after `l1.replaceAfter`.
 *
 * Known limit: `payDebts` spends gas on each block between two unpaid blocks, and gets through some 6,000 blocks in one
 * transaction. So old debts can be costly to pay out.
 */
import { Duration, Effect } from "effect"
import { encodeFunctionData } from "viem"
import { type L1StepFailed, withStepName } from "../../chains/l1/account/AccountSteps.ts"
import { L1Account, type Transaction } from "../../chains/l1/account/L1Account.ts"
import { TxManager } from "../../chains/l1/account/TxManager.ts"
import { rewardVaultAbi } from "../../chains/l1/contracts/abi.ts"
import type { L1Unavailable } from "../../chains/l1/L1.ts"
import { ether } from "../../domain/Ether.ts"
import { checkpointGas, keptCheckpoints } from "../../domain/fees/FundDeposit.ts"
import type { Address } from "../../domain/Hash.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import { type PosterState, readPosterState, type StateServices, viewWhere } from "./PosterState.ts"

const step = "crediting the vault's debts to the provers"

/** The maximum gas of a call. A call covers 256 or 64 blocks if they fit into this gas, and otherwise 16. */
const maxCallGas = 1_000_000n

/** The pause doubles while calls credit nothing: the blocks may have no debts, or a provider may have invented them. */
const pause = { first: Duration.toMillis("1 minute"), longest: Duration.toMillis("10 minutes") }

type Step<A> = Effect.fn.Return<A, L1StepFailed | L1Unavailable, StateServices | TxManager>

/**
 * Returns a `payDebts` call for 256 or 64 blocks if it fits `maxCallGas`, and otherwise for 16. The vault does not tell
 * which blocks are next, and those without a debt cost little.
 */
const largestCall = Effect.fnUntraced(function*(vault: Address): Step<Transaction> {
  const account = yield* L1Account
  const callFor = (blocks: bigint): Transaction => {
    return { to: vault, data: encodeFunctionData({ abi: rewardVaultAbi, functionName: "payDebts", args: [blocks] }) }
  }
  for (const call of [256n, 64n].map(callFor)) {
    if ((yield* withStepName(step, account.estimateGas(call))) <= maxCallGas) return call
  }
  return callFor(16n)
})

/** Sends one `payDebts` call if the vault has money for debts. A failure is only logged. */
const credit = Effect.fnUntraced(
  function*(vault: Address): Step<void> {
    const { backed, nonce } = yield* readPosterState()
    if (backed === 0n) return
    yield* Effect.logInfo(`${step}, oldest block first: ${ether(backed)} are left`)
    const transaction = yield* largestCall(vault)
    yield* (yield* TxManager).offer(nonce, [{ step, transaction, keptGas: keptCheckpoints * checkpointGas }])
  },
  Effect.catch(({ message }) =>
    Effect.logWarning(`${message}. Checkpoints go on, and it is tried again within 10 minutes`)
  )
)

export class DebtPayer {
  readonly #vault: Address
  /** The pause before the next call. It begins anew when the debts have been credited in part. */
  #wait = { backed: 0n, since: 0, length: pause.first }

  constructor(vault: Address) {
    this.#vault = vault
  }

  /**
   * Calls `payDebts` with backoff for as long as the vault has money for debts, until it is interrupted. It may have
   * used the state's nonce by then.
   */
  readonly run = Effect.fnUntraced(function*(this: DebtPayer, first: PosterState): Step<never> {
    for (let state = first;; state = yield* readPosterState()) {
      const { backed, seen } = state
      const now = yield* uptime
      if (backed !== this.#wait.backed) this.#wait = { backed, since: now, length: pause.first }
      if (backed === 0n) {
        // Any account can pay the vault.
        yield* viewWhere(({ books }) => books.debts !== seen.books.debts)
        continue
      }
      const { length, since } = this.#wait
      yield* Effect.sleep(Math.max(since + length - now, 0))
      this.#wait = { backed, since: yield* uptime, length: Math.min(2 * length, pause.longest) }
      yield* credit(this.#vault)
    }
  })
}
