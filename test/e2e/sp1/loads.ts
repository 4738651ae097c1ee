/** Measures what blocks cost to prove that spend their gas on one kind of work, and what a validator counts in them. */
import { Effect } from "effect"
import assert from "node:assert/strict"
import { evmWitnessCap } from "../../../src/domain/source/BatchCap.ts"
import { precompiles } from "../../../src/rollup/sources/CallCounter.ts"
import { sourceAt, startChain } from "../evm/chain.ts"
import { costlyAccounts, fullAccounts, load, loadNames } from "../evm/costlyWork.ts"
import { startDrivenChain } from "../op-stack/DrivenChain.ts"
import { opEvmOn } from "../op-stack/inVm.ts"
import { alloc, depositor } from "../op-stack/traffic.ts"
import { executeBlocks } from "./execute.ts"
import { makeKeys, say } from "./tools.ts"

const loadGas = 100_000n

const measureBlock = Effect.fnUntraced(function*(program, height, counters) {
  const { cycles, gas, proverGas } = yield* executeBlocks(program, height, height)
  const usage = yield* program.source.usage(yield* program.source.block(height), counters)
  return { cycles, gas, work: proverGas, usage }
})

/** What a block has beyond one without the load. */
const beyond = (name, without, block) => {
  const [cycles, gas, work] = ["cycles", "gas", "work"].map((field) => block[field] - without[field])
  const usage = Object.entries(block.usage).map(([counter, count]) => [counter, Number(count - without.usage[counter])])
  say(`  ${name}: ${work} of SP1's gas, and ${cycles} cycles, for ${gas} gas`)
  return { name, cycles, gas, work, usage: Object.fromEntries(usage.filter(([, count]) => count > 0)) }
}

/** Block 1 differs from later ones. Block 2 calls an empty contract, so it shows the costs that every block has. */
const transactionsOf = (names, mostGas) => ["idle", "idle", ...names].map((name) => load(name, loadGas, mostGas))

const measureLoads = Effect.fnUntraced(function*(program, names) {
  const counters = Object.keys(precompiles)
  const idle = yield* measureBlock(program, 2, counters)
  return yield* Effect.forEach(
    names,
    (name, i) => Effect.map(measureBlock(program, 3 + i, counters), (block) => beyond(name, idle, block))
  )
})

export const allLoads = loadNames.filter((name) => name !== "idle")

export const ofEvm = Effect.fnUntraced(function*(names, forks, accounts = {}) {
  const geth = yield* startChain({ alloc: { ...costlyAccounts, ...accounts }, forks, gasLimit: 100_000_000 })
  // Before Osaka, only the block limits a transaction's gas.
  const mostGas = "osakaTime" in forks ? BigInt(evmWitnessCap) : undefined
  for (const transaction of transactionsOf(names, mostGas)) yield* Effect.promise(() => geth.makeBlock([transaction]))
  const keys = geth.programs.at("keys")
  makeKeys(keys, "evm", "--quick", "--genesis", geth.programs.at("genesis.json"))
  return yield* measureLoads({ keys, kind: "evm", source: yield* sourceAt(geth.url) }, names)
}, Effect.scoped)

/** Creations that log three events as large as a token's `Transfer`, and a hundred without any topic or data. */
const l1Loads = {
  "l1-receipts": { count: 250, transaction: { gas: 80_000n, data: `0x${"5f5f5f60205fa3".repeat(3)}` } },
  "l1-empty-events": { count: 50, transaction: { gas: 120_000n, data: `0x${"5f5fa0".repeat(100)}` } }
}

/** Makes two empty blocks. The L1 origin of the second has further receipts, which no L2 gas pays for. */
const followBusyL1 = Effect.fnUntraced(function*({ makeBlock, sendToL1 }, { count, transaction }) {
  for (let i = 0; i < count; i++) yield* sendToL1(depositor, transaction)
  const blocks = [yield* makeBlock([]), yield* makeBlock([])]
  assert.deepEqual(blocks.map(({ origin }) => origin.transactions.length), [1, 1 + count])
  return blocks.map(({ number }) => Number(number))
})

export const ofOpEvm = Effect.fnUntraced(function*(names) {
  const chain = yield* startDrivenChain({ ...alloc, ...costlyAccounts })
  for (const transaction of transactionsOf(names)) yield* chain.makeBlock([transaction])
  const pairs = yield* Effect.forEach(Object.values(l1Loads), (each) => followBusyL1(chain, each))
  yield* chain.finalize
  const program = yield* opEvmOn(chain)
  const ofL1 = yield* Effect.forEach(
    Object.keys(l1Loads),
    Effect.fnUntraced(function*(name, i) {
      const [quiet, busy] = yield* Effect.forEach(
        pairs[i],
        (height) => measureBlock(program, height, ["L1_RECEIPT_KIB"])
      )
      return { ...beyond(name, quiet, busy), gas: 0 }
    })
  )
  return [...yield* measureLoads(program, names), ...ofL1]
}, Effect.scoped)

/** Osaka has made MODEXP dearer, and has capped a transaction's gas. */
const differsBeforeOsaka = (name) => name.startsWith("modexp") || name === "deep-stores"

/** The loads of each schedule, by its file in `examples/sp1/programs`. */
export const measureAllLoads = Effect.gen(function*() {
  say("evm executes each load")
  const evm = yield* ofEvm(allLoads, {})
  say("evm executes what differs before Osaka")
  const earlier = yield* ofEvm(allLoads.filter(differsBeforeOsaka), { osakaTime: undefined })
  say("evm executes each load under Amsterdam")
  const amsterdam = yield* ofEvm(allLoads, { amsterdamTime: 0 }, fullAccounts(65_536))
  say("op-evm executes each load")
  return {
    "evm/schedule.json": evm,
    "evm/schedule-before-osaka.json": [...evm.filter(({ name }) => !differsBeforeOsaka(name)), ...earlier],
    "evm/schedule-amsterdam.json": amsterdam,
    "op-evm/schedule.json": yield* ofOpEvm(allLoads)
  }
})
