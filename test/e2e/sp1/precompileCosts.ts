/** What a block costs to prove if it spends its gas on one precompile. Each input is a sample, and not the worst one. */
import { Effect } from "effect"
import { concat, size, toHex } from "viem"
import { sourceAt, startChain } from "../evm/chain.ts"
import { startDrivenChain } from "../op-stack/DrivenChain.ts"
import { opEvmOn } from "../op-stack/inVm.ts"
import { alloc } from "../op-stack/traffic.ts"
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

const ofOpEvm = Effect.gen(function*() {
  const chain = yield* startDrivenChain(alloc)
  for (const transaction of transactions) yield* chain.makeBlock([transaction])
  yield* chain.finalize
  return yield* measure("op-evm", yield* opEvmOn(chain))
})

export const precompileBars = Effect.map(Effect.all([Effect.scoped(ofEvm), Effect.scoped(ofOpEvm)]), (bars) => bars.flat())
