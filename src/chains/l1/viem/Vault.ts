/**
 * The part of the L1 port that reads the vault's balances and the provers' weight in the fee signal.
 */
import { Effect } from "effect"
import type { PublicClient } from "viem"
import { Wei } from "../../../domain/Amount.ts"
import type { VaultBalances } from "../../../domain/contracts/Audit.ts"
import type { SignalStanding } from "../../../domain/fees/FlagPolicy.ts"
import type { Address } from "../../../domain/Hash.ts"
import { feeSignalAbi, proverRegistryAbi, rewardVaultAbi } from "../contracts/abi.ts"
import type { L1, L1Block, L1Unavailable } from "../L1.ts"
import { ask, type Clients, resultOf } from "./Clients.ts"
import { latestBlock } from "./Reading.ts"

export interface VaultOptions extends Clients {
  /** The account that is paid. */
  readonly account: Address
  /** The account that flags. */
  readonly sender: Address
  readonly vault: Address
  readonly provers: Address
  readonly feeSignal: Address
}

const balances = (
  { account, vault, crossChecked }: VaultOptions,
  { number }: L1Block
): Effect.Effect<VaultBalances, L1Unavailable> =>
  ask("RewardVault.balances", async () => {
    const blockNumber = BigInt(number)
    const contract = { address: vault, abi: rewardVaultAbi } as const
    const contracts = [
      { ...contract, functionName: "creditOf", args: [account] },
      { ...contract, functionName: "unallocated" },
      { ...contract, functionName: "redundancyReserve" },
      { ...contract, functionName: "protocolReserve" },
      // A vault of the first revision has no fund, and reverts.
      { ...contract, functionName: "settlementFund" }
    ] as const
    const [[credit, unallocated, redundancyReserve, protocolReserve, fund], balance] = await Promise.all([
      // The call includes the code that makes these calls, so this chain needs no multicall contract.
      crossChecked.multicall({ contracts, blockNumber, deployless: true, allowFailure: true, batchSize: 0 }),
      crossChecked.getBalance({ address: vault, blockNumber })
    ])
    return {
      credit: resultOf(credit),
      unallocated: resultOf(unallocated),
      redundancyReserve: resultOf(redundancyReserve),
      protocolReserve: resultOf(protocolReserve),
      settlementFund: fund.result ?? 0n,
      balance
    }
  })

const signalAt = (
  client: PublicClient,
  { feeSignal, provers, sender, vault }: VaultOptions,
  { number }: L1Block
): Effect.Effect<SignalStanding, L1Unavailable> =>
  ask("FeeSignal", async () => {
    const signal = { address: feeSignal, abi: feeSignalAbi } as const
    const contracts = [
      { ...signal, functionName: "epoch" },
      { ...signal, functionName: "multiplier" },
      { ...signal, functionName: "hasFlagged", args: [sender] },
      { ...signal, functionName: "minUpdates" },
      { address: provers, abi: proverRegistryAbi, functionName: "isRegistered", args: [sender] },
      { address: vault, abi: rewardVaultAbi, functionName: "reputationOf", args: [sender] },
      // A fee signal before the third revision has no petition, and reverts.
      { ...signal, functionName: "hasPetitioned", args: [sender] }
    ] as const
    const [epoch, multiplier, flagged, minUpdates, registered, own, petitioned] = await client.multicall({
      contracts,
      blockNumber: BigInt(number),
      deployless: true,
      allowFailure: true
    })
    const [reputation, updates] = resultOf(own)
    return {
      epoch: BigInt(resultOf(epoch)),
      multiplier: resultOf(multiplier),
      flagged: resultOf(flagged),
      ...petitioned.result === undefined ? {} : { petitioned: petitioned.result },
      minUpdates: BigInt(resultOf(minUpdates)),
      registered: resultOf(registered),
      reputation,
      updates
    }
  })

export const makeVault = (
  options: VaultOptions
): Pick<L1["Service"], "creditOf" | "balances" | "reputationOf" | "totalReputation" | "signal"> => {
  const { client, crossChecked } = options
  const vault = { address: options.vault, abi: rewardVaultAbi } as const
  return {
    creditOf: (account) =>
      ask(
        "RewardVault.creditOf",
        async () => Wei.make(await crossChecked.readContract({ ...vault, functionName: "creditOf", args: [account] }))
      ),
    balances: (block) => balances(options, block),
    reputationOf: (account) =>
      ask("RewardVault.reputationOf", async () => {
        const [reputation, updates] = await client.readContract({
          ...vault,
          functionName: "reputationOf",
          args: [account]
        })
        return { reputation, updates }
      }),
    totalReputation: ask(
      "RewardVault.totalReputation",
      () => client.readContract({ ...vault, functionName: "totalReputation" })
    ),
    signal: Effect.flatMap(latestBlock(client), (block) => signalAt(client, options, block))
  }
}
