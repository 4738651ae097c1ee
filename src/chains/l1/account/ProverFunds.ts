/**
 * A prover's money on L1: its ether, its bond (ST-6) and its credit (RW-5).
 */
import { Array, Effect } from "effect"
import { encodeFunctionData, getAbiItem, isAddressEqual, type PublicClient } from "viem"
import type { Address } from "../../../domain/Hash.ts"
import { rewardVaultAbi } from "../contracts/abi.ts"
import { hasAny, type LogRange, newestLogs } from "../logs/Pages.ts"
import { onL1Step } from "./AccountSteps.ts"
import { type PaidContracts, payerOf, type RollupContracts } from "./Registration.ts"
import { l1Reader, readL1, withL1Client } from "../L1Client.ts"
import { sendFrom } from "./Payer.ts"
import { fetchGasMarket } from "./L1Account.ts"
import type { Deployment } from "../contracts/Deployment.ts"
import {
  callsAtOnce,
  proverGetters,
  readAt,
  readEach,
  readOne,
  registryGetters,
  vaultGetters
} from "../contracts/Getters.ts"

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
  /** Credit that comes once the rollup has paid for the prover's settled blocks (RW-9). */
  readonly owed: bigint
  /** The address that L1 pays out the credit to. */
  readonly payee: Address
  /** Updates that included the prover's own work. */
  readonly updates: bigint
  /** The current base fee plus the suggested priority fee, in wei per gas. */
  readonly gasPrice: bigint
}

/**
 * The maximum number of blocks whose debts are read. A faulty provider may return a sum of debts that no blocks have.
 */
const maxDebtBlocks = 100_000

/**
 * Reads the wei that the vault's debts will bring an account. The vault stores only the sum of all debts and each
 * block's debt, so this reads backwards until it has found that sum, over at most `maxDebtBlocks` blocks.
 */
export const readOwed = async (
  client: PublicClient,
  contracts: Pick<Deployment, "registry" | "vault">,
  account: Address,
  at: bigint
): Promise<bigint> => {
  const { creditorOf, debtShare, owed } = vaultGetters(contracts)
  const { floor, headId, record } = registryGetters(contracts)
  const total = await readOne(client, at, owed)
  if (total === 0n) return 0n
  const known = await readAt(client, at, { debtShare, floor, headId })
  const newest = Math.max(known.floor, (await readOne(client, at, record(known.headId))).number)
  const blocks = Array.range(Math.max(newest - maxDebtBlocks, 0), newest).toReversed()
  let found = 0n
  let own = 0n
  for (const some of Array.chunksOf(blocks, callsAtOnce)) {
    for (const { amount, to } of await readEach(client, at, some.map(creditorOf))) {
      found += amount
      if (to === account) own += amount * known.debtShare / 10_000n
    }
    if (found >= total) break
  }
  return own
}

/**
 * Reads what a prover has on L1.
 *
 * @param payer the account that pays for its gas
 */
export const readFunds = (contracts: RollupContracts, account: Address, payer: Address = account) => {
  const provers = proverGetters(contracts.deployment)
  const vault = vaultGetters(contracts.deployment)
  const read = async (client: PublicClient): Promise<ProverFunds> => {
    const { number: blockNumber, timestamp } = await client.getBlock()
    const { bond, claimable, isRegistered, own, payee, unlocksAt } = await readAt(client, blockNumber, {
      isRegistered: provers.isRegistered(account),
      unlocksAt: provers.unlocksAt(account),
      bond: provers.bond,
      claimable: vault.creditOf(account),
      payee: vault.payeeOf(account),
      own: vault.reputationOf(account)
    })
    const { baseFee, priorityFee } = await fetchGasMarket(client)
    const state = isRegistered ? "registered" : unlocksAt === 0n ? "none" : unlocksAt > timestamp ? "locked" : "free"
    return {
      account,
      balance: await client.getBalance({ address: payer, blockNumber }),
      bond: {
        state,
        amount: state === "none" ? 0n : bond,
        unlocksAt: unlocksAt === 0n ? null : new Date(Number(unlocksAt) * 1_000)
      },
      claimable,
      owed: await readOwed(client, contracts.deployment, account, blockNumber),
      payee,
      updates: own.updates,
      gasPrice: baseFee + priorityFee
    }
  }
  return withL1Client(readL1(`reading the funds of prover ${account}`, read), contracts)
}

/** How often a claim is sent if other transactions take its nonce, such as those of a running node. */
const maxClaimAttempts = 5

/**
 * The maximum requests with which a claim searches the blocks since it began. At ten blocks a request, that is about
 * three hours.
 */
const maxLogRequests = 100

/**
 * Claims a prover's credit from the vault. Any account can pay for it. Returns what L1 paid out, to which account, and
 * what this account paid for the gas. Returns undefined if there is no credit.
 *
 * The credit may grow meanwhile, and a node may draw it at the same time. So the amount is that of L1's events.
 */
export const claimCredit = Effect.fnUntraced(function*(contracts: PaidContracts, prover: Address) {
  const { vault } = contracts.deployment
  const client = yield* l1Reader
  const step = `claiming the credit of prover ${prover}`
  const { creditOf, payeeOf } = vaultGetters({ vault })
  const call = { to: vault, data: encodeFunctionData({ abi: rewardVaultAbi, functionName: "claim", args: [prover] }) }
  const event = getAbiItem({ abi: rewardVaultAbi, name: "Claimed" })
  const claimsIn = (range: LogRange) => {
    return client.getLogs({ ...range, address: vault, event, args: { account: prover }, strict: true })
  }
  const first = yield* onL1Step(step, () => client.getBlockNumber())
  const search = { from: Number(first) + 1, mostRequests: maxLogRequests }
  const claimsUpTo = (to: bigint) => newestLogs(claimsIn, { ...search, to: Number(to) })
  const isDrawn = async (at: bigint): Promise<boolean> =>
    await readOne(client, at, creditOf(prover)) === 0n || hasAny(await claimsUpTo(at))
  const { block } = yield* sendFrom(payerOf(contracts), {
    step,
    nonces: maxClaimAttempts,
    missing: (at) => onL1Step(step, async () => await isDrawn(at) ? undefined : call)
  })
  return yield* onL1Step(step, async () => {
    const claims = await claimsUpTo(block)
    if (claims.length === 0) return undefined
    const receipts = await Promise.all(
      claims.map(({ transactionHash: hash }) => client.getTransactionReceipt({ hash }))
    )
    const own = receipts.filter(({ from }) => isAddressEqual(from, contracts.account.address))
    return {
      claimed: claims.reduce((sum, { args }) => sum + args.amount, 0n),
      receiver: await readOne(client, block, payeeOf(prover)),
      gasCost: own.reduce((sum, { effectiveGasPrice, gasUsed }) => sum + gasUsed * effectiveGasPrice, 0n)
    }
  })
})
