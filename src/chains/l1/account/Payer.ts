/**
 * An account that pays for transactions, as commands and the library's callers describe it.
 */
import { Effect, Layer } from "effect"
import type { LocalAccount } from "viem"
import type { L1StepFailed } from "./AccountSteps.ts"
import { type Goal, type Reached, type TxLimits, TxManager } from "./TxManager.ts"
import { type L1Client, withL1Client } from "../L1Client.ts"
import { L1Account } from "./L1Account.ts"

/**
 * An account with its fee limits and its L1. Unless it is `shared`, no other program may send transactions from it
 * meanwhile.
 */
export interface Payer extends TxLimits {
  readonly account: LocalAccount
  /** JSON-RPC address of L1, or several with commas between them. */
  readonly url: string
  readonly chainId: number
}

/** Provides the `TxManager` and the `L1Account` of a paying account. */
export const layerPayer = (
  payer: Omit<Payer, "chainId" | "url">
): Layer.Layer<TxManager | L1Account, never, L1Client> =>
  Layer.provideMerge(TxManager.layer(payer), L1Account.layer(payer.account))

/** Sends the transactions that a goal still needs, from a payer's account and within its limits. */
export const sendFrom = <E = never, R = never>(
  payer: Payer,
  goal: Goal<E, R>
): Effect.Effect<Reached, E | L1StepFailed, Exclude<Exclude<R, TxManager | L1Account>, L1Client>> =>
  withL1Client(Effect.provide(TxManager.use((manager) => manager.send(goal)), layerPayer(payer)), payer)

/** Waits until the payer's account has no pending transaction. */
export const awaitPendingOf = (payer: Payer): Effect.Effect<void, L1StepFailed> =>
  withL1Client(Effect.provide(TxManager.use((manager) => manager.awaitPending), layerPayer(payer)), payer)
