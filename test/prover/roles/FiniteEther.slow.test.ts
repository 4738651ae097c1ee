/** Whole nodes with their default limits, on an L1 that charges what Amsterdam does. */
import { Context, Duration, Effect, Layer, Ref, Stream } from "effect"
import { describe, expect } from "vitest"
import { layerNetwork, MemoryNetwork } from "../../../src/laboratory/MemoryGossip.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { consensusAccount, sendAs } from "../../../src/laboratory/ModelConsensus.ts"
import { blockIn, defaultModelLedger, headerIn, ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import { modelBlockProof } from "../../../src/laboratory/ModelProofs.ts"
import { makeOperator, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { ProofGossip } from "../../../src/prover/gossip/ProofGossip.ts"
import { TreePlanner } from "../../../src/prover/roles/planner/TreePlanner.ts"
import { alarmsOf, paidBlocks, tip } from "../../laboratory/simulation/sharingNodes.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { auditOf, deedsOf, worldOf } from "../../laboratory/simulation/world.ts"

const gwei = 10n ** 9n
/** An update of two blocks takes 454,000 gas, and earns a lone prover about 700,000 gwei. */
const price = { ...defaultModelLedger.price, floor: 50n * gwei, demand: false, backlogStep: 0n }

const story = (name, { baseFee = gwei, blocks = 2, every = 20, funds, ...chain }, steps) => {
  const world = worldOf(name, {
    endowment: 0n,
    funds,
    ledger: { blockTime: Duration.seconds(every), length: blocks, price, demand: () => 8_000n },
    chain: {
      emptyBlocks: Duration.seconds(12),
      fork: "Amsterdam",
      gasPrice: baseFee,
      baseFeeOf: (all) => all,
      ...chain
    }
  })
  virtual(name, () => Effect.provide(Effect.scoped(Effect.gen(steps)), Layer.merge(world, layerNetwork())))
}

const start = Effect.fnUntraced(function*({ funds = 10n ** 18n, number = 1, settling, ...more } = {}) {
  const node = yield* makeOperator({
    name: `prover-${number}`,
    account: simulatedAccount(number),
    settling: { blocksPerUpdate: 2, maxBlocks: 2, confirmations: 1, ...settling },
    l1Poll: "6 seconds",
    tick: "3 seconds",
    ...more
  })
  yield* Ref.set(node.line.funds, funds)
  yield* Effect.provideService(node.start, ProofGossip, yield* (yield* MemoryNetwork).join(node.name))
  return node
})

const updates = ModelChain.use(({ blocks }) =>
  Effect.map(blocks, (all) => {
    return all.flatMap(({ transactions }) => transactions).filter(({ transaction }) =>
      transaction.call.kind === "update"
    )
  })
)

describe("RW-5: an account with the gas for four updates", () => {
  const funds = 2_000_000n * gwei

  story("settles six from its own earnings", { blocks: 12 }, function*() {
    yield* start({ funds })
    yield* pass("5 minutes")
    expect(yield* tip).toBe(12)
  })

  story("spends nothing on a claim that pays another account, and names its credit", { blocks: 8 }, function*() {
    const node = yield* start({ funds, provider: (l1) => ({ ...l1, payee: Effect.succeed(simulatedAccount(9)) }) })
    yield* pass("3 minutes")
    expect(yield* deedsOf(node.account)).toEqual(["update to 2", "update to 4", "update to 6"])
    const { claimable } = (yield* auditOf(node)).own
    expect(claimable).toBeGreaterThan(funds)
    const { value: alarms } = yield* Stream.runHead(node.alarms.changes)
    expect(Object.fromEntries(alarms.map(({ cause }) => [cause._tag, cause.credit])))
      .toEqual({ AccountLow: claimable, AccountEmpty: claimable })
  })
})

describe("ND-3: if the suggested tip would make a loss", () => {
  const baseFee = gwei / 20n
  const suggested = 2n * gwei
  for (const relay of [false, true]) {
    for (const [wanted, paidTip, seconds] of [[1n, baseFee / 8n, 70], [suggested, suggested, 150]]) {
      const name = `an update tips ${paidTip} where builders want ${wanted}${relay ? ", through a relay" : ""}`
      story(name, { baseFee, relay, tips: { suggested, wanted } }, function*() {
        yield* start()
        yield* pass(seconds)
        expect((yield* updates).map(({ gasUsed, paid }) => paid / gasUsed - baseFee)).toEqual([paidTip])
      })
    }
  }
})

describe("RW-9: where debts would exceed `maxLoss`, an alarm names two cures", () => {
  const settling = { maxLoss: 600_000n * gwei, patience: "10 seconds" }

  story("the team funds the vault", { funds: 0n }, function*() {
    const node = yield* start({ settling, tick: "20 seconds" })
    yield* pass("6 minutes")
    expect([yield* tip, yield* alarmsOf(node)]).toEqual([0, expect.arrayContaining(["VaultShort"])])
    yield* sendAs(consensusAccount, { kind: "fund", amount: 800_000n * gwei })
    yield* pass("2 minutes")
    expect([yield* tip, yield* alarmsOf(node)]).toEqual([2, []])
  })

  story("the node states what the vault owes it, until the vault has credited that", { funds: 0n }, function*() {
    const node = yield* start()
    yield* pass("6 minutes")
    const before = (yield* auditOf(node)).own
    expect(before.owed).toBeGreaterThan(0n)
    yield* sendAs(consensusAccount, { kind: "fund", amount: 800_000n * gwei })
    yield* pass("1 minute")
    expect((yield* auditOf(node)).own).toMatchObject({ owed: 0n, credited: before.credited + before.owed })
  })

  story("the operator raises the limit", { funds: 0n }, function*() {
    yield* start({ settling: { ...settling, maxLoss: settling.maxLoss + 220_000n * gwei } })
    yield* pass("2 minutes")
    expect(yield* tip).toBe(2)
  })
})

story("OC-2: five provers without a bond all get paid", { baseFee: gwei / 100n, blocks: 10, every: 5 }, function*() {
  // Without a bond, no hint counts, and the first proof wins. Each is the fastest at some blocks.
  const nodes = yield* Effect.forEach([1, 2, 3, 4, 5], (number) => {
    const proofs = {
      capacity: 4,
      blockTime: ({ header }) => Duration.seconds(header.number % 5 === number - 1 ? 1 : 9)
    }
    return start({ number, proofs, settling: { blocksPerUpdate: 10, maxBlocks: 10 } })
  })
  yield* pass(90)
  for (const node of nodes) expect(yield* paidBlocks(node)).toHaveLength(2)
})

describe("OC-2: after a restart, beside four new payees", () => {
  const offer = Effect.fnUntraced(function*({ roles }, number, payee) {
    const rollup = yield* (yield* ModelLedger).rollup
    const proof = modelBlockProof(blockIn(rollup, number - 1), headerIn(rollup, number), simulatedAccount(payee))
    yield* Context.get(roles, TreePlanner).offer({ proof })
  })
  const withoutReputation = (l1) => ({ ...l1, reputationOf: () => Effect.succeed({ reputation: 0n, updates: 0n }) })

  for (const [name, provider, paid] of [
    ["is used", undefined, [1, 2, 3]],
    ["needs a reputation", withoutReputation, [1, 2]]
  ]) {
    story(`a paid stranger's proof ${name}`, { baseFee: gwei / 100n, blocks: 8, every: 1 }, function*() {
      const node = yield* start({ provider, proofs: { capacity: 8, blockTime: () => Duration.minutes(1) } })
      yield* pass(10)
      for (const number of [1, 2]) yield* offer(node, number, 9)
      yield* pass(20)
      yield* Effect.all([node.stop, node.start, pass(10)])
      for (const number of [5, 6, 7, 8]) yield* offer(node, number, 10 + number)
      yield* offer(node, 3, 9)
      yield* pass(120)
      expect([yield* tip, yield* paidBlocks({ account: simulatedAccount(9) })]).toEqual([8, paid])
    })
  }
})
