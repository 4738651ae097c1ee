/**
 * Whole nodes on a rollup that has all market rules, at a base fee of 10 gwei (RW-11 to RW-13, FM-7).
 */
import { assert, describe } from "@effect/vitest"
import { Duration, Effect, Logger, Ref, References, Result, Stream } from "effect"
import { L1 } from "../../../src/chains/l1/L1.ts"
import { readSnapshot } from "../../../src/chains/l1/view/RollupSnapshot.ts"
import { afterEvent, assignmentOf, beforeDeployment } from "../../../src/chains/l1/RollupState.ts"
import { LedgerSource } from "../../../src/chains/ledger/LedgerSource.ts"
import { defaultParameters, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { installSuccessor } from "../../../src/domain/contracts/Succession.ts"
import { exactEther } from "../../../src/domain/Ether.ts"
import { sharingOf } from "../../../src/domain/planning/sharing/Sharing.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { ModelConsensus, sendAs } from "../../../src/laboratory/ModelConsensus.ts"
import { ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import { makeOperator, operatorPorts, simulatedAccount } from "../../../src/laboratory/Simulation.ts"
import { pass, virtual } from "./virtual.ts"
import { activityOf, assertSound, auditOf, creditsOf, deedsOf, history, minute, said, until, worldOf } from "./world.ts"

const gwei = 10n ** 9n
const ether = 10n ** 18n
const accounts = [1, 2, 3, 4, 5].map(simulatedAccount)

const market = {
  refundMaxBaseFee: 100n * gwei,
  refundBlockGas: 260_000,
  refundUpdateGas: 300_000,
  updateBlocks: 2,
  updateInterval: 0,
  minPot: ether / 1_000n,
  rollover: true,
  assignedBlocks: true,
  signalIdle: 10 * minute
}
const parameters = new ProtocolParameters({
  ...defaultParameters,
  submissionGas: 0,
  redundancyWindow: 5 * minute,
  signalEpoch: 10 * minute,
  signalDecay: 990_000,
  market
})

/** Most of the refund is for the update, and not for its blocks. */
const paused = {
  ...market,
  refundBlockGas: 1_000,
  refundUpdateGas: 900_000,
  updateBlocks: 16,
  updateInterval: 2 * minute
}

const world = (seed, options = {}) =>
  worldOf(seed, {
    parameters,
    provers: accounts,
    chain: { gasPrice: 11n * gwei, emptyBlocks: Duration.minutes(1) },
    ledger: { blockTime: Duration.minutes(1), length: 1_000, demand: () => 1_000n },
    ...options
  })

/** Starts a node, and collects the codes of all alarms that it ever raises. */
const start = Effect.fnUntraced(function*(account, options = {}) {
  const settling = { blocksPerUpdate: 2, maxBlocks: 16, redundancy: false, dailyBudget: 10n * ether }
  const pace = { tick: "10 seconds", l1Poll: "5 seconds" }
  const node = yield* makeOperator({ name: account, account, settling, ...pace, ...options })
  const codes = new Set()
  const collect = (all) => Effect.sync(() => all.forEach(({ cause }) => codes.add(cause._tag)))
  yield* Effect.forkScoped(Stream.runForEach(node.alarms.changes, collect))
  yield* node.start
  return { ...node, codes }
})

const settles = (count) =>
  until("it settles", Effect.map(said("StateUpdated"), ({ length }) => length >= count), { every: "10 seconds" })

describe("a rollup with all market rules", () => {
  virtual("RW-11: merged proofs fill updates whose size is no power of two", () => {
    const sized = new ProtocolParameters({
      ...parameters,
      market: { ...market, assignedBlocks: false, updateBlocks: 6 }
    })
    const ledger = { blockTime: Duration.minutes(1), length: 24, checkpointInterval: 6, demand: () => 1_000n }
    return Effect.gen(function*() {
      yield* start(accounts[4], {
        proofs: { blockTime: () => Duration.seconds(10), mergeTime: Duration.seconds(10), capacity: 1 },
        settling: {
          blocksPerUpdate: 6,
          maxBlocks: 6,
          patience: "8 minutes",
          redundancy: false,
          dailyBudget: 10n * ether
        }
      })
      yield* settles(3)
      assert.deepStrictEqual((yield* said("StateUpdated")).map(({ to }) => to.number), [6, 12, 18])
    }).pipe(Effect.provide(world("six", { parameters: sized, ledger })))
  })

  virtual(
    "RW-11: consensus pays for every block, so that no refund is short even without an advance",
    () =>
      Effect.gen(function*() {
        const node = yield* start(accounts[4])
        yield* settles(6)
        const { state: { tip } } = yield* (yield* ModelChain).head
        const gas = 6n * 300_000n + BigInt(tip.number) * 260_000n
        assert.strictEqual((yield* creditsOf(node.account)).refund, gas * 10n * gwei)
        const deposits = (yield* said("Funded")).filter(({ time }) => time > 0).reduce(
          (sum, { amount }) => sum + amount,
          0n
        )
        const costOfBlock = (260_000n + 300_000n / 2n) * 10n * gwei + market.minPot
        assert.isTrue(deposits <= BigInt(tip.number + 4) * costOfBlock, "it pays little ahead")
      }).pipe(Effect.provide(world("deposits", { consensus: { advance: 0n } })))
  )

  virtual(
    "RW-11: the last blocks of a rollup that pauses are settled at 60 gwei, without a loss",
    () =>
      Effect.gen(function*() {
        const node = yield* start(accounts[4], { settling: { blocksPerUpdate: 16, maxBlocks: 16, dailyBudget: ether } })
        yield* settles(1)
        yield* pass(2)
        yield* assertSound(node)
        const [{ baseFee, to }] = yield* said("StateUpdated")
        const { refund } = yield* creditsOf(node.account)
        assert.strictEqual(refund, (900_000n + 1_000n * BigInt(to.number)) * baseFee)
        assert.isBelow(to.number, 16)
      }).pipe(Effect.provide(world("paused", {
        parameters: new ProtocolParameters({ ...parameters, market: paused }),
        chain: { gasPrice: 66n * gwei, emptyBlocks: Duration.minutes(1), gas: () => 800_000n },
        ledger: { blockTime: Duration.seconds(10), length: 4, demand: () => 1_000n }
      })))
  )

  // A relay drops the update, and the node frees its nonce with an empty transaction.
  for (const [relay, lost] of [[false, "update"], [true, "nothing"]]) {
    virtual(
      `ST-5: a node stops paying for races that a rival always wins (relay: ${relay})`,
      () =>
        Effect.gen(function*() {
          const settling = { blocksPerUpdate: 2, maxBlocks: 16, redundancy: false, dailyBudget: 10n * ether }
          const planning = { sharing: sharingOf(defaultParameters, false), strategy: "greedy" }
          const both = { planning, tick: "2 seconds", l1Poll: "2 seconds" }
          const outbids = { headStart: Duration.zero, minPriorityFeePerGas: 3n * gwei, profitableOnly: false }
          yield* start(accounts[0], { ...both, settling: { ...settling, ...outbids } })
          const logged = []
          const logger = Logger.make(({ fiber }) => void logged.push(fiber.getRef(References.CurrentLogAnnotations)))
          yield* start(accounts[1], { ...both, settling: { ...settling, scalesHeadStart: true } }).pipe(
            Effect.provide(Logger.layer([logger]))
          )
          yield* until("it settles", Effect.map(said("StateUpdated"), ({ length }) => length >= 18), {
            every: "40 seconds"
          })
          const sent = (yield* (yield* ModelChain).blocks).flatMap(({ transactions }) => transactions)
            .filter(({ transaction: { call, sender } }) => call.kind !== "claim" && sender === accounts[1])
          const won = (yield* said("StateUpdated")).filter(({ submitter }) => submitter === accounts[1])
          assert.deepStrictEqual([sent.map(({ transaction }) => transaction.call.kind), won], [[lost, lost], []])
          assert.deepStrictEqual(
            logged.filter(({ code }) => code === "RaceLost").map(({ cost, winner }) => [winner, cost]),
            sent.map(({ paid }) => [accounts[0], exactEther(paid)])
          )
        }).pipe(Effect.provide(world("outbid", {
          parameters: new ProtocolParameters({ ...parameters, market: { ...market, assignedBlocks: false } }),
          chain: {
            gasPrice: 11n * gwei,
            emptyBlocks: Duration.seconds(12),
            inclusionDelay: Duration.seconds(6),
            visibleAfter: Duration.minutes(1),
            relay
          },
          provers: accounts.slice(0, 2)
        })))
    )
  }

  virtual("ST-5: when a spike of gas ends, only one node sends its update", () =>
    Effect.gen(function*() {
      const chain = yield* ModelChain
      const settling = {
        blocksPerUpdate: 2,
        maxBlocks: 16,
        redundancy: false,
        dailyBudget: 10n * ether,
        scalesHeadStart: true
      }
      const planning = { sharing: sharingOf(defaultParameters, false), strategy: "greedy" }
      yield* Ref.set(chain.gasPrice, 1_000n * gwei)
      for (const account of accounts.slice(0, 3))
        yield* start(account, { planning, settling, tick: "2 seconds", l1Poll: "2 seconds" })
      yield* pass(8 * minute)
      assert.isEmpty(yield* said("StateUpdated"))
      yield* Ref.set(chain.gasPrice, 11n * gwei)
      yield* pass(2 * minute)
      const deeds = (yield* Effect.forEach(accounts.slice(0, 3), deedsOf)).flat()
      assert.deepStrictEqual(deeds.filter((deed) => /^(update|nothing)/.test(deed)), ["update to 4"])
    }).pipe(Effect.provide(world("spike", {
      parameters: new ProtocolParameters({ ...parameters, market: { ...market, assignedBlocks: false } }),
      chain: {
        gasPrice: 11n * gwei,
        slot: Duration.seconds(12),
        emptyBlocks: Duration.seconds(12),
        visibleAfter: Duration.minutes(1)
      },
      ledger: { blockTime: Duration.minutes(1), length: 4, demand: () => 1_000n },
      provers: accounts.slice(0, 3)
    }))))

  virtual(
    "RW-11: a node proves blocks that reach its reservation price only with the fund's top-up",
    () =>
      Effect.gen(function*() {
        const reservationPrice = Effect.succeed(market.minPot / 2n / 1_000n)
        yield* start(accounts[4], { planning: { sharing: sharingOf(defaultParameters, false), reservationPrice } })
        yield* pass(4 * minute)
        assert.isNotEmpty(yield* said("StateUpdated"))
      }).pipe(Effect.provide(world("top-up", {
        parameters: new ProtocolParameters({ ...parameters, market: { ...market, assignedBlocks: false } })
      })))
  )

  virtual(
    "RW-11 to RW-13: refunds, top-ups, substitutes and the rollover pass the audit",
    () =>
      Effect.gen(function*() {
        // This node ignores the assignment, so that it is a substitute from the first blocks on.
        const node = yield* start(accounts[4], { planning: { sharing: sharingOf(defaultParameters, true) } })
        yield* settles(3)
        // The last prover takes the first one's place, and with it other blocks.
        yield* sendAs(accounts[0], { kind: "leave" })
        yield* settles(10)
        yield* pass(30)
        yield* assertSound(node)
        assert.deepStrictEqual(node.codes, new Set())

        const { state } = yield* (yield* ModelChain).head
        assert.strictEqual((yield* auditOf(node)).checkedBlocks, state.tip.number)
        assert.isEmpty(yield* said("Lapsed"))
        const turns = (yield* said("RedundancyOpened")).slice(1)
        assert.isTrue(turns.some(({ shares }) => shares.every((share) => share > 0n)), "shares have rolled over")
        const gas = 10n * 300_000n + BigInt(state.tip.number) * 260_000n
        assert.strictEqual((yield* creditsOf(node.account)).refund, gas * 10n * gwei)
        const { credited, earned, refunded } = (yield* auditOf(node)).own
        assert.deepStrictEqual([refunded, earned], [gas * 10n * gwei, credited - gas * 10n * gwei])
        const paid = (yield* said("Credited")).filter(({ kind }) => kind === "leaf").map(({ block }) => block)
        assert.deepStrictEqual(paid.filter((block) => block <= 5 || (block > 12 && block <= 20)), [1, 2, 4, 16, 20])
        const fromFund = (yield* said("Released")).filter(({ reserve }) => reserve === "settlement")
        assert.isAbove(fromFund.length, 10, "some pots were filled")

        const l1 = yield* Effect.provide(L1, operatorPorts(node.account))
        const snapshot = yield* readSnapshot({ l1, ledger: yield* LedgerSource }, yield* l1.latest, beforeDeployment)
        const followed = (yield* history).reduce(
          (seen, { event }) => afterEvent(seen, event, l1.account),
          beforeDeployment
        )
        assert.strictEqual(
          snapshot.own.unclassified,
          snapshot.own.credited,
          "a snapshot cannot tell refunds from earnings"
        )
        for (const seen of [snapshot, followed]) {
          assert.deepStrictEqual(assignmentOf(seen, parameters), {
            order: [4, 1, 2, 3].map((i) => accounts[i]),
            among: 4
          })
          assert.strictEqual(assignmentOf(seen, defaultParameters).among, 0)
          assert.strictEqual(seen.books.debts, state.vault.debts.owed)
        }
      }).pipe(Effect.provide(world("audit")))
  )

  virtual(
    "RW-11: a node warns while the fund cannot pay for an update, and keeps settling",
    () =>
      Effect.gen(function*() {
        const node = yield* start(accounts[0])
        const chain = yield* ModelChain
        const alarmsAfter = (seconds) =>
          Effect.andThen(pass(seconds), Effect.map(Stream.runHead(node.alarms.changes), ({ value }) => value))
        assert.isEmpty(yield* alarmsAfter(30))
        yield* settles(1)
        const [alarm] = yield* alarmsAfter(30)
        assert.deepStrictEqual([alarm.cause._tag, alarm.severity], ["SettlementFundLow", "warning"])
        assert.strictEqual(alarm.cause.needed, 820_000n * 10n * gwei + 2n * market.minPot)
        yield* settles(3)
        yield* pass(30)
        assert.strictEqual((yield* auditOf(node)).settlementFund, 0n)

        yield* (yield* ModelConsensus).allow(0)
        yield* pass(10 * minute)
        yield* sendAs(simulatedAccount(9), { kind: "fundSettlement", amount: ether / 50n })
        assert.isEmpty(yield* alarmsAfter(30))
        yield* Ref.set(chain.gasPrice, 44n * gwei)
        assert.lengthOf(yield* alarmsAfter(2 * minute), 1, "the same fund is too low for a higher base fee")
        yield* Ref.set(chain.gasPrice, 11n * gwei)
        assert.isEmpty(yield* alarmsAfter(2 * minute))
        yield* assertSound(node)
        assert.deepStrictEqual(node.codes, new Set(["SettlementFundLow"]))
      }).pipe(Effect.provide(world("fund", { settlementFund: ether / 80n })))
  )

  virtual(
    "RW-11: a node asks for no deposit once L1 has no verifier, as after a wind-down",
    () =>
      Effect.gen(function*() {
        const node = yield* start(accounts[0])
        const codes = Effect.map(
          Stream.runHead(node.alarms.changes),
          ({ value }) => value.map(({ cause }) => cause._tag)
        )
        yield* Effect.andThen(settles(1), pass(30))
        assert.deepStrictEqual(yield* codes, ["SettlementFundLow"])
        yield* (yield* ModelChain).amend((state, now) => {
          const named = { stateUpdate: simulatedAccount(9), systems: new Map(), dueAt: now }
          return Result.getOrThrow(installSuccessor({ ...state, office: { ...state.office, named } }, now))
        })
        yield* pass(5 * minute)
        assert.deepStrictEqual(yield* codes, ["ProofsNotTaken"])
      }).pipe(Effect.provide(world("ended", { settlementFund: ether / 80n })))
  )

  virtual(
    "RW-11: limited top-ups, and the refund of a successor that the node was not told of, pass the audit",
    () =>
      Effect.gen(function*() {
        const node = yield* start(accounts[0], { planning: { sharing: sharingOf(defaultParameters, false) } })
        yield* settles(2)
        const refunds = [{ updateGas: 900_000, blockGas: 1_000, ancestryGas: 0, stepGas: 0, stepHeaders: 1 }]
        yield* (yield* ModelChain).amend((state, now) => {
          const named = { stateUpdate: simulatedAccount(9), systems: state.systems, rules: { refunds }, dueAt: now }
          return Result.getOrThrow(installSuccessor({ ...state, office: { ...state.office, named } }, now))
        })
        yield* settles(4)
        yield* pass(30)
        assert.isNotEmpty(yield* said("TopUpsLimited"))
        assert.strictEqual(
          (yield* said("Credited")).findLast(({ kind }) => kind === "refund").amount,
          902_000n * 10n * gwei
        )
        // Pool, planner, exchange and settler start again once, with the successor's parameters.
        yield* assertSound(node, 4)
        assert.deepStrictEqual(node.codes, new Set())
      }).pipe(Effect.provide(world("upgrade", {
        parameters: new ProtocolParameters({
          ...parameters,
          market: { ...market, assignedBlocks: false, minPot: 1_000n }
        }),
        ledger: { blockTime: Duration.minutes(1), length: 1_000, demand: (number) => BigInt(number % 2) * 1_000n }
      })))
  )

  virtual(
    "RW-11: each update is audited by the contract that paid it, and the fund by the active one",
    () =>
      Effect.gen(function*() {
        const node = yield* start(accounts[0], { planning: { sharing: sharingOf(defaultParameters, false) } })
        for (const [index, updateGas] of [900_000, 700_000, 4_000_000_000].entries()) {
          yield* settles(index + 1)
          assert.deepStrictEqual(node.codes, new Set())
          const refunds = [{ updateGas, blockGas: 1_000, ancestryGas: 0, stepGas: 0, stepHeaders: 1 }]
          yield* (yield* ModelChain).amend((state, now) => {
            const named = {
              stateUpdate: simulatedAccount(7 + index),
              systems: state.systems,
              rules: { refunds },
              dueAt: now
            }
            return Result.getOrThrow(installSuccessor({ ...state, office: { ...state.office, named } }, now))
          })
        }
        yield* pass(10 * minute)
        assert.deepStrictEqual(node.codes, new Set(["SettlementFundLow"]))
        assert.isAtLeast((yield* auditOf(node)).checkedBlocks, 6)
      }).pipe(Effect.provide(world("upgrades", {
        parameters: new ProtocolParameters({ ...parameters, market: { ...market, assignedBlocks: false } }),
        settlementFund: ether
      })))
  )

  virtual(
    "FM-8: a node without a cost follows a petition, and settles again after the raise",
    () =>
      Effect.gen(function*() {
        const flagging = { costPerGas: 0n, minMargin: 0n, leafShare: 10_000, flagAfter: 120n }
        const planning = { sharing: sharingOf(defaultParameters, false), strategy: "greedy" }
        const signers = []
        // Each signer settles alone until it may flag.
        for (const account of accounts.slice(0, 2)) {
          signers.push(yield* start(account, { planning, fees: { flagging } }))
          yield* settles(3 * signers.length)
          yield* signers.at(-1).stop
        }
        flagging.costPerGas = 6n * (yield* ModelLedger).options.price.floor / 5n
        for (const signer of signers) yield* signer.start
        const follower = yield* start(accounts[2], { planning })
        yield* until("the price rises", Effect.map(said("MultiplierRaised"), ({ length }) => length > 0), {
          every: "20 seconds"
        })
        assert.lengthOf(yield* said("PetitionCarried"), 1)
        const before = (yield* said("StateUpdated")).length
        yield* settles(before + 1)
        for (const signer of signers) yield* signer.stop
        yield* pass(5 * minute)
        assert.strictEqual((yield* said("StateUpdated")).at(-1).submitter, follower.account)
        assert.deepStrictEqual(follower.codes, new Set())
      }).pipe(Effect.provide(world("petition", {
        parameters: new ProtocolParameters({ ...parameters, market: { ...market, assignedBlocks: false } }),
        provers: accounts.slice(0, 3)
      })))
  )

  virtual(
    "FM-7: after a cost shock, nodes hold their updates until flags have raised the price",
    () =>
      Effect.gen(function*() {
        const { floor } = (yield* ModelLedger).options.price
        // The new cost needs two raises.
        const flagging = { costPerGas: 0n, minMargin: 0n, leafShare: 10_000, flagAfter: 120n }
        const nodes = yield* Effect.forEach(accounts.slice(0, 2), (account) => start(account, { fees: { flagging } }))
        // Each node settles alone until it may flag.
        for (const [i, node] of nodes.toReversed().entries()) {
          yield* node.stop
          yield* settles(3 * (i + 1))
          yield* node.start
        }
        flagging.costPerGas = 3n * floor / 2n
        const allHold = Effect.map(
          Effect.forEach(nodes, activityOf),
          (all) => all.every(({ _tag }) => _tag === "AwaitsRaise")
        )
        yield* until("both hold", allHold, { every: "10 seconds" })
        const before = (yield* said("StateUpdated")).length
        yield* settles(before + 3)
        yield* pass(30)

        const raises = yield* said("MultiplierRaised")
        const updates = yield* said("StateUpdated")
        assert.deepStrictEqual(raises.map(({ multiplier }) => multiplier), [1_250_000n, 1_562_500n])
        assert.isAtLeast(raises[0].time - updates[before - 1].time, market.signalIdle)
        // The second block after the raise has the new price, and a node looks every ten seconds.
        assert.isAtLeast(updates[before].time, raises[1].time)
        assert.isAtMost(updates[before].time, raises[1].time + 2 * minute + 10)
        for (const node of nodes) {
          assert.deepStrictEqual(
            (yield* deedsOf(node.account)).filter((deed) => !/^(update to \d+|claim|petition)$/.test(deed)),
            ["flag", "flag"]
          )
          yield* assertSound(node)
          // Blocks wait through two raises.
          assert.includeMembers(["SettlingLate"], [...node.codes])
        }
      }).pipe(Effect.provide(world("shock", { provers: accounts.slice(0, 2) })))
  )
})
