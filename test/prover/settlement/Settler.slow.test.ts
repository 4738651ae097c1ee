// @module-tag realtime
/**
 * What the settler and the auditor do on a real chain beside racing: turns, redundancy, reverts, claims.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Option } from "effect"
import { joinTurns } from "../../../bench/L1World.ts"
import { gasLimit } from "../../../src/domain/outbox/TransactionSize.ts"
import { defaultParameters, ProtocolParameters } from "../../../src/domain/contracts/ProtocolParameters.ts"
import { RewardShares, splitPot } from "../../../src/domain/contracts/Rewards.ts"
import { Wei } from "../../../src/domain/Amount.ts"
import { operatorAccount } from "../../../src/devnet/Chain.ts"
import { toAddress } from "../../../src/domain/Hash.ts"
import type { Credited } from "../../../src/chains/l1/logs/Events.ts"
import { L1 } from "../../../src/chains/l1/L1.ts"
import { remoteAccount } from "../../../src/chains/l1/account/RemoteSigner.ts"
import { l1Port } from "../../../src/prover/node/Ports.ts"
import { Alarms } from "../../../src/platform/telemetry/Alarms.ts"
import {
  allEvents,
  booksHold,
  endow,
  eventOf,
  gwei,
  potOf,
  prover,
  proofBy,
  proverAccount,
  registerCheckpoint,
  rival,
  rivalSettles,
  setAutomine,
  setBaseFee,
  settlerIs,
  settlerWorld,
  startNode,
  statusOf,
  turnIs,
  warp
} from "./settlerWorld.ts"
import { succeeds, until } from "../../support/until.ts"

const hour = 3_600
/** A pot of which the second proof of a block earns most (RW-10). That pays the gas that a node expects of Groth16. */
const redundancyPays = new ProtocolParameters({
  ...defaultParameters,
  submissionGas: 0,
  shares: new RewardShares({ leaf: 500, merge: 0, submission: 500, redundancy: 8_500, reserve: 500 })
})

const creditsOf = Effect.fnUntraced(function*(world: Parameters<typeof allEvents>[0]) {
  return (yield* allEvents(world)).filter((event): event is Credited => event._tag === "Credited")
})

const sumOf = (credits: ReadonlyArray<Credited>, kind: string) =>
  credits.filter((credit) => credit.kind === kind).reduce((sum, { amount }) => sum + amount, 0n)

