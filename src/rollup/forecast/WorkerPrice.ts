/**
 * Derives the price of prover gas from what a worker costs.
 *
 * The cost of one proof would be too little: provers keep spare workers for backlogs and redundant proofs, and do not
 * get the reserve's share of the fees. So the price pays for all the workers that the forecast counts.
 *
 * Example: a worker costs 0.001 ETH an hour, and proves 5 billion gas in that time. One proof then costs 0.0002 gwei
 * for each unit of gas, and the price is 0.00047 gwei.
 */
import type { RewardShares } from "../../domain/contracts/Rewards.ts"
import { roundedUp } from "../../domain/fees/CostRise.ts"
import { proofsOfEach, type ProofSpeed, provingTime, workerLoad } from "../../domain/source/Sizing.ts"

const hour = 3_600_000

/**
 * Returns the price per unit of prover gas that pays for the workers, in wei.
 * It assumes half-full batches. The settlement fund pays the fixed cost of emptier ones.
 *
 * @param hourlyCost of one worker, in wei
 */
export const priceForWorkers = (
  hourlyCost: bigint,
  speed: ProofSpeed,
  blockGas: number,
  shares: RewardShares
): bigint => {
  const gas = Math.ceil(blockGas / 2)
  const paidTime = Math.ceil((provingTime(speed, gas) + speed.mergeTime) * proofsOfEach / workerLoad)
  const divisor = BigInt(hour) * BigInt(gas) * BigInt(10_000 - shares.reserve)
  return roundedUp((hourlyCost * BigInt(paidTime) * 10_000n + divisor - 1n) / divisor)
}
