/**
 * Models `RewardVault` as pure functions: credits, debts and reserves (RW-1 to RW-12), and each account's reputation
 * (FM-3). Amounts are in wei, prover gas in its own unit.
 */
import { Result } from "effect"
import { min } from "effect/BigInt"
import { BlockNumber } from "../Amount.ts"
import { type Address, zeroAddress } from "../Hash.ts"
import { hasFund, rulesOf } from "./MarketRules.ts"
import type { ProtocolParameters } from "./ProtocolParameters.ts"
import {
  forfeit as halve,
  forfeited,
  noReputation,
  type Reputation,
  takeLoss,
  type TotalReputation
} from "./Reputation.ts"
import type { Emission, Outcome } from "./Emission.ts"
import { type Refusal, refuse } from "./Refusal.ts"
import type { TopUpAllowance } from "./TopUps.ts"

/** An account in the vault. */
export interface Account {
  readonly credit: bigint
  readonly reputation: Reputation
}

/** The missing part of a block's prover fees, which the vault owes the block's prover (RW-9). */
export interface Debt {
  readonly prover: Address
  readonly amount: bigint
}

/** The vault's debts (RW-9). They are fully backed while any money is unallocated. */
export interface Debts {
  /** By block. Debts that were paid stay, with nothing left. */
  readonly of: ReadonlyMap<BlockNumber, Debt>
  readonly owed: bigint
  /** The money that is set aside for debts. */
  readonly backed: bigint
  /** The first block that may have a debt. */
  readonly oldest: number
}

export interface Vault {
  readonly accounts: ReadonlyMap<Address, Account>
  /** Where credits are paid out to, by account; to the account itself where there is none (RW-5). */
  readonly receivers: ReadonlyMap<Address, Address>
  readonly totalReputation: TotalReputation
  readonly unallocated: bigint
  readonly debts: Debts
  readonly protocolReserve: bigint
  /** Redundancy shares of updates in the window of time that the vault last looked at, and in the one before (RW-4). */
  readonly young: bigint
  readonly old: bigint
  /** Redundancy shares that expired, and that no later update has taken yet (RW-12). */
  readonly rolled: bigint
  readonly settlementFund: bigint
  /** Undefined if only the fund's balance limits what it adds to pots (RW-11). */
  readonly allowance?: TopUpAllowance | undefined
  /** How many provers the blocks beyond the tip are assigned to (RW-13). */
  readonly assignees: number
  /** Windows since the Unix epoch. */
  readonly window: bigint
  /** Ether that the contract holds. */
  readonly balance: bigint
}

export const emptyVault: Vault = {
  accounts: new Map(),
  receivers: new Map(),
  totalReputation: { amount: 0n, at: 0n },
  unallocated: 0n,
  debts: { of: new Map(), owed: 0n, backed: 0n, oldest: 0 },
  protocolReserve: 0n,
  young: 0n,
  old: 0n,
  rolled: 0n,
  settlementFund: 0n,
  assignees: 0,
  window: 0n,
  balance: 0n
}

export const newAccount: Account = { credit: 0n, reputation: noReputation }

/** Returns an account's credit and reputation in the vault, which are zero for an unknown account. */
export const accountOf = ({ accounts }: Vault, account: Address): Account => accounts.get(account) ?? newAccount

/** Redundancy shares set aside for turn-holders. */
export const redundancyReserve = ({ old, rolled, young }: Vault): bigint => young + old + rolled

/** The vault's capacity beside credits, in wei. */
const capacity = (1n << 80n) - 1n

/**
 * Adds a deposit to the vault's ether balance. Fails with `RW5_FundTooLarge` if the funds other than credits would
 * exceed 2^80 - 1 wei.
 */
const takeIn = (vault: Vault, amount: bigint): Result.Result<Vault, Refusal> =>
  amount >
    capacity - vault.unallocated - vault.debts.backed - vault.protocolReserve - redundancyReserve(vault) -
      vault.settlementFund
    ? refuse("RW5_FundTooLarge", amount)
    : Result.succeed({ ...vault, balance: vault.balance + amount })

/** The maximum number of blocks whose debts one deposit pays. */
const debtsPerFund = 16

/** Deposits prover fees. They pay debts first, and then future pots (RW-9). */
export const fund = (
  vault: Vault,
  parameters: ProtocolParameters,
  by: Address,
  amount: bigint
): Result.Result<Outcome<Vault>, Refusal> =>
  Result.map(takeIn(vault, amount), (paid) => {
    const { debts } = vault
    const backing = min(amount, debts.owed - debts.backed)
    const { effects, state } = payDebts(
      { ...paid, debts: { ...debts, backed: debts.backed + backing } },
      parameters,
      debtsPerFund
    )
    return {
      state: { ...state, unallocated: vault.unallocated + amount - backing },
      effects: [{ _tag: "Funded", by, amount }, ...effects]
    }
  })

/**
 * Pays debts from the money set aside for them, the oldest first (RW-9). The prover gets its share of the pot, and the
 * protocol reserve the rest.
 *
 * @param blocks the number of blocks to look at
 */
