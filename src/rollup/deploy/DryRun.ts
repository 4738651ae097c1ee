/**
 * Tries a deployment without sending it. So a constructor's refusal, too little ether, or a provider's fee cap
 * is known before anything is spent.
 */
import { Clock, Effect, Result } from "effect"
import { max, sumAll } from "effect/BigInt"
import { type Hex, type PublicClient, size } from "viem"
import { explainNoBid, limitsOf } from "../../chains/l1/account/Bidding.ts"
import { probeFeeCap, explainFeeCap } from "../../chains/l1/account/FeeCap.ts"
import { readOtherSpendings } from "../../chains/l1/account/GasBudget.ts"
import { describeRevert } from "../../chains/l1/Calls.ts"
import { attempt, DeploymentFailed, reasonOf } from "../../chains/l1/contracts/DeploymentFailed.ts"
import { type L1Client, l1Reader } from "../../chains/l1/L1Client.ts"
import { fetchGasMarket } from "../../chains/l1/account/L1Account.ts"
import { ether, roughEther } from "../../domain/Ether.ts"
import { type Address, toAddress } from "../../domain/Hash.ts"
import { bidFor, marketWithin, worstCostOf } from "../../domain/outbox/Bid.ts"
import { gasLimit } from "../../domain/outbox/TransactionSize.ts"
import type { Creation, Creator } from "../creation/ContractCreation.ts"
import { transienceOf } from "../../platform/errors/Transient.ts"

/** What creations cost. */
export interface CreationCost {
  /** Number of contracts that L1 does not have yet. */
  readonly contracts: number
  readonly gas: bigint
  /** The cost at L1's current gas price. */
  readonly wei: bigint
  readonly baseFee: bigint
  readonly priorityFee: bigint
  /**
   * The creator's limit, or else twice the first offer, so that a transaction can be replaced, up to the default limit.
   */
  readonly maxFeePerGas: bigint
  readonly balance: bigint
  /** The balance that the creations and the payments need, with room for a rising price of gas. */
  readonly needed: bigint
  /** Present if the account has less. */
  readonly shortfall?: DeploymentFailed
}

/** The contracts that a creation finds on L1, if all before it have succeeded. */
type Earlier = Array<{ readonly address: Address; readonly code: Hex }>

/**
 * Makes a request with a state override for the earlier contracts. Fails if it reverts. Returns undefined after any
 * other error, because overrides are not part of the standard, and a provider may not support them.
 */
const ifSupported = <A>(step: string, request: () => Promise<A>): Effect.Effect<A | undefined, DeploymentFailed> =>
  Effect.catch(
    Effect.tryPromise({ try: request, catch: (error) => error }),
    (error) =>
      describeRevert(error) === undefined
        ? Effect.undefined
        : Effect.fail(new DeploymentFailed({ step, reason: reasonOf(error) }))
  )

/** Simulates a creation. Returns its gas and its code, as far as the provider gives them. */
const tryCreation = Effect.fnUntraced(
  function*(client: PublicClient, { data, name }: Creation, earlier: Earlier | undefined) {
    const step = `trying ${name}`
    if (earlier?.length === 0) {
      const [gas, { data: code }] = yield* attempt(
        step,
        () => Promise.all([client.estimateGas({ data }), client.call({ data })])
      )
      return { gas, code }
    }
    const stateOverride = earlier && [...earlier]
    const called = stateOverride && (yield* ifSupported(step, () => client.call({ data, stateOverride })))
    // A failed estimate says nothing: the provider may have refused or ignored the earlier contracts.
    const estimate = (more: { stateOverride?: Earlier }) =>
      Effect.orElseSucceed(attempt(step, () => client.estimateGas({ data, ...more })), () => undefined)
    const gas = (stateOverride && (yield* estimate({ stateOverride }))) ?? (yield* estimate({}))
    return { gas, code: called?.data }
  }
)

