/**
 * A whole node with a small budget, in virtual time. L1 and its providers are the laboratory's stand-ins.
 */
import { assert, describe } from "@effect/vitest"
import { Duration, Effect, Layer, Option, Ref, Stream } from "effect"
import { L1PollInterval } from "../../../src/chains/l1/view/Follower.ts"
import { L1 } from "../../../src/chains/l1/L1.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { transactionOf } from "../../../src/laboratory/ModelTransaction.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import { connectRoles, startRoles } from "../../../src/prover/node/ProverNode.ts"
import { AuditorOptions } from "../../../src/prover/roles/auditor/RewardClaims.ts"
import { SettlerOptions } from "../../../src/prover/roles/settler/SettlerOptions.ts"
import * as MemoryTransport from "../../../src/prover/rpc/MemoryTransport.ts"
import { pass, virtual } from "../../laboratory/simulation/virtual.ts"
import { account, firstRollup, gwei, Knobs, modelPorts, modelSettling } from "./model.ts"
import { stubOf } from "../../support/stub.ts"
import { usualClaims } from "../../support/roleOptions.ts"

const worldWith = (settling) =>
  connectRoles.pipe(Layer.provideMerge(Layer.mergeAll(
    modelPorts,
    Alarms.layer,
    MemoryTransport.layer,
    Layer.succeed(L1PollInterval, "1 second"),
    Layer.succeed(SettlerOptions, { ...modelSettling, ...settling })
  )))

const outcome = Effect.gen(function*() {
  const events = yield* (yield* Knobs).events
  const updates = events.flatMap((event) => event._tag === "StateUpdated" ? [event.to.number - event.from.number] : [])
  const alarms = Option.getOrThrow(yield* Stream.runHead((yield* Alarms).changes)).filter(({ cause }) =>
    cause._tag !== "AccountLow"
  )
  const { paid } = yield* (yield* ModelChain).head
  return {
    updates,
    tip: updates.reduce((a, b) => a + b, 0),
    paid: paid.get(account) ?? 0n,
    alarms: alarms.map(({ message }) => message).join()
  }
})

const pot = firstRollup.blocks.at(-1)!.header.proverFees
/** At this price, an update of 500,000 gas costs what one block pays. */
const gasPrice = pot / 500_000n

describe("ND-3: a node whose budget pays for three updates of four blocks", () => {
  const budget = 4n * pot
  const small = {
    blocksPerUpdate: 4,
    maxBlocks: 4,
    dailyBudget: budget,
    maxFeePerGas: 100n * gasPrice,
    minPriorityFeePerGas: 0n
  }
  /** Here a block is final as soon as it exists. */
  const honest = (l1) => ({ ...l1.earningsSources[0], finalized: Effect.map(l1.latest, ({ number }) => number) })
  const inventing = (l1) => ({
    ...honest(l1),
    earned: (range) => Effect.map(honest(l1).earned(range), ({ at }) => ({ at, amount: 100n * budget }))
  })
  const hasty = (l1) => ({ ...honest(l1), finalized: Effect.succeed(1_000_000) })
  const slowToFinalize = (l1) => l1.earningsSources[0]

  const runWith = (earningsSources, settling = {}, restarts = false) =>
    Effect.gen(function*() {
      const l1 = yield* L1
      yield* Ref.set((yield* Knobs).gasPrice, gasPrice)
      const start = Effect.provideService(
        startRoles(),
        L1,
        stubOf(l1, { earningsSources: earningsSources.map((make) => make(l1)) })
      )
      if (restarts) yield* Effect.scoped(Effect.andThen(start, pass(200)))
      yield* start
      yield* pass(400)
      return yield* outcome
    }).pipe(Effect.provide(worldWith({ ...small, ...settling })))

  for (
    const [story, earningsSources, restarts] of [
      ["two providers confirm its earnings", [honest, honest]],
      ["it restarts", [honest, honest], true],
      ["one of three providers invents credits", [inventing, honest, honest]]
    ] as const
  ) {
    virtual(
      `settles every block if ${story}`,
      () =>
        Effect.map(runWith(earningsSources, {}, restarts), ({ alarms, paid, tip }) => {
          assert.deepStrictEqual([tip, alarms, paid > 3n * budget], [60, "", true])
        })
    )
  }

  for (
    const [story, earningsSources, says] of [
      ["it has one provider", [inventing], /two L1 providers must confirm them and l1\.url has one/],
      ["one of two providers invents credits", [inventing, honest], /providers state different credits/],
      ["only one provider calls the blocks finalized", [hasty, slowToFinalize], /for 24 hours are spent, and/]
    ] as const
  ) {
    virtual(`stops at its budget if ${story}`, () =>
      Effect.map(runWith(earningsSources), ({ alarms, paid, tip }) => {
        assert.deepStrictEqual([tip, paid <= budget], [12, true])
        assert.match(alarms, says)
      }))
  }

  virtual(
    "stops at the gross limit if two providers invent the same credits",
    () =>
      Effect.map(runWith([inventing, inventing], { grossDailyBudget: 2n * budget }), ({ alarms, paid }) => {
        assert.isTrue(paid > budget && paid <= 2n * budget)
        assert.match(alarms, /grossDailyBudget/)
      })
  )
})

