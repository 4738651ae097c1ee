/**
 * What L1 says about a rig's rollup.
 */
import { Effect } from "effect"
import { createPublicClient, http } from "viem"
import type { RollupContracts } from "../../src/chains/l1/account/Registration.ts"
import { rewardVaultAbi, stateUpdateAbi } from "../../src/chains/l1/contracts/abi.ts"
import { type CreditKind, creditKinds } from "../../src/domain/contracts/Rewards.ts"
import { type Address, toAddress } from "../../src/domain/Hash.ts"

/** An update that proved the blocks after `from` up to `to`. */
export interface SettledUpdate {
  readonly from: number
  readonly to: number
  readonly submitter: Address
  readonly transaction: `0x${string}`
}

export interface Credit {
  readonly block: number
  readonly account: Address
  readonly kind: CreditKind
  /** In wei. */
  readonly amount: bigint
}

export interface Settlements {
  /** The last block that is proven on L1. */
  readonly tip: Effect.Effect<number>
  readonly updates: Effect.Effect<ReadonlyArray<SettledUpdate>>
  readonly credits: Effect.Effect<ReadonlyArray<Credit>>
}

export const readSettlements = ({ deployment, url }: RollupContracts): Settlements => {
  const client = createPublicClient({ transport: http(url, { timeout: 60_000 }) })
  const stateUpdate = { address: deployment.stateUpdate, abi: stateUpdateAbi } as const
  const vault = { address: deployment.vault, abi: rewardVaultAbi } as const
  const all = { fromBlock: 0n, strict: true } as const
  return {
    tip: Effect.promise(async () => Number((await client.readContract({ ...stateUpdate, functionName: "tip" }))[1])),
    updates: Effect.promise(async () => {
      const events = await client.getContractEvents({ ...stateUpdate, ...all, eventName: "StateUpdated" })
      return events.map(({ args, transactionHash }) => ({
        from: Number(args.fromNumber),
        to: Number(args.toNumber),
        submitter: toAddress(args.submitter),
        transaction: transactionHash
      }))
    }),
    credits: Effect.promise(async () => {
      const events = await client.getContractEvents({ ...vault, ...all, eventName: "Credited" })
      return events.map(({ args }) => ({
        block: Number(args.number),
        account: toAddress(args.account),
        kind: creditKinds[args.kind]!,
        amount: args.amount
      }))
    })
  }
}
