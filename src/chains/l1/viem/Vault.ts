/**
 * The part of the `L1` service that reads credits and the provers' weight in the fee signal.
 */
import { Effect, identity } from "effect"
import type { PublicClient } from "viem"
import { Wei } from "../../../domain/Amount.ts"
import type { SignalState } from "../../../domain/fees/FlagPolicy.ts"
import type { Address } from "../../../domain/Hash.ts"
import { readOwed } from "../account/ProverFunds.ts"
import { feeSignalAbi, rewardVaultAbi } from "../contracts/abi.ts"
import { gettersOf, proverGetters, readAt, readOne, vaultGetters } from "../contracts/Getters.ts"
import type { L1, L1Block, L1Unavailable } from "../L1.ts"
import { ask, type Clients } from "./Clients.ts"
import { latestBlock } from "./Reading.ts"

export interface VaultOptions extends Clients {
  /** The account that sends price votes. */
  readonly sender: Address
  /** The account that is credited. */
  readonly account: Address
  readonly registry: Address
  readonly vault: Address
  readonly provers: Address
  readonly feeSignal: Address
}

/**
 * Reads the fee signal's epoch and multiplier as of a block, with the sender's vote, petition, registration and
 * reputation.
 */
const signalAt = (
  client: PublicClient,
  { feeSignal, provers, sender, vault }: VaultOptions,
  { number }: L1Block
): Effect.Effect<SignalState, L1Unavailable> =>
  ask("FeeSignal", async () => {
    const get = gettersOf(feeSignalAbi, feeSignal)
    const { own, petitioned, ...stored } = await readAt(client, number, {
      epoch: get("epoch", BigInt),
      multiplier: get("multiplier"),
      flagged: get("hasFlagged", identity, sender),
      minUpdates: get("minUpdates", BigInt),
      registered: proverGetters({ provers }).isRegistered(sender),
      own: vaultGetters({ vault }).reputationOf(sender),
      // A fee signal before the third revision has no petition.
      petitioned: { ...get("hasPetitioned", identity, sender), ifMissing: null }
    })
    return { ...stored, ...own, ...petitioned === null ? {} : { petitioned } }
  })

/** Builds the members of the `L1` service that read credits, debts, the payee, reputations and the fee signal. */
export const makeVault = (
  options: VaultOptions
): Pick<L1["Service"], "creditOf" | "owedAt" | "payee" | "reputationOf" | "totalReputation" | "signal"> => {
  const { client, crossChecked } = options
  const vault = { address: options.vault, abi: rewardVaultAbi } as const
  const { creditOf, payeeOf, reputationOf } = vaultGetters(options)
  return {
    creditOf: (account) =>
      ask("RewardVault.creditOf", async () => Wei.make(await readOne(crossChecked, "latest", creditOf(account)))),
    owedAt: (block) => ask("RewardVault.debtOf", () => readOwed(client, options, options.account, BigInt(block))),
    payee: ask("RewardVault.payoutOf", () => readOne(client, "latest", payeeOf(options.account))),
    reputationOf: (account) => ask("RewardVault.reputationOf", () => readOne(client, "latest", reputationOf(account))),
    totalReputation: ask(
      "RewardVault.totalReputation",
      () => client.readContract({ ...vault, functionName: "totalReputation" })
    ),
    signal: Effect.flatMap(latestBlock(client), (block) => signalAt(client, options, block))
  }
}
