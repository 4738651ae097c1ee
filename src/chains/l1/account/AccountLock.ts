/**
 * Keeps this machine's other programs from using an account, if they use the same provider. They would take each
 * other's nonces, and a deployment cannot continue without its own nonces.
 */
import { Context, Effect } from "effect"
import { withMachineLock } from "../../../platform/process/MachineLock.ts"
import { uptime } from "../../../platform/time/Uptime.ts"
import { firstHost, type ProviderUrls } from "../Providers.ts"

/**
 * The name of the account lock that the current fiber holds. A deployment holds it across several transactions, each of
 * which asks for it again.
 */
const HeldLock = Context.Reference<string | undefined>("lignum/HeldAccountLock", { defaultValue: () => undefined })

/**
 * Runs work while it holds this machine's lock for an account. Logs a notice if it must wait for over two seconds.
 *
 * @param urgent whether the work goes before work that never ends
 */
export const withAccountLock = (address: string, url: ProviderUrls, urgent: boolean) =>
  Effect.fnUntraced(function*<A, E, R>(work: Effect.Effect<A, E, R>): Effect.fn.Return<A, E, R> {
    const name = `account-${address}-${firstHost(url)}`
    if ((yield* HeldLock) === name) return yield* work
    const notice = `waiting until another program on this machine has finished its transactions from ${address}`
    const noticeOnce = yield* Effect.cached(Effect.logInfo(notice))
    const since = yield* uptime
    const onBusy = Effect.flatMap(uptime, (now) => now - since >= 2_000 ? noticeOnce : Effect.void)
    return yield* withMachineLock(name, urgent, onBusy)(Effect.provideService(work, HeldLock, name))
  })