/** Estimates the gas of each creation. Those that L1 cannot estimate count by their size. */
const estimateAll = Effect.fnUntraced(function*(client: PublicClient, creations: ReadonlyArray<Creation>) {
  let earlier: Earlier | undefined = []
  const known = { gas: [] as Array<bigint>, bytes: 0n }
  const unknown: Array<Creation> = []
  for (const creation of creations) {
    const { code, gas }: Effect.Success<ReturnType<typeof tryCreation>> = yield* tryCreation(client, creation, earlier)
    earlier = code === undefined ? undefined : earlier && [...earlier, { address: creation.address, code }]
    if (gas === undefined) unknown.push(creation)
    else Object.assign(known, { gas: [...known.gas, gas], bytes: known.bytes + BigInt(size(creation.data)) })
  }
  if (unknown.length === 0) return known.gas
  const names = unknown.map(({ name }) => name).join(", ")
  yield* Effect.logWarning(
    `L1's provider cannot estimate ${names} before the other contracts exist, so the cost is approximate`
  )
  return [...known.gas, ...unknown.map(({ data }) => BigInt(size(data)) * sumAll(known.gas) / known.bytes)]
})

/**
 * Simulates the creations that L1 does not have yet, and compares their cost with the account's limits. Too little
 * ether is no failure here, so that a team can see a deployment before it has funded the account.
 *
 * @param payments what the account pays afterwards, in wei
 */
export const measureCost = Effect.fn("measureCost")(function*(
  by: Creator,
  creations: ReadonlyArray<Creation>,
  payments: bigint
): Effect.fn.Return<CreationCost, DeploymentFailed, L1Client> {
  const client = yield* l1Reader
  const { address } = by.account
  const next = yield* attempt("asking L1 for the account's nonce", () => client.getTransactionCount({ address }))
  const missing = creations.filter(({ nonce }) => nonce >= next)
  const estimates = yield* estimateAll(client, missing)
  const gas = sumAll(estimates)

  const step = "comparing the cost with the account's balance"
  const [market, balance] = yield* attempt(
    step,
    () => Promise.all([fetchGasMarket(client), client.getBalance({ address })])
  )
  const spendings = yield* Effect.mapError(
    readOtherSpendings(by.budget, { account: toAddress(address), nonce: next }),
    (error) => new DeploymentFailed({ step: error.step, reason: error.reason, ...transienceOf(error) })
  )
  const limits = limitsOf(by)
  const { baseFee, priorityFee } = marketWithin(limits, market)
  const wei = gas * (baseFee + priorityFee)
  const cost = { contracts: missing.length, gas, wei, baseFee, priorityFee, balance }
  // All creations count as one transaction here. They need not fit into one block.
  const funds = { now: yield* Clock.currentTimeMillis, market: { baseFee, priorityFee }, balance, spendings }
  const bid = bidFor(limits, funds, { gas, value: payments })
  if (Result.isFailure(bid)) {
    const hold = bid.failure
    if (hold._tag !== "AccountEmpty") {
      return yield* new DeploymentFailed({ step, reason: explainNoBid(hold, address), isTransient: true })
    }
    const { needed } = hold
    const reason = `${address} has ${ether(balance)}, and needs ${roughEther(needed)}, with room for a rising gas ` +
      `price. At the present price, it pays ${roughEther(wei + payments)}. Send it ether, and run the command again`
    return { ...cost, maxFeePerGas: limits.maxFeePerGas, needed, shortfall: new DeploymentFailed({ step, reason }) }
  }
  const largest = gasLimit(estimates.reduce((most, each) => max(most, each), 0n), market.blockGasLimit)
  const cap = yield* probeFeeCap(by, largest, baseFee + priorityFee)
  if (cap !== undefined) {
    const reason = explainFeeCap(cap, largest, baseFee + priorityFee)
    return yield* new DeploymentFailed({ step: "checking the fee of the largest contract", reason, isTransient: true })
  }
  const doubled = 2n * bid.success.fees.maxFeePerGas
  const maxFeePerGas = by.maxFeePerGas === undefined && doubled < limits.maxFeePerGas ? doubled : limits.maxFeePerGas
  return { ...cost, maxFeePerGas, needed: worstCostOf(bid.success) + payments }
})

/** Fails unless the account can pay for the creations. */
export const rehearse = (by: Creator, creations: ReadonlyArray<Creation>, payments: bigint) =>
  Effect.tap(measureCost(by, creations, payments), ({ shortfall }) => shortfall ?? Effect.void)
