/** The laboratory has the defaults and the costs of a real deployment. */
import { assert } from "@effect/vitest"
import { Context, Duration, Effect, Option, Ref, Stream } from "effect"
import { defaultParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { forkGas } from "../../../src/domain/fees/ForkGas.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { consensusAccount, sendAs } from "../../../src/laboratory/ModelConsensus.ts"
import { ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import { layer, makeOperator, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { SettlingConfig } from "../../../src/prover/node/NodeConfig.ts"
import { SettlerOptions } from "../../../src/prover/roles/settler/SettlerOptions.ts"
import { pass, virtual } from "./virtual.ts"
import { said, until } from "./world.ts"

const alice = simulatedAccount(1)
const bob = simulatedAccount(2)
const inWorld = (options = {}) =>
  Effect.provide(layer({ seed: "costs", parameters: defaultParameters, chain: { gasPrice: 11_000_000n }, ...options }))

virtual("a node has the default configuration, and the tip is a tenth of the base fee", () =>
  Effect.gen(function*() {
    const { ports } = yield* makeOperator({ name: "alice", account: alice })
    assert.deepInclude(Context.get(ports, SettlerOptions), SettlingConfig.make({ blocksPerUpdate: 8, maxBlocks: 16 }))
    assert.deepStrictEqual(yield* (yield* ModelChain).gasMarket, { baseFee: 10_000_000n, priorityFee: 1_000_000n })
  }).pipe(inWorld()))

virtual(
  "ST-1: a node does not see its rival's pending update, and pays only for the bytes of its own",
  () =>
    Effect.gen(function*() {
      for (const account of [alice, bob]) {
        yield* (yield* makeOperator({ name: account, account, settling: { headStart: 1_000 } })).start
      }
      yield* until("an update", Effect.map(said("StateUpdated"), ({ length }) => length > 0))
      const { transactions } = yield* (yield* ModelChain).head
      const updates = transactions.filter(({ transaction }) => transaction.call.kind === "update")
      assert.deepStrictEqual(updates.map(({ gasUsed }) => gasUsed), [796_000n + forkGas.Osaka.newPayee, 120_760n])
    }).pipe(inWorld({ provers: [alice, bob], ledger: { length: 8 } }))
)

virtual("a node's alarms end with its process", () =>
  Effect.gen(function*() {
    const node = yield* makeOperator({ name: "alice", account: alice })
    const active = Effect.map(Stream.runHead(node.alarms.changes), (all) => Option.getOrThrow(all).length)
    yield* Ref.set((yield* ModelLedger).sick, true)
    yield* node.start
    yield* until("an alarm", Effect.map(active, (count) => count > 0))
    yield* node.stop
    assert.strictEqual(yield* active, 0)
  }).pipe(inWorld()))

virtual(
  "consensus goes on after a reorganisation has left a gap before its pending nonce",
  () =>
    Effect.gen(function*() {
      const chain = yield* ModelChain
      yield* sendAs(consensusAccount, { kind: "nothing" })
      yield* pass(62)
      assert.strictEqual(yield* chain.pendingNonce(consensusAccount), 2, "the first checkpoint waits")
      yield* chain.reorg(5, () => false)
      yield* pass(60)
      assert.include((yield* said("CheckpointRegistered")).map(({ checkpoint }) => checkpoint.number), 2)
    }).pipe(inWorld({ ledger: { blockTime: Duration.seconds(30) } }))
)