describe("ND-3: a node with a backlog of updates of 100,000 gas a block", () => {
  const runWith = (price, settling, funds = 10n ** 24n) =>
    Effect.gen(function*() {
      const l1 = yield* L1
      const knobs = yield* Knobs
      const gasOf = (call) => 400_000n + 100_000n * BigInt(call.update?.statement.leaves.length ?? 0)
      const sized = stubOf(l1, {
        earningsSources: [],
        dryRun: (call) => Effect.as(l1.dryRun(call), gasOf(call)),
        dryRunSigned: (signed) => Effect.as(l1.dryRunSigned(signed), gasOf(transactionOf(signed.raw).call))
      })
      // Gas is above the stop-loss until all blocks are proven.
      yield* Ref.set(knobs.gasPrice, 10_000n * price)
      yield* Ref.set(knobs.provingTime, Duration.seconds(1))
      yield* Ref.set(knobs.funds, funds)
      yield* Effect.provideService(startRoles(), L1, sized)
      yield* pass(120)
      yield* Ref.set(knobs.gasPrice, price)
      yield* knobs.mine
      yield* pass(120)
      return yield* outcome
    }).pipe(
      Effect.provide(
        worldWith({ patience: "10 seconds", maxFeePerGas: 100n * price, minPriorityFeePerGas: 0n, ...settling })
      )
    )
  /** The worst cost of an update of so many blocks. */
  const worst = (blocks, price) => (400_000n + 100_000n * blocks) * price * 18n / 10n
  const cheap = gasPrice / 10n
  const dear = 10n * gasPrice

  virtual(
    "sends half of an update that does not fit into the budget",
    () =>
      Effect.map(
        runWith(cheap, { blocksPerUpdate: 16, dailyBudget: worst(13n, cheap) }),
        ({ updates }) => assert.strictEqual(updates[0], 8)
      )
  )

  virtual(
    "sends half of an update that does not fit into the balance",
    () =>
      Effect.map(
        runWith(cheap, { blocksPerUpdate: 16 }, worst(13n, cheap)),
        ({ updates }) => assert.strictEqual(updates[0], 8)
      )
  )

  const limits = { dailyBudget: worst(13n, dear), profitableOnly: false, maxLoss: 10n ** 20n }

  virtual(
    "sends an update of the usual size at a loss",
    () =>
      Effect.map(runWith(dear, { ...limits, blocksPerUpdate: 8 }), ({ updates }) => assert.strictEqual(updates[0], 8))
  )

  virtual(
    "sends no smaller one at a loss",
    () =>
      Effect.map(runWith(dear, { ...limits, blocksPerUpdate: 16 }), ({ alarms, updates }) => {
        assert.deepStrictEqual(updates, [])
        assert.match(alarms, /never fits into the budget/)
      })
  )
})

virtual(
  "ND-3: an update that would lose more than maxLoss waits, and an alarm says what to change",
  () =>
    Effect.gen(function*() {
      const knobs = yield* Knobs
      yield* Ref.set(knobs.gasPrice, 44n * gwei)
      yield* startRoles()
      yield* pass("21 minutes")
      const { alarms, paid } = yield* outcome
      assert.strictEqual(paid, 0n)
      assert.match(alarms, /it costs 0\.0228 ETH, .*may lose at most 0\.01 ETH \(raise settling\.maxLoss/)
      yield* Ref.set(knobs.gasPrice, 19n * gwei)
      // Each of the four updates makes a loss, so it first offers a low tip for 30 seconds.
      yield* pass(4 * 45)
      assert.strictEqual((yield* outcome).tip, 60)
    }).pipe(Effect.provide(worldWith({ patience: "10 seconds", maxFeePerGas: 100n * gwei })))
)

virtual("RW-5: claims refill an account that has gas for three updates", () =>
  Effect.gen(function*() {
    const knobs = yield* Knobs
    yield* Ref.set(knobs.gasPrice, gasPrice)
    yield* Ref.set(knobs.funds, 4n * pot)
    yield* startRoles().pipe(
      Effect.provideService(AuditorOptions, { ...usualClaims, claimAtLeast: pot })
    )
    yield* pass(400)
    const { alarms, paid, tip } = yield* outcome
    assert.deepStrictEqual([tip, alarms, paid > 15n * pot], [60, "", true])
  }).pipe(
    Effect.provide(
      worldWith({ blocksPerUpdate: 4, maxBlocks: 4, maxFeePerGas: 100n * gasPrice, minPriorityFeePerGas: 0n })
    )
  ))
