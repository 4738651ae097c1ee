/**
 * Finds the price of L1's gas, and its fork, for a forecast. Without L1, it assumes Amsterdam.
 *
 * `lignum simulate` uses the mean of the simulated base fees instead. If it compares several base fees, its forecast is
 * for the first one.
 */
import { Effect } from "effect"
import { assumedFork, type PresentFork, presentFork } from "../../chains/l1/gas/PresentFork.ts"
import { limitsOf } from "../../chains/l1/account/Bidding.ts"
import { fetchGasMarket } from "../../chains/l1/account/L1Account.ts"
import { readL1, withL1Client } from "../../chains/l1/L1Client.ts"
import { marketWithin } from "../../domain/outbox/Bid.ts"
import type { GasMarket } from "../../domain/outbox/GasPolicy.ts"
import type { RollupFile } from "../config/RollupFile.ts"

export interface PresentGas extends PresentFork {
  readonly gasPrice: GasMarket
}

const assumed: GasMarket = { baseFee: 10n ** 9n, priorityFee: 10n ** 8n }

const withoutL1 = "L1 does not tell its price of gas, so the forecast assumes one. Check `l1.url`"

/**
 * Reads L1's gas price and fork, within the account's fee limits.
 * Falls back to assumed values, because a forecast is only advice, and no command should fail for lack of L1.
 */
export const presentGas = (l1: RollupFile["l1"]): Effect.Effect<PresentGas> =>
  withL1Client(readL1("reading the price of gas", fetchGasMarket), l1).pipe(
    Effect.timeout("10 seconds"),
    Effect.zipWith(presentFork(l1), (market, fork) => ({ ...fork, gasPrice: marketWithin(limitsOf(l1), market) })),
    Effect.catch(() => Effect.as(Effect.logWarning(withoutL1), { ...assumedFork, gasPrice: assumed }))
  )
