/** A whole node that buys each proof from a STAND-IN service, beside nodes that prove for themselves. */
import { Duration, Effect, Layer } from "effect"
import { noMarketRules } from "../../../src/domain/contracts/MarketRules.ts"
import { defaultParameters, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { layerNetwork } from "../../../src/laboratory/MemoryGossip.ts"
import { makeOperator } from "../../../src/laboratory/Simulation.ts"
import { ProvingFailed } from "../../../src/proofs/ProofSystem.ts"
import { Purse } from "../../../src/proofs/Purse.ts"
import { openPurchases, Purchases } from "../../../src/prover/store/Purchases.ts"
import { accounts, connected, settledTo } from "./sharingNodes.ts"
import { said, worldOf } from "./world.ts"

export const gwei = 10n ** 9n

/** About half of what each proof earns. */
export const usualPrices = { block: 20_000n * gwei, merge: 5_000n * gwei, submission: 30_000n * gwei }

/** A merge takes half as long as a block, and the final proof as long. */
const machine = ([seconds, capacity], seed) => ({
  seed,
  capacity,
  jitter: 0.2,
  blockTime: () => Duration.seconds(seconds),
  mergeTime: Duration.seconds(seconds / 2),
  submissionTime: Duration.seconds(seconds)
})

/** A node with the product's defaults, which needs so many seconds for a block, and has so many workers. */
const nodeOf = (i, speed, { proofs, seed = "", ...more } = {}) =>
  makeOperator({
    name: `prover-${i}`,
    account: accounts[i],
    proofs: { ...machine(speed, `${seed}${i}`), ...proofs },
    ...more
  })

export const startRival = (i, speed, more) =>
  Effect.tap(Effect.flatMap(nodeOf(i, speed, more), connected(i)), ({ start }) => start)

/**
 * Its `service` has the price of each kind of proof and of single blocks, its fault if it has one, and the proofs that
 * it has sold.
 */
export const startBuyer = Effect.fnUntraced(
  function*(speed, { atLoss = false, dailyBudget = 10n ** 18n, prices, ...more } = {}) {
    const service = { prices: { ...usualPrices, ...prices }, fault: undefined, loses: 0, sold: [], asked: 0 }
    const bought = (kind, make) => (...inputs) =>
      Effect.gen(function*() {
        yield* Effect.sleep("1 second")
        if (service.fault)
          return yield* new ProvingFailed({ subject: kind, reason: service.fault, retry: true, byService: true })
        const purse = yield* Purse
        const block = inputs[0].header?.number
        if (purse.latest() === undefined || block === service.loses) {
          service.asked++
          const cost = service.prices[block] ?? service.prices[kind]
          yield* purse.buy("an order", cost)
          service.sold.push({ kind, cost, block })
        }
        if (block !== service.loses) return yield* make(...inputs)
        yield* purse.conclude("lost")
        return yield* new ProvingFailed({ subject: kind, reason: "the order gave no proof", retry: true })
      })
    const programs = (model) => ({
      ...model,
      proveBlock: bought("block", model.proveBlock),
      merge: bought("merge", model.merge),
      proveForL1: bought("submission", model.proveForL1)
    })
    const node = yield* Effect.flatMap(nodeOf(0, speed, { ...more, programs }), connected(0))
    const book = yield* Effect.provideContext(openPurchases({ dailyBudget, atLoss }), node.ports)
    const start = Effect.provideService(node.start, Purchases, book)
    yield* start
    return { ...node, start, service, book }
  }
)

/** The proofs for which L1 has paid an account, by kind. A redundant proof counts once for each of its paid blocks. */
export const paidProofs = ({ account }) =>
  Effect.map(said("Credited"), (all) => {
    const kinds = all.filter((credit) =>
      credit.account === account && ["leaf", "merge", "submission", "redundancy"].includes(credit.kind)
    )
    return Object.groupBy(kinds, ({ kind }) => kind)
  })

/** A block comes every 12 seconds, and 8 blocks make an update. */
export const inMarket = ({ blocks, isLed = false, provers, seed = "buying" }) => {
  const market = isLed ? { market: { ...noMarketRules, updateBlocks: 8, leadTime: 600 } } : {}
  return Effect.provide(Layer.merge(
    worldOf(seed, {
      parameters: new ProtocolParameters({ ...defaultParameters, ...market }),
      provers: accounts.slice(0, provers),
      ledger: { blockTime: Duration.seconds(12), checkpointInterval: 8, length: blocks, demand: () => 8_000n },
      chain: { slot: Duration.seconds(12), emptyBlocks: Duration.seconds(12), gasPrice: 10n ** 7n }
    }),
    layerNetwork()
  ))
}

/**
 * Lets a buyer and its rivals settle some blocks. Returns how many proofs it has bought, and how many L1 has paid it
 * for.
 */
export const buyBeside = ({ blocks, buyer: speed, isLed, rivals, seed }) =>
  Effect.gen(function*() {
    const options = { seed, settling: { blocksPerUpdate: 8 } }
    for (const [i, each] of rivals.entries()) yield* startRival(i + 1, each, options)
    const buyer = yield* startBuyer(speed, options)
    yield* settledTo(blocks)
    return { bought: buyer.service.sold.length, paid: Object.values(yield* paidProofs(buyer)).flat().length }
  }).pipe(inMarket({ blocks, isLed, provers: rivals.length + 1, seed }))
