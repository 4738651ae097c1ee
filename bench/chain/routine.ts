/**
 * The acts in which all programs work: agreement, price, pace and payments.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { Effect } from "effect"
import { readRoot } from "../ethereum/readRoot.ts"
import { type Act, differing, none, some } from "./Act.ts"
import { four, transactionsPerBlock } from "./Comet.ts"
import { until } from "./Programs.ts"

export const agreement: Act = async (network, { batches }) => {
  const { comet, contracts } = network
  const { client, join } = contracts
  await until(
    "a raised multiplier",
    async () => (await network.batches(1, 1)).some(({ header }) => header.signalMultiplier > 1_000_000n)
  )
  // The reorganisation takes back a checkpoint, with its payment.
  const head = await contracts.head()
  await until("a checkpoint", async () => await contracts.head() > head)
  await client.request({ method: "anvil_reorg", params: [4, []] } as never)
  await network.settleMore()
  await until(`${batches} settled batches`, async () => await contracts.tip() >= batches, 240 + 3 * batches)

  const tip = await contracts.tip()
  const ledgers = await Promise.all(four.map((i) => network.ledger(i, tip)))
  const settled = (await network.batches(1, 1)).slice(0, tip)
  // An update that catches up may end between two checkpoints, where no bridge can read.
  const checkpointed = (await contracts.checkpoints()).findLast(({ number }) => number <= tip)!
  const { header, height } = settled[Number(checkpointed.number) - 1]!
  const { root } = await Effect.runPromise(
    Effect.provide(readRoot({ deployment: join, url: network.url("l1") }, header), NodeServices.layer)
  )
  return [
    some("settled", tip, "batches", batches),
    some("multipliers", new Set(settled.map((batch) => batch.header.signalMultiplier)).size, "values", 2),
    none("ledgers-differ", Math.max(...ledgers.map((ledger) => differing(ledger, ledgers[0]!))), "headers"),
    some("app-hash-read-on-l1", Number(root === await comet.appHashAfter(height)), "roots")
  ]
}

export const fullBatches: Act = async (network, size) => {
  const { comet, contracts } = network
  const { blockGas, price } = contracts.join.rollup
  await comet.send(transactionsPerBlock * (size.fullBatches + 30))
  const first = (await network.batches(1, await contracts.tip())).at(-1)!.header.number + 6
  await until(
    "the full batches",
    async () => await contracts.tip() >= first + size.fullBatches,
    240 + 3 * size.fullBatches
  )
  const headers = (await network.batches(1, first)).slice(0, size.fullBatches).map(({ header }) => header)
  const exact = headers.filter(({ proverFees, signalMultiplier }) =>
    proverFees * 1_000_000n === blockGas * price.floor * signalMultiplier
  )
  return [some("full-at-floor-times-multiplier", exact.length, "batches", size.fullBatches)]
}

export const slowL1: Act = async (network, { slots }) => {
  const { contracts, contracts: { client } } = network
  // The run's `signalDelay` is too short for such blocks. This puts L1's final time ahead of the chain's.
  await contracts.passTime(600)
  await client.mine({ blocks: 6 })
  await client.setIntervalMining({ interval: 12 })
  const before = await client.getBlockNumber()
  const made: Array<number> = []
  let late = 0
  for (let slot = 1; slot <= slots; slot++) {
    await until("an L1 block", async () => await client.getBlockNumber() >= before + BigInt(slot))
    const head = await contracts.head()
    late = Math.max(late, (made.at(-2) ?? 0) - head)
    made.push((await network.batches(1, head)).at(-1)!.header.number)
  }
  const used = new Set(
    (await contracts.checkpoints()).map(({ blockNumber }) => blockNumber).filter((block) => block > before)
  )
  // A deposit into the settlement fund takes an L1 block of its own.
  const deposits = new Set(await contracts.depositBlocksAfter(before)).difference(used)
  await client.setIntervalMining({ interval: 1 })
  return [
    some("slots-with-checkpoint", used.size, `of ${slots} L1 blocks`, slots - deposits.size),
    { id: "waiting-beyond-two-slots", value: late, unit: "batches", atMost: contracts.join.rollup.checkpointInterval }
  ]
}

/** Stops the chain, so that no payment is on its way. It must be the last act. */
export const books: Act = async (network) => {
  const { comet, contracts, programs } = network
  // Two nodes without peers stop the chain. They must still answer, because a validator asks its node before it signs.
  await programs.kill("comet0", "comet2")
  for (const i of [0, 2]) comet.start(i, true)
  await until("the last checkpoint", async () => {
    const head = await contracts.head()
    const tip = await contracts.tip()
    const next = await Promise.all(
      [0, 1, 2].map((i) => network.batches(i, head + contracts.join.rollup.checkpointInterval))
    )
    return head === tip && next.filter(({ length }) => length > 0).length < 2
  })
  return [
    none("fees-paid-less-certified", Math.abs(Number(await contracts.feesOverpaid())), "wei"),
    none("needless-deposits", await contracts.needlessDeposits((block) => network.offeredBy(block)), "deposits"),
    none("paid-twice", await contracts.blocksPaidTwice(), "batches")
  ]
}
