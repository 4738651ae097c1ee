/**
 * The model of the contract `Governed`: the optional governor (CP-5).
 */
import { Result } from "effect"
import { type Address, zeroAddress } from "../Hash.ts"
import type { Outcome } from "./Emission.ts"
import { type Refusal, refuse } from "./Refusal.ts"

/** The governor and the account that may accept the role. Each is the zero address, or absent, if there is none. */
export interface Governed {
  readonly governor?: Address
  readonly pendingGovernor?: Address
}

/** Whether `sender` is `account`. The zero address and an undefined account match no sender. */
export const isCaller = (account: Address | undefined, sender: Address = zeroAddress): boolean => {
  return sender === account && account !== zeroAddress
}

/** Fails with `CP5_OnlyGovernor` unless the rollup has a governor and `sender` is that account. */
export const requireGovernor = (
  { governor = zeroAddress }: Governed,
  sender?: Address
): Result.Result<void, Refusal> => {
  return isCaller(governor, sender) ? Result.void : refuse("CP5_OnlyGovernor", governor)
}

/** Refuses an expired decision, so that one that was given up cannot be executed later. */
export const requireUnexpired = (validUntil: bigint, now: bigint): Result.Result<void, Refusal> => {
  return now > validUntil ? refuse("CP3_DecisionExpired", validUntil) : Result.void
}

/** Offers the role to another account. The zero address withdraws the offer. */
export const nameGovernor = <State extends Governed>(
  state: State,
  { next, sender, validUntil }: { readonly next: Address; readonly sender: Address; readonly validUntil: bigint },
  now: bigint
): Result.Result<Outcome<State>, Refusal> =>
  Result.gen(function*() {
    yield* requireUnexpired(validUntil, now)
    yield* requireGovernor(state, sender)
    return { state: { ...state, pendingGovernor: next }, effects: [{ _tag: "GovernorNamed", next }] }
  })

/**
 * Makes the pending governor the governor, and emits `GovernorChanged`. Fails with `CP5_NotNamed` for any other sender.
 */
export const acceptGovernor = <State extends Governed>(
  state: State,
  sender: Address
): Result.Result<Outcome<State>, Refusal> => {
  const { governor = zeroAddress, pendingGovernor = zeroAddress } = state
  if (!isCaller(pendingGovernor, sender)) return refuse("CP5_NotNamed", pendingGovernor)
  return Result.succeed({
    state: { ...state, governor: sender, pendingGovernor: zeroAddress },
    effects: [{ _tag: "GovernorChanged", previous: governor, next: sender }]
  })
}
