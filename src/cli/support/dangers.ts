/**
 * Confirms rare steps that can lose money for good. `--yes` consents to none of them, because every service passes it
 * at every start. Each danger needs a typed yes, or a flag that states its value.
 *
 * Example: `--max-leave-delay "365 days"` accepts a bond that is locked for a year, and not one locked for a century.
 */
import { Duration, Effect } from "effect"
import { Flag } from "effect/cli"
import type { PaidContracts, RollupContracts } from "../../chains/l1/account/Registration.ts"
import { proverGetters, readOne, vaultGetters } from "../../chains/l1/contracts/Getters.ts"
import { describeAccountKind, readAccountKind, unusedWarning } from "../../chains/l1/contracts/Governance.ts"
import { type L1Client, readL1 } from "../../chains/l1/L1Client.ts"
import { FiniteDuration } from "../../domain/FiniteDuration.ts"
import { Address, toAddress } from "../../domain/Hash.ts"
import { requireConfirmation, type NoConsent, type Question } from "./confirmation.ts"
import { typedFlag } from "./typedFlag.ts"

export interface Danger extends Required<Question> {
  /** Whether the command line has `flag`, with this danger's value. */
  readonly isAccepted: boolean
}

/**
 * Fails unless the danger's own flag consents, or a person types yes.
 *
 * @param json whether a program reads the output, so that no one is asked
 */
export const confirmDanger = (danger: Danger, json = false): Effect.Effect<void, NoConsent> =>
  requireConfirmation(danger, { yes: danger.isAccepted, json })

export const acceptUnusedFlag: Flag.Flag<Address | undefined> = typedFlag("accept-unused", Address).pipe(
  Flag.withDescription("Accept this address, although it has never been used on this L1"),
  Flag.withDefault(undefined)
)

export const maxLeaveDelayFlag: Flag.Flag<Duration.Duration> = typedFlag("max-leave-delay", FiniteDuration).pipe(
  Flag.withDescription("Longest wait for the bond after you leave (default \"30 days\")"),
  Flag.withDefault(Duration.days(30))
)

export interface AddressConsent {
  readonly acceptUnused: Address | undefined
  readonly json?: boolean
}

/** Asks before an address that L1 has never seen gets money or power. It may be mistyped, or of another chain. */
export const confirmUnusedAddress = (
  text: string,
  address: Address,
  { acceptUnused, json }: AddressConsent
): Effect.Effect<void, NoConsent> => {
  const flag = `--accept-unused ${address}`
  return confirmDanger({ text, otherwise: "nothing was sent", flag, isAccepted: acceptUnused === address }, json)
}

/** Asks before a deployment with an unused governor, which could never decide. */
export const confirmGovernor = (governor: Address, consent: AddressConsent): Effect.Effect<void, NoConsent> =>
  confirmUnusedAddress("Deploy in spite of a `governor` that may not exist?", governor, consent)

/**
 * Asks before L1 pays all rewards to an unused address, because only that address can change the payee again. Asks
 * nothing if the prover has another payee already.
 */
export const confirmEarnings = Effect.fnUntraced(function*(
  { account, deployment }: PaidContracts,
  earnings: Address,
  consent: AddressConsent
): Effect.fn.Return<void, Error, L1Client> {
  const { kind, payee } = yield* readL1("reading l1.earnings", async (client) => ({
    kind: await readAccountKind(client, earnings),
    payee: await readOne(client, "latest", vaultGetters(deployment).payeeOf(toAddress(account.address)))
  }))
  // Once a payee is set, the prover's account cannot change it.
  if (payee !== account.address) return
  if (kind.is !== "unused") {
    return yield* Effect.logInfo(`on this L1, ${earnings} of l1.earnings is ${describeAccountKind(kind)}`)
  }
  yield* Effect.logWarning(unusedWarning(earnings))
  yield* confirmUnusedAddress("Pay all rewards to it for ever?", earnings, consent)
})

/** Asks before a bond that L1 keeps for longer than `--max-leave-delay` after the prover leaves. */
export const confirmLeaveDelay = Effect.fnUntraced(function*(
  { deployment }: Pick<RollupContracts, "deployment">,
  { json, maxLeaveDelay }: { readonly maxLeaveDelay: Duration.Duration; readonly json?: boolean }
): Effect.fn.Return<void, Error, L1Client> {
  const { leaveDelay } = proverGetters(deployment)
  const seconds = yield* readL1("reading the bond's delay", (client) => readOne(client, "latest", leaveDelay))
  const days = `${Math.ceil(seconds / 86_400)} days`
  yield* confirmDanger({
    text: `Pay a bond that returns only ${days} after you leave?`,
    otherwise: "nothing was sent",
    flag: `--max-leave-delay "${days}"`,
    isAccepted: seconds <= Duration.toSeconds(maxLeaveDelay)
  }, json)
})