export const payDebts = (vault: Vault, { shares }: ProtocolParameters, blocks: number): Outcome<Vault> => {
  const accounts = new Map(vault.accounts)
  const of = new Map(vault.debts.of)
  const effects: Array<Emission> = []
  const first = vault.debts.oldest
  let { backed, oldest, owed } = vault.debts
  let reserved = 0n
  for (let left = blocks; left > 0 && backed > 0n; left--) {
    const number = BlockNumber.make(oldest)
    const debt = of.get(number)
    const paid = min(debt?.amount ?? 0n, backed)
    if (paid === (debt?.amount ?? 0n)) oldest++
    if (debt === undefined || paid === 0n) continue
    of.set(number, { ...debt, amount: debt.amount - paid })
    owed -= paid
    backed -= paid
    const earned = (paid * BigInt(shares.leaf + shares.merge)) / 10_000n
    reserved += paid - earned
    effects.push({ _tag: "DebtPaid", number, prover: debt.prover, amount: paid })
    if (earned === 0n) continue
    const known = accounts.get(debt.prover) ?? newAccount
    accounts.set(debt.prover, { ...known, credit: known.credit + earned })
    effects.push({ _tag: "Credited", number, account: debt.prover, kind: "leaf", amount: earned })
  }
  if (reserved > 0n) {
    effects.push({
      _tag: "Reserved",
      reserve: "protocol",
      firstNumber: BlockNumber.make(first),
      lastNumber: BlockNumber.make(oldest),
      amount: reserved
    })
  }
  return {
    state: {
      ...vault,
      accounts,
      debts: { of, owed, backed, oldest },
      protocolReserve: vault.protocolReserve + reserved
    },
    effects
  }
}

const genesisNumber = BlockNumber.make(0)

/** Deposits into the protocol reserve, which pays bonuses and bounties (RW-6, ST-6). */
export const endow = (vault: Vault, by: Address, amount: bigint): Result.Result<Outcome<Vault>, Refusal> =>
  Result.map(takeIn(vault, amount), (paid) => ({
    state: { ...paid, protocolReserve: vault.protocolReserve + amount },
    effects: [
      { _tag: "Funded", by, amount },
      { _tag: "Reserved", reserve: "protocol", firstNumber: genesisNumber, lastNumber: genesisNumber, amount }
    ]
  }))

/** Deposits into the settlement fund, which pays the gas of updates and fills small pots (RW-11). */
export const fundSettlement = (
  vault: Vault,
  parameters: ProtocolParameters,
  by: Address,
  amount: bigint
): Result.Result<Outcome<Vault>, Refusal> => {
  if (!hasFund(parameters)) return refuse("RW11_NoFund")
  return Result.map(takeIn(vault, amount), (paid) => ({
    state: { ...paid, settlementFund: vault.settlementFund + amount },
    effects: [
      { _tag: "Funded", by, amount },
      { _tag: "Reserved", reserve: "settlement", firstNumber: genesisNumber, lastNumber: genesisNumber, amount }
    ]
  }))
}

/** The address that was named for an account's payments; zero for the account itself. */
export const receiverOf = ({ receivers }: Vault, account: Address): Address => receivers.get(account) ?? zeroAddress

/** The address that an account's credits are paid out to. */
export const payeeOf = (vault: Vault, account: Address): Address => {
  const receiver = receiverOf(vault, account)
  return receiver === zeroAddress ? account : receiver
}

/** Lets the present payee of an account name the next one; the zero address stands for the account itself (RW-5). */
export const payOutTo = (
  vault: Vault,
  by: Address,
  account: Address,
  receiver: Address
): Result.Result<Outcome<Vault>, Refusal> => {
  const payee = payeeOf(vault, account)
  return by === payee
    ? Result.succeed({
      state: { ...vault, receivers: new Map(vault.receivers).set(account, receiver) },
      effects: [{ _tag: "PayoutChanged", account, receiver }]
    })
    : refuse("RW5_OnlyPayee", payee)
}

/** Pays an account all that it is owed (RW-5); `refused` says that the receiver does not take ether. */
export const claim = (vault: Vault, account: Address, refused: boolean): Result.Result<Outcome<Vault>, Refusal> => {
  const known = accountOf(vault, account)
  const amount = known.credit
  if (amount === 0n) return refuse("RW5_NothingToClaim", account)
  if (refused) return refuse("RW5_PaymentRefused", payeeOf(vault, account))
  return Result.succeed({
    state: {
      ...vault,
      accounts: new Map(vault.accounts).set(account, { ...known, credit: 0n }),
      balance: vault.balance - amount
    },
    effects: [{ _tag: "Claimed", account, amount }]
  })
}

/** Moves redundancy shares that can no longer be earned to the protocol reserve (RW-4), or rolls them over (RW-12). */
export const lapse = (vault: Vault, parameters: ProtocolParameters, now: bigint): Outcome<Vault> => {
  const window = now / BigInt(parameters.redundancyWindow)
  if (window === vault.window) return { state: vault, effects: [] }
  const next = window === vault.window + 1n
  const amount = next ? vault.old : vault.old + vault.young
  const aged = { ...vault, window, young: 0n, old: next ? vault.young : 0n }
  if (amount === 0n) return { state: aged, effects: [] }
  return rulesOf(parameters).rollover
    ? { state: { ...aged, rolled: vault.rolled + amount }, effects: [{ _tag: "RolledOver", amount }] }
    : { state: { ...aged, protocolReserve: vault.protocolReserve + amount }, effects: [{ _tag: "Lapsed", amount }] }
}

/** Halves the reputation of each holder of a missed turn, oldest first (ST-6). */
export const forfeit = (
  vault: Vault,
  { reputationHalfLife }: ProtocolParameters,
  missed: ReadonlyArray<{ readonly turn: number; readonly holder: Address }>,
  now: bigint
): Outcome<Vault> => {
  const halfLife = BigInt(reputationHalfLife)
  const accounts = new Map(vault.accounts)
  let { totalReputation } = vault
  const effects = missed.map(({ holder, turn }): Emission => {
    const known = accounts.get(holder) ?? newAccount
    const lost = forfeited(known.reputation, now, halfLife)
    accounts.set(holder, { ...known, reputation: halve(known.reputation) })
    totalReputation = takeLoss(totalReputation, lost, now, halfLife)
    return { _tag: "TurnMissed", turn, holder, lost }
  })
  return { state: { ...vault, accounts, totalReputation }, effects }
}
