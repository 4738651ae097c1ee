/**
 * What provers and the rollup do on L1 once: a prover's registration, its leaving, the return of its bond, and the first payment to the protocol
 * reserve. Each step looks at L1 first, so a restart repeats none.
 */
import { Effect } from "effect"
import { encodeFunctionData, type PublicClient } from "viem"
import type { Wei } from "../../../domain/Amount.ts"
import { ether, exactEther } from "../../../domain/Ether.ts"
import { type Address, toAddress, zeroAddress } from "../../../domain/Hash.ts"
import { defaultParameters } from "../../../domain/contracts/ProtocolParameters.ts"
import { marketWithin } from "../../../domain/outbox/Bid.ts"
import { gasLimit } from "../../../domain/outbox/TransactionSize.ts"
import { limitsOf } from "./Bidding.ts"
import { proverRegistryAbi, rewardVaultAbi } from "../contracts/abi.ts"
import { L1StepFailed, onL1Step } from "./AccountSteps.ts"
import type { Deployment } from "../contracts/Deployment.ts"
import { marketOf, type NumberedTransaction, offerNext, type Payer, readerOf } from "./Inclusion.ts"
import { answerIn } from "../Providers.ts"

/** A deployment, and the URL of its L1, or several with commas between them. */
export interface RollupContracts {
  readonly url: string
  readonly deployment: Deployment
}

/** The contracts, and the account that pays for the rollup's transactions. */
export interface PaidContracts extends RollupContracts, Omit<Payer, "url" | "chainId"> {}

export const payerOf = (contracts: PaidContracts): Payer => ({ ...contracts, chainId: contracts.deployment.chainId })

/**
 * Sends a transaction unless L1 shows that it is not needed. Returns what it paid.
 *
 * All offers have the same nonce, so it pays once at most. That also holds if L1's provider or the contract never admits the payment.
 *
 * @param missing returns the amount to pay as of an L1 block, or undefined if there is nothing to do
 */
const sendOnce = Effect.fnUntraced(function*(
  contracts: PaidContracts,
  step: string,
  call: Pick<NumberedTransaction, "to" | "data">,
  missing: (client: PublicClient, blockNumber: bigint) => Promise<bigint | undefined>
) {
  const payer = payerOf(contracts)
  const client = readerOf(payer)
  let offered: { readonly nonce: number; readonly value: bigint } | undefined
  while (true) {
    const [value, nonce] = yield* onL1Step(step, async () => {
      const blockNumber = await client.getBlockNumber()
      return await Promise.all([missing(client, blockNumber), client.getTransactionCount({ address: payer.account.address, blockNumber })])
    })
    if (value === undefined) return offered?.value ?? 0n
    if (offered !== undefined && offered.nonce !== nonce) {
      const reason = `L1 does not show the transaction, which paid ${ether(offered.value)}, or has another one in its place. ` +
        `Look at the transactions of ${payer.account.address} before you run this again`
      return yield* new L1StepFailed({ step, reason })
    }
    // The account's node may have used the nonce. Then nothing was paid, and the next one is as good.
    if (yield* offerNext(payer, step, { ...call, nonce, value })) offered = { nonce, value }
  }
})

const registryOf = ({ deployment: { provers } }: PaidContracts) => ({ address: provers, abi: proverRegistryAbi }) as const

/** When a prover that has left can withdraw its bond, in seconds since 1970. 0 if it has no bond to withdraw. */
const unlocksAt = (contracts: PaidContracts, client: PublicClient, blockNumber?: bigint) =>
  client.readContract({
    ...registryOf(contracts),
    functionName: "unlocksAt",
    args: [contracts.account.address],
    ...(blockNumber === undefined ? {} : { blockNumber })
  })

/** The bond that a registration costs as of an L1 block, or undefined if the prover is registered. Rejects if the prover cannot register. */
const bondDue = (contracts: PaidContracts, maxBond: bigint) => async (client: PublicClient, blockNumber: bigint) => {
  const { account: { address } } = contracts
  const registry = registryOf(contracts)
  if (await client.readContract({ ...registry, functionName: "isRegistered", args: [address], blockNumber })) return undefined
  const [bond, unlocks] = await Promise.all([
    client.readContract({ ...registry, functionName: "bond", blockNumber }),
    unlocksAt(contracts, client, blockNumber)
  ])
  if (bond > maxBond)
    throw new Error(`the rollup wants a bond of ${exactEther(bond)}, and the limit is ${exactEther(maxBond)}. If you trust its contracts, raise --max-bond`)
  if (unlocks !== 0n)
    throw new Error(`it has left, and L1 still holds its bond. First run \`lignum withdraw\`, from ${new Date(Number(unlocks) * 1_000).toISOString()} on`)
  return bond
}

const registration = ({ deployment: { provers } }: PaidContracts) => ({
  to: provers,
  data: encodeFunctionData({ abi: proverRegistryAbi, functionName: "register" })
})

/** Fails as {@link registerProver} would, and sends nothing. Returns whether a bond is due. */
export const expectRegistrable = (contracts: PaidContracts, maxBond: bigint) =>
  onL1Step(`registering prover ${contracts.account.address}`, async () => {
    const client = readerOf(payerOf(contracts))
    const bond = await bondDue(contracts, maxBond)(client, await client.getBlockNumber())
    if (bond === undefined) return false
    const { address } = contracts.account
    const [balance, market] = await Promise.all([client.getBalance({ address }), marketOf(client)])
    if (balance < bond) throw new Error(`it has ${ether(balance)}, and needs ${exactEther(bond)} for the bond, and more for gas. Send ether to it`)
    const estimate = await client.estimateGas({ account: address, ...registration(contracts), value: bond })
    const { baseFee, priorityFee } = marketWithin(limitsOf(contracts), market)
    // Naming the payee takes less gas than registering. An offer allows for twice the base fee.
    const gas = 2n * gasLimit(estimate) * (2n * baseFee + priorityFee)
    if (balance < bond + gas)
      throw new Error(`it has ${ether(balance)}, and needs ${exactEther(bond)} for the bond and ${ether(gas)} for gas. Send ether to it`)
    return true
  })

