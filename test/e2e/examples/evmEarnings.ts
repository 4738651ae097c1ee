/**
 * What the provers of a chain of geth must earn. It is computed from geth's blocks and the manual's rules, without
 * lignum's code.
 */
import { max, min } from "effect/BigInt"
import assert from "node:assert/strict"
import { decodeFunctionData } from "viem"
import { plainCall } from "../../../src/chains/l1/Calls.ts"
import { stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { creditKinds } from "../../../src/domain/contracts/Rewards.ts"

/** Compares each batch with geth's blocks, and returns the witnesses, with the gas that geth states. */
export const readBatches = async (ledger, geth, start, count) => {
  const batches = []
  for (let number = 1, next = BigInt(start) + 1n; number <= count; number++) {
    const witness = await (await fetch(`${ledger}/witness?block=${number}`)).json()
    const last = await geth.getBlock({ blockHash: witness.header.transactionsRoot })
    let gas = 0n
    for (; next <= last.number; next++) gas += (await geth.getBlock({ blockNumber: next })).gasUsed
    assert.partialDeepStrictEqual(witness.header, {
      stateRoot: last.stateRoot,
      proverGasUsed: String(gas),
      hashing: "keccak256"
    })
    batches.push({ ...witness, gas, fees: gas * BigInt(witness.header.proverPrice) })
  }
  return batches
}

/**
 * What the updates on L1 must have earned each account, by RW-2 to RW-4 and RW-11. `credits` only say who has proven a
 * batch again.
 */
export const earningsByTheRules = async (l1, address, { market, shares }, batches, credits) => {
  const earned = []
  // The fund adds no more than the batches of a checkpoint lack together.
  const allowance = { number: 0n, fees: 0n, left: 0n }
  let deployedIn = 0n
  while (await l1.getCode({ address, blockNumber: deployedIn }) === undefined) deployedIn++
  let updatedAt = (await l1.getBlock({ blockNumber: deployedIn })).timestamp
  for (
    const event of await l1.getContractEvents({
      address,
      abi: stateUpdateAbi,
      eventName: "StateUpdated",
      fromBlock: 0n
    })
  ) {
    const { from, input } = await l1.getTransaction({ hash: event.transactionHash })
    const { baseFeePerGas, timestamp } = await l1.getBlock({ blockNumber: event.blockNumber })
    const { checkpoints, leaves, mergers } = decodeFunctionData({ abi: stateUpdateAbi, data: plainCall(input) }).args
      .find((
        each
      ) => each.leaves)
    const settled = batches.slice(Number(event.args.fromNumber), Number(event.args.toNumber))
    const part = timestamp - updatedAt >= market.updateInterval ? 1 : Math.min(settled.length / market.updateBlocks, 1)
    const newMergers = mergers.slice(-settled.length)
    const paidMergers = market.leadTime && new Set(newMergers).size === 1 ? newMergers.slice(0, 1) : newMergers
    const forCredits = market.leadTime ? 2_900 * Math.max(paidMergers.length - 1, 0) : 0
    const gas = Math.floor(part * market.refundUpdateGas) + settled.length * market.refundBlockGas + forCredits
    earned.push({ account: from, kind: "refund", amount: BigInt(gas) * baseFeePerGas })
    updatedAt = timestamp
    for (const { number, totalProverFees } of checkpoints.filter((each) => each.number > allowance.number)) {
      const lack = (number - allowance.number) * market.minPot - (totalProverFees - allowance.fees)
      Object.assign(allowance, { number, fees: totalProverFees, left: allowance.left + max(lack, 0n) })
    }
    let forMerges = 0n
    for (const [i, { prover }] of leaves.slice(-settled.length).entries()) {
      const { fees, header } = settled[i]
      const topUp = min(max(market.minPot - fees, 0n), allowance.left)
      allowance.left -= topUp
      const share = (points) => (fees + topUp) * BigInt(points) / 10_000n
      earned.push({
        account: prover.toLowerCase(),
        kind: "leaf",
        amount: share(shares.leaf + (mergers.length === 0 ? shares.merge : 0))
      })
      forMerges += share(shares.merge)
      earned.push({ account: from, kind: "submission", amount: share(shares.submission) })
      const again = credits.find(({ args }) =>
        creditKinds[args.kind] === "redundancy" && Number(args.number) === header.number
      )
      if (again)
        earned.push({ account: again.args.account.toLowerCase(), kind: "redundancy", amount: share(shares.redundancy) })
    }
    for (const merger of paidMergers)
      earned.push({ account: merger.toLowerCase(), kind: "merge", amount: forMerges / BigInt(paidMergers.length) })
  }
  return earned
}
