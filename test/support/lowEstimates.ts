/**
 * Stand-ins for a provider whose estimates are too low. No call of the model runs out of gas, so one with too little is
 * replaced by a call that reverts, and its receipt shows 63/64 of the limit, as after an inner call has run out.
 * At 0 percent, no limit is enough.
 * `test/rollup/deploy/LowEstimates.slow.test.ts` has the real thing on anvil.
 */
import { Effect, Option } from "effect"
import { encodeFunctionData } from "viem"
import { checkpointRegistryAbi } from "../../src/chains/l1/contracts/abi.ts"
import { estimateBehind } from "../../src/domain/outbox/TransactionSize.ts"
import { transactionOf } from "../../src/laboratory/ModelTransaction.ts"
import { stubOf } from "./stub.ts"

/** For a node. Under Amsterdam, a receipt may show only 70 % as used. */
export const lowEstimates = (l1, percent, usedPercent = 98n) => {
  const starved = new Map()
  return stubOf(l1, {
    dryRun: (call) => Effect.map(l1.dryRun(call), (gas) => gas * percent / 100n),
    dryRunSigned: ({ raw }) => Effect.succeed(estimateBehind(transactionOf(raw).gas)),
    sign: Effect.fnUntraced(function*(call, nonce, gas, fees) {
      if (percent > 0n && gas >= (yield* l1.dryRun(call))) return yield* l1.sign(call, nonce, gas, fees)
      const signed = yield* l1.sign({ kind: "announce" }, nonce, gas, fees)
      starved.set(signed.hash, { gasUsed: gas * usedPercent / 100n })
      return signed
    }),
    ranOutOfGas: ({ hash }) => Effect.succeed(percent > 0n && starved.has(hash)),
    receipt: (hash) => Effect.map(l1.receipt(hash), Option.map((receipt) => ({ ...receipt, ...starved.get(hash) })))
  })
}

const reverting = { data: encodeFunctionData({ abi: checkpointRegistryAbi, functionName: "installSuccessor" }) }

/**
 * For a `TxManager`. `usedOf` gets a transaction and its limit, and returns the gas with which it reverts, if it does.
 * The account's `reverted` lists those transactions.
 */
export const spoiling = (account, estimateOf, usedOf) => {
  const reverted = new Map()
  return {
    ...account,
    reverted,
    estimateGas: (transaction) => Effect.map(account.estimateGas(transaction), estimateOf),
    sign: Effect.fnUntraced(function*(transaction, bid) {
      const gasUsed = yield* usedOf(transaction, bid.gas)
      if (gasUsed === undefined) return yield* account.sign(transaction, bid)
      const signed = yield* account.sign({ ...reverting, nonce: transaction.nonce }, bid)
      reverted.set(signed.hash, { gasUsed })
      return signed
    }),
    receipt: (hash) => Effect.map(account.receipt(hash), (receipt) => ({ ...receipt, ...reverted.get(hash) }))
  }
}

export const starving = (account, percent) =>
  spoiling(account, (gas) => gas * percent() / 100n, (transaction, limit) => {
    const needed = Effect.orElseSucceed(account.estimateGas(transaction), () => 0n)
    return Effect.map(needed, (gas) => limit < gas || percent() === 0n ? limit * 63n / 64n : undefined)
  })
