/** The provers' price reaches the chain's users, by the steps of the example's README. */
import { Effect } from "effect"
import assert from "node:assert/strict"
import { formatGwei, parseAbi, parseGwei } from "viem"
import { say } from "../sp1/tools.ts"
import { payment, until } from "./settling.ts"
import { wait } from "./tools.ts"

const floor = parseGwei("0.001")

/** Proving costs twice the floor, and one prover's flag raises the price within seconds. */
export const dearProofs = {
  rollup: {
    market: {
      highestBaseFee: "100 gwei",
      verifierGas: { update: 280_000 },
      ledRuns: false,
      minPot: "0 ETH",
      signalIdle: "0 seconds"
    },
    parameters: { signalEpoch: "20 seconds", signalCap: "100 %", minUpdates: 1 }
  },
  source: { signalDelay: "10 seconds" },
  flagging: { provingCost: String(2n * floor), flagAfter: "1 second" }
}

/** What a transfer pays beyond its gas and L1's data. */
const operatorFeeOfTransfer = Effect.fnUntraced(function*(l2) {
  const { blockNumber, effectiveGasPrice, gasUsed, l1Fee } = yield* l2.mined(
    l2.sendTransaction({ to: payment.to, gas: 21_000n })
  )
  const balanceAt = (at) => wait(l2.getBalance({ address: l2.account.address, blockNumber: at }))
  return (yield* balanceAt(blockNumber - 1n)) - (yield* balanceAt(blockNumber)) - gasUsed * effectiveGasPrice - l1Fee
})

export const passPriceOn = Effect.fnUntraced(function*({ run, urls }, { l2Chain, owner, system }, { l2 }, post) {
  assert.equal(yield* operatorFeeOfTransfer(l2), 0n)
  const readCost = async () => (await fetch(`${post}/l2-gas-cost`)).json()
  const { proving } = yield* until("the provers have raised the price", readCost, {
    holds: (cost) => BigInt(cost.proving ?? 0) > floor
  })
  say(`the provers have raised the price from 0.001 to ${formatGwei(BigInt(proving))} gwei`)

  const { stdout } = yield* run(`node fee.ts ${post} ${urls[0]} ${system.address}`)
  const { data, to } = JSON.parse(stdout.trim().split("\n").at(-1))
  yield* owner.mined(owner.sendTransaction({ to, data }))
  const l1Block = {
    ...l2Chain.contracts.l1Block,
    abi: parseAbi(["function operatorFeeScalar() view returns (uint32)"])
  }
  const scalar = yield* until("the chain has the new fee", l2.read(l1Block, "operatorFeeScalar"), {
    holds: (seen) => seen > 0
  })
  const paid = yield* operatorFeeOfTransfer(l2)
  assert.equal(paid, 21_000n * 100n * BigInt(scalar))
  assert.ok(paid > 21_000n * floor && stdout.includes(`setOperatorFeeScalars(${scalar}, 0)`))
  say(`the owner has sent the printed call, and a transfer now pays ${formatGwei(paid)} gwei more`)
})
