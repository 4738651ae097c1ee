/**
 * Reads which Ethereum fork L1 runs, because gas costs depend on it.
 */
import { Effect } from "effect"
import type { PublicClient } from "viem"
import { forkOfBlock, type L1Fork, newestFork } from "../../../domain/fees/ForkGas.ts"
import { readL1, withL1Client } from "../L1Client.ts"
import type { ProviderUrls } from "../Providers.ts"

/** The fork whose gas costs apply now. */
export interface PresentFork {
  readonly fork: L1Fork
  /** Whether the provider could not be read, so that the newest fork is assumed. */
  readonly isForkAssumed: boolean
}

export const assumedFork: PresentFork = { fork: newestFork, isForkAssumed: true }

/** Fetches L1's latest block, and infers from it which Ethereum fork is active. */
export const readFork = async (client: PublicClient): Promise<L1Fork> => forkOfBlock(await client.getBlock())

/** Reads L1's current fork. Assumes the newest one if the provider does not answer within 10 seconds. */
export const presentFork = (l1: { readonly chainId: number; readonly url: ProviderUrls }): Effect.Effect<PresentFork> =>
  withL1Client(readL1("reading L1's fork", readFork), l1).pipe(
    Effect.timeout("10 seconds"),
    Effect.match({ onSuccess: (fork) => ({ fork, isForkAssumed: false }), onFailure: () => assumedFork })
  )
