/**
 * A whole node with a backlog, in virtual time, on an L1 that limits the size of a transaction.
 */
import { assert, describe } from "@effect/vitest"
import { Effect, Layer, Option, Stream } from "effect"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import {
  type Call,
  CallRefused,
  L1,
  outOfGas,
  revertedWithoutReason,
  TransactionRefused
} from "../../../src/chains/l1/L1.ts"
import { gasCap } from "../../../src/domain/outbox/TransactionSize.ts"
import { type ModelCall, transactionOf } from "../../../src/laboratory/ModelTransaction.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { connectRoles, startRoles } from "../../../src/prover/node/ProverNode.ts"
import { SettlerOptions } from "../../../src/prover/roles/settler/SettlerOptions.ts"
import * as MemoryTransport from "../../../src/prover/rpc/MemoryTransport.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { Knobs, modelPorts, modelSettling } from "./model.ts"
import { stubOf } from "../../support/stub.ts"

const world = connectRoles.pipe(Layer.provideMerge(Layer.mergeAll(
  modelPorts,
  Alarms.layer,
  MemoryTransport.layer,
  Layer.succeed(L1PollInterval, "1 second"),
  Layer.succeed(SettlerOptions, {
    ...modelSettling,
    blocksPerUpdate: 16,
    maxBlocks: 16,
    profitableOnly: false,
    maxLoss: 10n ** 20n
  })
)))

const blocksOf = (call: Call | ModelCall) => call.kind === "update" ? call.update.statement.leaves.length : 0

interface Limits {
  readonly gasPerBlock?: bigint
  readonly bytesPerBlock?: number
  /** How an estimate above the cap fails. By default it does not. */
  readonly estimateFails?: string
  /** The highest gas limit that the mempool takes. */
  readonly mostGas?: bigint
}

/**
 * Runs a node for some minutes. Returns the blocks of each transaction that it signed and of each update on L1, and its
 * alarms.
 */
const runWithin = Effect.fnUntraced(
  function*({ bytesPerBlock = 0, estimateFails, gasPerBlock = 1n, mostGas = gasCap }: Limits, minutes = 3) {
    const l1 = yield* L1
    const signed: Array<number> = []
    const gasOf = (call: Call | ModelCall) => 100_000n + gasPerBlock * BigInt(blocksOf(call))
    const estimate = (call: Call | ModelCall) =>
      gasOf(call) > gasCap && estimateFails !== undefined
        ? Effect.fail(new CallRefused({ error: estimateFails }))
        : Effect.succeed(gasOf(call))
    const limited = stubOf(l1, {
      sizeOf: (call) => bytesPerBlock * blocksOf(call),
      dryRun: (call) => Effect.andThen(l1.dryRun(call), estimate(call)),
      dryRunSigned: (transaction) =>
        Effect.andThen(l1.dryRunSigned(transaction), estimate(transactionOf(transaction.raw).call)),
      sign: (call, ...terms) => {
        if (call.kind === "update") signed.push(blocksOf(call))
        return l1.sign(call, ...terms)
      },
      send: (transaction) =>
        transactionOf(transaction.raw).gas > mostGas
          ? Effect.fail(new TransactionRefused({ reason: "gas limit too high" }))
          : l1.send(transaction)
    })
    yield* Effect.provideService(startRoles(), L1, limited)
    yield* pass(60 * minutes)
    const settled = (yield* (yield* Knobs).events).flatMap((event) =>
      event._tag === "StateUpdated" ? [event.to.number - event.from.number] : []
    )
    const alarms = Option.getOrThrow(yield* Stream.runHead((yield* Alarms).changes)).map(({ cause }) => cause._tag)
    return { signed, settled, alarms }
  },
  Effect.provide(world)
)

describe("ND-3: an update of 16 blocks", () => {
  const cases: ReadonlyArray<readonly [string, Limits, number]> = [
    ["that fits below the gas cap only without its margin is sent whole", { gasPerBlock: 900_000n }, 16],
    ["that L1 estimates above the gas cap is halved", { gasPerBlock: 1_200_000n }, 8],
    ["whose estimate runs out of gas is halved until it fits", { gasPerBlock: 4_000_000n, estimateFails: outOfGas }, 4],
    ["whose verifier reverts for lack of gas is halved", {
      gasPerBlock: 1_200_000n,
      estimateFails: revertedWithoutReason
    }, 8],
    ["whose verifier reports an invalid proof for lack of gas is halved", {
      gasPerBlock: 1_200_000n,
      estimateFails: "ST3_ProofInvalid()"
    }, 8],
    ["with 8,200 bytes a block is halved", { bytesPerBlock: 8_200 }, 8],
    ["with 60,000 bytes a block is cut to two", { bytesPerBlock: 60_000 }, 2],
    ["with 20 million gas a block goes block by block, on a chain without the cap", {
      gasPerBlock: 20_000_000n,
      mostGas: 60_000_000n
    }, 1]
  ]
  for (const [story, limits, blocks] of cases) {
    virtual(story, () =>
      Effect.map(runWithin(limits), ({ alarms, settled, signed }) => {
        assert.strictEqual(settled[0], blocks)
        assert.deepStrictEqual(signed.slice(0, settled.length), settled, "nothing larger was signed")
        assert.deepStrictEqual(alarms, [])
      }))
  }

  virtual(
    "that L1 keeps refusing is cancelled, and smaller ones follow",
    () =>
      Effect.map(runWithin({ gasPerBlock: 500_000n, mostGas: 6_000_000n }, 5), ({ settled, signed }) => {
        assert.deepStrictEqual([signed.slice(0, 2), settled[0]], [[16, 8], 8])
      })
  )

  virtual(
    "of which one block has too many bytes is never signed, and the operator hears why",
    () =>
      Effect.map(runWithin({ bytesPerBlock: 140_000 }), ({ alarms, signed }) => {
        assert.deepStrictEqual([signed, alarms], [[], ["TransactionTooLarge"]])
      })
  )
})