describe("redundancy turns", () => {
  it.live("RW-4: what others were paid for is proven once more, credited, checked and drawn", () =>
    Effect.gen(function*() {
      const world = yield* settlerWorld(redundancyPays)
      yield* joinTurns(world, proverAccount)
      yield* rivalSettles(world, yield* registerCheckpoint(world, 2))
      const node = yield* startNode(world)
      const proven = yield* eventOf(world, "RedundancyProven")
      const due = [1, 2].reduce(
        (sum, number) => sum + splitPot(Wei.make(potOf(number)), redundancyPays.shares, false).redundancy,
        0n
      )
      assert.deepStrictEqual([proven.holder, proven.earned as bigint], [prover, due])
      const said = Effect.flatMap(
        booksHold(world, node, 2),
        (report) =>
          report.claiming._tag === "TooLittle" && report.claiming.claimAtLeast === 10n ** 18n
            ? Effect.succeed(report)
            : Effect.fail(report.claiming)
      )
      const { claimable, credited } = (yield* until("the auditor reports the credit", said, succeeds)).own
      assert.deepStrictEqual([claimable, credited], [due, due])
      yield* until(
        "the turn is over",
        Effect.flatMap(statusOf(node), ({ redundancy }) => redundancy === null ? Effect.void : Effect.fail(redundancy)),
        succeeds
      )
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

  it.live("RW-5, ND-3: a credit that is worth its gas is drawn, once", () =>
    Effect.gen(function*() {
      const world = yield* settlerWorld(redundancyPays)
      yield* joinTurns(world, proverAccount)
      yield* rivalSettles(world, yield* registerCheckpoint(world, 2))
      const node = yield* startNode(world, { auditing: { claimAtLeast: 1n, claimGasShare: 1n } })
      const { earned } = yield* eventOf(world, "RedundancyProven")
      const claimed = yield* eventOf(world, "Claimed")
      assert.deepStrictEqual([claimed.account, claimed.amount], [prover, earned])
      assert.strictEqual(yield* world.l1.creditOf(prover), Wei.make(0n))
      // The registration, the redundant proof, the claim.
      assert.strictEqual(yield* world.l1.nextNonce, 3)
      const report = yield* booksHold(world, node, 2)
      const { claimable, claimed: drawn } = report.own
      assert.deepStrictEqual([claimable, drawn], [0n, earned as bigint])
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

  it.live("RW-4: what costs more than it earns is not sent, and nothing after the window", () =>
    Effect.gen(function*() {
      const world = yield* settlerWorld(redundancyPays)
      yield* joinTurns(world, proverAccount)
      yield* rivalSettles(world, yield* registerCheckpoint(world, 2))
      yield* setBaseFee(world, 50n * gwei)
      const node = yield* startNode(world, { auditing: { claimAtLeast: 1n, claimGasShare: 1n } })
      yield* turnIs(node, { _tag: "Held", hold: { _tag: "GasTooDear", bound: { _tag: "Worth" } } })
      yield* warp(world, hour + 1)
      yield* setBaseFee(world, gwei)
      yield* turnIs(node, { _tag: "WindowClosed", first: 1, last: 2 })
      yield* Effect.sleep("2 seconds")
      assert.strictEqual(yield* world.l1.nextNonce, 1, "the registration alone")
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
})

describe("a node whose prover's key is on another machine", () => {
  it.live("ST-8: sends from its own account through a remote signer, and is paid as the prover", () =>
    Effect.gen(function*() {
      const world = yield* settlerWorld()
      yield* registerCheckpoint(world, 2)
      // Anvil has the keys of its accounts, and signs as a remote signer does.
      const account = remoteAccount({ url: world.url, account: toAddress(operatorAccount(3).account.address) })
      const port = l1Port({ url: world.url, prover: { account: prover } }, world.deployment, account)
      const l1 = Context.get(yield* Layer.build(Layer.provide(port, Alarms.layer)), L1)
      const node = yield* startNode({ ...world, l1 }, { auditing: { claimAtLeast: 1n, claimGasShare: 1n } })
      const { submitter } = yield* eventOf(world, "StateUpdated")
      const claimed = yield* eventOf(world, "Claimed")
      assert.deepStrictEqual([submitter, claimed.account], [prover, prover])
      yield* booksHold({ ...world, l1 }, node, 2)
      assert.deepStrictEqual(
        [l1.sender, yield* world.l1.nextNonce, yield* l1.nextNonce],
        [toAddress(account.address), 0, 2]
      )
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

  it.live("RW-7: its books match the prover's credit on L1 before it is claimed", () =>
    Effect.gen(function*() {
      const world = yield* settlerWorld()
      yield* registerCheckpoint(world, 2)
      const port = l1Port({ url: world.url, prover: { account: prover } }, world.deployment, operatorAccount(3).account)
      const l1 = Context.get(yield* Layer.build(Layer.provide(port, Alarms.layer)), L1)
      const node = yield* startNode({ ...world, l1 })
      yield* eventOf(world, "StateUpdated")
      assert.isAbove(Number((yield* booksHold({ ...world, l1 }, node, 2)).own.claimable), 0)
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
})

describe("turns", () => {
  it.live("ST-6, RW-6: in its turn the node settles all provable blocks at any gas price, and earns bounty and age bonus to the wei", () =>
    Effect.gen(function*() {
      const world = yield* settlerWorld()
      yield* joinTurns(world, proverAccount)
      yield* endow(world, 10n ** 18n)
      yield* registerCheckpoint(world, 2)
      const node = yield* startNode(world, { settling: { blocksPerUpdate: 3 } })
      yield* settlerIs(node, { _tag: "TooFewBlocks", ready: 2, wanted: 3 })
      yield* setBaseFee(world, 100n * gwei)
      yield* warp(world, 5 * hour + 60)
      const { bounty, holder, submitter, turn } = yield* eventOf(world, "UpdatedInTurn")
      assert.deepStrictEqual([turn, holder, submitter], [0, prover, prover])
      yield* booksHold(world, node, 2)
      const credits = yield* creditsOf(world)
      assert.strictEqual(sumOf(credits, "bounty"), bounty as bigint)
      assert.isTrue(
        bounty > defaultParameters.fallbackBounty / 2n && bounty < defaultParameters.fallbackBounty,
        "a minute of the turn was over"
      )
      const bonus = sumOf(credits, "bonus")
      // Of two blocks, 75 % of what four and a half of twelve hours make of the cap.
      assert.isTrue(
        bonus > (2n * 75n * defaultParameters.bonusCap * 45n) / 12_000n &&
          bonus < (2n * 75n * defaultParameters.bonusCap * 46n) / 12_000n,
        `${bonus}`
      )
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

  it.live("ST-6: in another prover's turn the submission is not counted on, nor paid", () =>
    Effect.gen(function*() {
      const world = yield* settlerWorld()
      yield* joinTurns(world)
      yield* registerCheckpoint(world, 2)
      yield* setBaseFee(world, 100n * gwei)
      yield* warp(world, 5 * hour + 60)
      const node = yield* startNode(world)
      const leaves = [1, 2].reduce(
        (sum, number) => sum + splitPot(Wei.make(potOf(number)), defaultParameters.shares, false).leaf,
        0n
      )
      yield* settlerIs(node, {
        _tag: "Held",
        hold: { _tag: "GasTooDear", bound: { _tag: "Earnings", earned: leaves } }
      })
      assert.strictEqual(yield* world.l1.nextNonce, 0)
      yield* setBaseFee(world, gwei)
      const { holder, submitter } = yield* eventOf(world, "UpdatedInTurn")
      assert.deepStrictEqual([holder, submitter], [rival, prover])
      yield* booksHold(world, node, 2)
      const credits = yield* creditsOf(world)
      assert.deepStrictEqual(
        [sumOf(credits, "leaf"), sumOf(credits, "submission"), sumOf(credits, "bounty")],
        [leaves, 0n, 0n]
      )
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
})

describe("reverts", () => {
  it.live("CP-4: what is not proven in time is announced and reverted, once", () =>
    Effect.gen(function*() {
      const world = yield* settlerWorld()
      const first = yield* registerCheckpoint(world, 2)
      yield* registerCheckpoint(world, 4, first)
      const node = yield* startNode(world, { unprovable: () => true, settling: { patience: "3 seconds" } })
      yield* settlerIs(node, { _tag: "NoProof", tip: 0 })
      yield* warp(world, 24 * hour + 1)
      yield* settlerIs(node, { _tag: "RevertAhead", checkpoint: 2 })
      yield* eventOf(world, "RevertAnnounced")
      yield* warp(world, defaultParameters.turnLength + 1)
      const { head, tip } = yield* eventOf(world, "CheckpointsReverted")
      assert.deepStrictEqual([head, tip as number], [world.deployment.genesis, 0])
      yield* settlerIs(node, { _tag: "NoCheckpoint", tip: 0 })
      yield* Effect.sleep("2 seconds")
      assert.strictEqual(yield* world.l1.nextNonce, 2)
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))

  it.live("CP-4: where the node can still prove, it does", () =>
    Effect.gen(function*() {
      const world = yield* settlerWorld()
      yield* registerCheckpoint(world, 2)
      yield* setBaseFee(world, 100n * gwei)
      yield* warp(world, 24 * hour + 1)
      yield* startNode(world, { settling: { blocksPerUpdate: 3, maxLoss: 10n ** 17n } })
      yield* eventOf(world, "StateUpdated")
      yield* Effect.sleep("1 second")
      assert.isFalse((yield* allEvents(world)).some(({ _tag }) => _tag === "CheckpointsReverted"))
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
})

describe("undoing", () => {
  it.live("ND-3: of two transactions with one nonce, the dearer one that does nothing is included, for 21,000 gas", () =>
    Effect.gen(function*() {
      const world = yield* settlerWorld()
      const { l1 } = world
      const checkpoint = yield* registerCheckpoint(world, 2)
      const { bytes, statement } = proofBy(prover, 1)
      const update = {
        statement,
        submitter: prover,
        tooFew: 0,
        system: 1,
        mergers: [],
        checkpoints: [checkpoint],
        ancestry: [],
        proof: bytes
      } as const
      const call = { kind: "update", update } as const
      const fees = (price: bigint) => ({ maxFeePerGas: price * gwei, maxPriorityFeePerGas: price * gwei })
      yield* setAutomine(world, false)
      const signed = yield* l1.sign(call, 0, gasLimit(yield* l1.dryRun(call)), fees(10n))
      assert.isFalse(yield* l1.knows(signed.hash))
      yield* l1.send(signed)
      assert.isTrue(yield* l1.knows(signed.hash))
      const nothing = yield* l1.cancel(signed, fees(12n))
      yield* l1.send(nothing)
      yield* setAutomine(world, true)
      yield* warp(world, 1)
      const receipt = yield* until(
        "the cancellation has a receipt",
        Effect.flatMap(l1.receipt(nothing.hash), Effect.fromOption),
        succeeds
      )
      assert.deepStrictEqual([receipt.succeeded, receipt.gasUsed], [true, 21_000n])
      assert.isTrue(Option.isNone(yield* l1.receipt(signed.hash)))
      // Whoever proves nothing new is refused, though the contract would take it without an error.
      yield* rivalSettles(world, checkpoint)
      assert.match((yield* Effect.flip(l1.dryRun(call))).message, /AlreadyProven\(1, 2\)/)
      const next = yield* l1.sign(call, signed.nonce + 1, 600_000n, l1.feesOf(signed))
      assert.match((yield* Effect.flip(l1.dryRunSigned(next))).message, /AlreadyProven\(1, 2\)/)
      // A block that has used the nonce may refuse the call because of that very transaction.
      assert.strictEqual(
        yield* l1.dryRunSigned(yield* l1.sign(call, signed.nonce, 600_000n, l1.feesOf(signed))),
        500_000n
      )
    }).pipe(Effect.scoped, Effect.provide(NodeServices.layer)))
})
