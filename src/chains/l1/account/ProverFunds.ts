/**
 * A prover's money on L1: its ether, its bond (ST-6) and its credit (RW-5).
 */
import { Effect } from "effect"
import { encodeFunctionData, getAbiItem } from "viem"
import { ether } from "../../../domain/Ether.ts"
import { type Address, toAddress, zeroAddress } from "../../../domain/Hash.ts"
import { proverRegistryAbi, rewardVaultAbi } from "../contracts/abi.ts"
import { type LogRange, newestLogs } from "../NewestLogs.ts"
import { L1StepFailed, onL1Step } from "./AccountSteps.ts"
import { marketOf, offerNext, readerOf } from "./Inclusion.ts"
import { type PaidContracts, payerOf, type RollupContracts } from "./Registration.ts"

/** What a prover has on L1, as of one L1 block. Amounts are in wei. */
export interface ProverFunds {
  readonly account: Address
  /** Ether of the account that pays for gas. */
  readonly balance: bigint
  readonly bond: {
    readonly state: "none" | "registered" | "locked" | "free"
    readonly amount: bigint
    /** When the bond of a prover that has left can be withdrawn. */
    readonly unlocksAt: Date | null
  }
  /** Credit that can be claimed. */
  readonly claimable: bigint
  /** The address that L1 pays out the credit to. */
  readonly payee: Address
  /** Updates that included the prover's own work. */
  readonly updates: bigint
  /** What L1 takes for gas at the moment, in wei per gas. */
  readonly gasPrice: bigint
}

/**
 * Reads what a prover has on L1.
 *
 * @param payer the account that pays for its gas
 */
export const readFunds = ({ deployment: { chainId, provers, vault }, url }: RollupContracts, account: Address, payer: Address = account) =>
  onL1Step(`reading the funds of prover ${account}`, async (): Promise<ProverFunds> => {
    const client = readerOf({ chainId, url })
    const { number: blockNumber, timestamp } = await client.getBlock()
    const registry = { address: provers, abi: proverRegistryAbi, blockNumber } as const
    const rewards = { address: vault, abi: rewardVaultAbi, args: [account], blockNumber } as const
    const [balance, isRegistered, unlocksAt, bond, claimable, payee, [, updates], { baseFee, priorityFee }] = await Promise.all([
      client.getBalance({ address: payer, blockNumber }),
      client.readContract({ ...registry, functionName: "isRegistered", args: [account] }),
      client.readContract({ ...registry, functionName: "unlocksAt", args: [account] }),
      client.readContract({ ...registry, functionName: "bond" }),
      client.readContract({ ...rewards, functionName: "creditOf" }),
      client.readContract({ ...rewards, functionName: "payoutOf" }),
      client.readContract({ ...rewards, functionName: "reputationOf" }),
      marketOf(client)
    ])
    const state = isRegistered ? "registered" : unlocksAt === 0n ? "none" : unlocksAt > timestamp ? "locked" : "free"
    return {
      account,
      balance,
      bond: { state, amount: state === "none" ? 0n : bond, unlocksAt: unlocksAt === 0n ? null : new Date(Number(unlocksAt) * 1_000) },
      claimable,
      payee: payee === zeroAddress ? account : toAddress(payee),
      updates,
      gasPrice: baseFee + priorityFee
    }
  })

/** How often a claim is offered if other transactions take its place, such as those of a running node. */
const mostOffers = 5

/**
 * Draws a prover's credit. Any account can pay for it. Returns what L1 paid out and to which account, or undefined if there is no credit.
 *
 * The credit may grow meanwhile, and a node may draw it at the same time. So the amount is that of L1's events.
 */
export const claimCredit = Effect.fnUntraced(function*(contracts: PaidContracts, prover: Address) {
  const { vault } = contracts.deployment
  const payer = payerOf(contracts)
  const client = readerOf(payer)
  const step = `claiming the credit of prover ${prover}`
  const rewards = { address: vault, abi: rewardVaultAbi, args: [prover] } as const
  const call = { to: vault, data: encodeFunctionData({ abi: rewardVaultAbi, functionName: "claim", args: [prover] }) }
  const event = getAbiItem({ abi: rewardVaultAbi, name: "Claimed" })
  const claimsIn = (range: LogRange) => {
    return client.getLogs({ ...range, address: vault, event, args: { account: prover }, strict: true })
  }
  const first = yield* onL1Step(step, () => client.getBlockNumber())
  for (let offers = 0;; offers++) {
    const blockNumber = yield* onL1Step(step, () => client.getBlockNumber())
    const [credit, receiver, nonce] = yield* onL1Step(step, () =>
      Promise.all([
        client.readContract({ ...rewards, functionName: "creditOf", blockNumber }),
        client.readContract({ ...rewards, functionName: "payoutOf", blockNumber }),
        client.getTransactionCount({ address: payer.account.address, blockNumber })
      ]))
    const claims = yield* onL1Step(step, () => newestLogs(claimsIn, { from: first + 1n, to: blockNumber }))
    const claimed = claims.reduce((sum, { args: { amount } }) => sum + amount, 0n)
    if (claimed > 0n) return { claimed, receiver: receiver === zeroAddress ? prover : toAddress(receiver) }
    if (credit === 0n) return undefined
    if (offers === mostOffers) {
      const reason = `other transactions of ${payer.account.address} took its place. The credit of ${ether(credit)} is still there: run this again`
      return yield* new L1StepFailed({ step, reason })
    }
    yield* offerNext(payer, step, { ...call, nonce })
  }
})
