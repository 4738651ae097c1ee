/** What a block costs to prove if it spends its gas on one precompile. Each input is a sample, and not the worst one. */
import { Effect } from "effect"
import assert from "node:assert/strict"
import { concat, size, toHex } from "viem"
import { sourceAt, startChain } from "../evm/chain.ts"
import { startDrivenChain } from "../op-stack/DrivenChain.ts"
import { opEvmOn } from "../op-stack/inVm.ts"
import { alloc, depositor } from "../op-stack/traffic.ts"
import { costBars } from "./costs.ts"
import { executeBlocks } from "./execute.ts"
import { samples } from "./precompiles.ts"
import { makeKeys, say } from "./tools.ts"

/** A creation that calls a precompile again and again, until it has less than 200,000 of its gas left. */
const repeat = ({ input, target }) => {
  const length = toHex(size(input), { size: 2 })
  // CODECOPY(0, 48, length), and then STATICCALL(gas, target, 0, length, 0, 0) in a loop that starts at byte 7.
  const copy = concat(["0x61", length, "0x60305f39"])
  const loop = concat(["0x5b5f5f61", length, "0x5f73", target, "0x5afa505a62030d4010600757", "0x00"])
  return { gas: 500_000n, data: concat([copy, loop, input]) }
}

const idle = { gas: 500_000n, data: "0x00" }
const transactions = [idle, idle, ...Object.values(samples).map(repeat)]

/** Block 2 calls nothing, so it shows the costs that every block has. */
const measure = Effect.fnUntraced(function*(name, program) {
  const fixed = yield* executeBlocks(program, 2, 2)
  const bars = [{ id: `${name}-small-block`, value: fixed.cycles, unit: "cycles" }]
  for (const [i, precompile] of Object.keys(samples).entries()) {
    say(`${name} executes calls of ${precompile}`)
    const run = yield* executeBlocks(program, 3 + i, 3 + i)
    const added = Object.fromEntries(["cycles", "gas", "proverGas"].map((field) => [field, run[field] - fixed[field]]))
    bars.push(...costBars(`${name}-${precompile}`, added))
    say(`  ${Math.round(added.cycles / added.gas)} cycles for each gas`)
  }
  return bars
})

const ofEvm = Effect.gen(function*() {
  const geth = yield* startChain({})
  for (const transaction of transactions) yield* Effect.promise(() => geth.makeBlock([transaction]))
  const keys = geth.programs.at("keys")
  makeKeys(keys, "evm", "--quick", "--genesis", geth.programs.at("genesis.json"))
  return yield* measure("evm", { keys, kind: "evm", source: yield* sourceAt(geth.url) })
})

/** A creation that logs three events as large as a token's `Transfer`. */
const logging = { gas: 80_000n, data: `0x${"5f5f5f60205fa3".repeat(3)}` }

/** Makes two empty blocks. The L1 origin of the second has 250 further receipts, which no L2 gas pays for. */
const followBusyL1 = Effect.fnUntraced(function*({ makeBlock, sendToL1 }) {
  for (let i = 0; i < 250; i++) yield* sendToL1(depositor, logging)
  const blocks = [yield* makeBlock([]), yield* makeBlock([])]
  assert.deepEqual(blocks.map(({ origin }) => origin.transactions.length), [1, 251])
  return blocks.map(({ number }) => Number(number))
})

const ofOpEvm = Effect.gen(function*() {
  const chain = yield* startDrivenChain(alloc)
  for (const transaction of transactions) yield* chain.makeBlock([transaction])
  const heights = yield* followBusyL1(chain)
  yield* chain.finalize
  const program = yield* opEvmOn(chain)
  const [quiet, busy] = yield* Effect.forEach(heights, (height) => executeBlocks(program, height, height))
  const receipts = { id: "op-evm-250-l1-receipts", value: busy.cycles - quiet.cycles, unit: "cycles" }
  return [...yield* measure("op-evm", program), receipts]
})

export const precompileBars = Effect.map(Effect.all([Effect.scoped(ofEvm), Effect.scoped(ofOpEvm)]), (bars) => bars.flat())