/**
 * Registers a prover for turns with its bond (ST-6), unless it is registered. Returns the bond that was paid now.
 *
 * @param maxBond the most that it pays, because the contracts may be hostile
 */
export const registerProver = (contracts: PaidContracts, maxBond: bigint = defaultParameters.bond) =>
  sendOnce(contracts, `registering prover ${contracts.account.address}`, registration(contracts), bondDue(contracts, maxBond))

/**
 * Lets L1 pay out a prover's rewards to another address, unless it does already (RW-5). Only that address can change it afterwards.
 */
export const payEarningsTo = (contracts: PaidContracts, receiver: Address) => {
  const { account: { address }, deployment: { vault } } = contracts
  const call = { to: vault, data: encodeFunctionData({ abi: rewardVaultAbi, functionName: "payOutTo", args: [address, receiver] }) }
  return sendOnce(contracts, `naming the address for the rewards of prover ${address}`, call, async (client, blockNumber) => {
    const named = toAddress(await client.readContract({ address: vault, abi: rewardVaultAbi, functionName: "payoutOf", args: [address], blockNumber }))
    const payee = named === zeroAddress ? address : named
    if (payee === receiver) return undefined
    if (payee !== address)
      throw new Error(`L1 pays them out to ${payee}, and only that address can change it. If it is yours, set l1.earnings to it. Otherwise use a new key`)
    await client.call({ account: address, to: receiver, value: 1n, blockNumber }).catch((error: unknown) => {
      const reason = answerIn(error)
      if (reason === undefined) throw error
      throw new Error(`${receiver} takes no ether (${reason}), and rewards for it would be lost for ever. Set l1.earnings to another address`)
    })
    return 0n
  })
}

/** Ends a prover's registration, unless it has none. Returns when its bond can be withdrawn, or undefined if it has none (ST-6). */
export const leaveRegistry = Effect.fnUntraced(function*(contracts: PaidContracts) {
  const { account: { address } } = contracts
  const registry = registryOf(contracts)
  const step = `ending the registration of prover ${address}`
  const call = { to: registry.address, data: encodeFunctionData({ abi: proverRegistryAbi, functionName: "deregister" }) }
  yield* sendOnce(
    contracts,
    step,
    call,
    async (client, blockNumber) => await client.readContract({ ...registry, functionName: "isRegistered", args: [address], blockNumber }) ? 0n : undefined
  )
  const unlocks = yield* onL1Step(step, () => unlocksAt(contracts, readerOf(payerOf(contracts))))
  return unlocks === 0n ? undefined : new Date(Number(unlocks) * 1_000)
})

/** Returns the bond of a prover that has left to its account, and the amount to the caller: 0 if there is none. Fails while it is locked. */
export const withdrawBond = Effect.fnUntraced(function*(contracts: PaidContracts) {
  const { account: { address } } = contracts
  const registry = registryOf(contracts)
  const step = `withdrawing the bond of prover ${address}`
  const client = readerOf(payerOf(contracts))
  const [bond, unlocks] = yield* onL1Step(step, () => Promise.all([client.readContract({ ...registry, functionName: "bond" }), unlocksAt(contracts, client)]))
  if (unlocks === 0n) return 0n
  const call = { to: registry.address, data: encodeFunctionData({ abi: proverRegistryAbi, functionName: "withdraw", args: [address] }) }
  yield* sendOnce(contracts, step, call, async (client, blockNumber) => {
    const [unlocks, { timestamp }] = await Promise.all([unlocksAt(contracts, client, blockNumber), client.getBlock({ blockNumber })])
    if (unlocks > timestamp) throw new Error(`the bond is locked until ${new Date(Number(unlocks) * 1_000).toISOString()}: run this again then`)
    return unlocks === 0n ? undefined : 0n
  })
  return bond
})

/** Fills the protocol reserve up to an amount. Bounties and age bonuses are paid from it (ST-6, RW-6). Returns what it paid. */
export const fillReserve = (contracts: PaidContracts, amount: Wei) => {
  const vault = { address: contracts.deployment.vault, abi: rewardVaultAbi } as const
  const call = { to: vault.address, data: encodeFunctionData({ abi: rewardVaultAbi, functionName: "endow" }) }
  return sendOnce(contracts, "filling the protocol reserve", call, async (client, blockNumber) => {
    const held = await client.readContract({ ...vault, functionName: "protocolReserve", blockNumber })
    return held < amount ? amount - held : undefined
  })
}

/** Fills the settlement fund up to an amount (RW-11). Returns what it paid. The contracts must have a fund. */
export const fillSettlementFund = (contracts: PaidContracts, amount: bigint): Effect.Effect<bigint, L1StepFailed> => {
  const vault = { address: contracts.deployment.vault, abi: rewardVaultAbi } as const
  const call = { to: vault.address, data: encodeFunctionData({ abi: rewardVaultAbi, functionName: "fundSettlement" }) }
  return sendOnce(contracts, "paying the advance into the settlement fund", call, async (client, blockNumber) => {
    const held = await client.readContract({ ...vault, functionName: "settlementFund", blockNumber })
    return held < amount ? amount - held : undefined
  })
}
