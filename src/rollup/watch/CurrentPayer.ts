/**
 * Decides which account currently pays for the rollup. Pure.
 *
 * A team replaces its account after a theft, and neither an old `join.json` nor the last day's events show that at
 * once. So an alarm asks for ether only for an account that the team has configured, and that L1 does not contradict.
 *
 * A program with an old `join.json` prints the old address until the new account first pays on L1, and no address
 * afterwards.
 */
import type { Address } from "../../domain/Hash.ts"
import { type Events, only, total } from "./WindowActivity.ts"

export interface PayerEvidence {
  /** The account in the program's configuration. */
  readonly named: Address | undefined
  /** Whether the program itself pays from that account. */
  readonly isOwn: boolean
  readonly events: Events
  /** The accounts that have registered checkpoints, the newest last. */
  readonly posters: ReadonlyArray<Address>
  /** The last result. It holds while the events show no payment, as on a quiet chain. */
  readonly before?: ReadonlyArray<Address>
}

export interface Payer {
  readonly address: Address
  readonly balance: bigint
  /** Whether only L1's history points to it. The account may then be a former one, or anyone's. */
  readonly isGuess?: boolean
}

/** Returns the accounts that may pay: one, two if the configuration and L1 disagree, or none if neither shows one. */
export const possiblePayers = (
  { before = [], events, isOwn, named, posters }: PayerEvidence
): ReadonlyArray<Address> => {
  if (named !== undefined && isOwn) return [named]
  const deposits = only(events, "Reserved").filter(({ lastBlock }) => lastBlock === 0)
  const notForBlocks = new Set(deposits.map(({ at }) => at.transaction))
  const fees = only(events, "Funded").filter(({ at }) => !notForBlocks.has(at.transaction))
  const sums = Array.from(Map.groupBy(fees, ({ by }) => by), ([account, paid]) => ({ account, paid: total(paid) }))
  const mainPayer = sums.sort((one, other) => Number(other.paid - one.paid))[0]?.account
  // The newest payment could be an attacker's single wei.
  const known = new Set([named, mainPayer, ...posters])
  const shown = fees.findLast(({ by }) => known.has(by))?.by ?? before.at(-1)
  const accounts = named === undefined ? [shown ?? posters.at(-1)] : [named, shown]
  return [...new Set(accounts.filter((account) => account !== undefined))]
}

/** Returns the richer of the possible accounts, because the team has emptied the former one. */
export const currentPayer = (accounts: ReadonlyArray<Payer>, named: Address | undefined): Payer | null => {
  const [richest] = accounts.toSorted((one, other) => Number(other.balance - one.balance))
  return richest === undefined ? null : { ...richest, isGuess: accounts.length > 1 || richest.address !== named }
}
