// @module-tag realtime
/**
 * The L1 gas of the manual's two chains, from receipts of geth under Amsterdam. They have the sizes that a new rollup
 * gets, and the refund that `deploy` measures. The blocks are made up, and `BurningVerifier.sol` stands in for SP1.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import { expect, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { concat, keccak256, parseEther, parseEventLogs, sha256, slice, toHex } from "viem"
import { checkpointOf, freshWorld, joinTurns, packed, register, send } from "../../../bench/L1World.ts"
import { configured, sampleSpeed } from "../../../bench/market/configured.ts"
import { chains } from "../../../bench/market/longRuns.ts"
import { usualSetting } from "../../../bench/market/usual.ts"
import { rewardVaultAbi, stateUpdateAbi } from "../../../src/chains/l1/contracts/abi.ts"
import { buildContracts, compileContract } from "../../../src/chains/l1/contracts/ContractBuild.ts"
import { l1Accounts, operatorAccount } from "../../../src/devnet/Chain.ts"
import { encodeCheckpoint } from "../../../src/domain/Checkpoint.ts"
import { refundGas } from "../../../src/domain/contracts/MarketRules.ts"
import { creditKinds } from "../../../src/domain/contracts/Rewards.ts"
import { expectedGas, gasOfUpdate } from "../../../src/domain/fees/ReceiptGas.ts"
import { varied } from "../../../src/laboratory/market/Experiments.ts"
import { marketOf } from "../../../src/laboratory/market/Market.ts"
import { rootOf } from "../../../src/rollup/creation/Deploy.ts"
import { refundsUnder } from "../../../src/rollup/refund/Refunds.ts"
import { headerOf, leavesOf } from "../../laboratory/market/receipts.ts"
import { hasGo } from "../../support/go.ts"
import { startGeth } from "./Geth.ts"

const accounts = [0, 1, 2].map((index) => operatorAccount(index).account)

/** As long as a proof of SP1. */
const proofBytes = slice(concat(Array.makeBy(12, (index) => keccak256(toHex(index)))), 0, 356)

/** The verifier's gas that the refund allows for, and what the stand-in takes with the proof's calldata. */
const statedGas = 280_000
const burntGas = 252_000

const deployOn = Effect.fnUntraced(function*(geth, { rollup: { checkpointInterval, parameters }, system }) {
  const measuring = { ...geth, checkpointInterval, parameters, systems: [system], verifierGas: { update: statedGas } }
  const [refund] = yield* refundsUnder({ ...measuring, contracts: yield* buildContracts() }, "Amsterdam")
  expect(refund.origin).toBe("measured on L1")
  const code = yield* compileContract(`${import.meta.dirname}/BurningVerifier.sol`)
  const verifyingKeys = sha256(concat([1, 2].map((word) => toHex(word, { size: 32 }))))
  const verifier = { system: "sp1", verifyingKeys, contracts: [{ name: "verifier", data: () => code }] }
  const market = { ...parameters.market, refunds: [refund.figures] }
  const measured = { ...parameters, bond: parseEther("1"), market }
  return { ...yield* freshWorld("daily gas", headerOf(0), 4, undefined, measured, verifier, geth), rules: market }
})

/**
 * Returns the deployed rules, and a function that lets the next leader settle its run. `mergers` provers share its
 * merges, and an update of `firstPart` blocks goes first.
 */
const openRuns = Effect.fnUntraced(function*(geth, market) {
  const world = yield* deployOn(geth, market)
  const size = market.rollup.checkpointInterval
  const state = { address: world.deployment.stateUpdate, abi: stateUpdateAbi, gas: 8_000_000n }
  const vault = { address: world.deployment.vault, abi: rewardVaultAbi }
  for (const account of accounts) yield* joinTurns(world, account)
  for (const account of accounts)
    yield* send(world, { ...state, functionName: "book", args: [account.address] }, account)
  let head = rootOf(headerOf(0))

  const settle = Effect.fnUntraced(function*(tip, blocks, [leader, ...others], mergers) {
    const update = {
      system: 1,
      submitter: leader.address,
      tooFew: 0,
      from: headerOf(tip).hash,
      leaves: leavesOf(Array.range(tip + 1, tip + blocks), [leader.address]),
      mergers: Array.makeBy(blocks - 1, (index) => [leader, ...others][index % mergers].address),
      checkpoints: [encodeCheckpoint(head)],
      ancestry: [],
      proof: concat([toHex(Uint8Array.from({ length: blocks }, (_, index) => Math.min(index, 1))), proofBytes])
    }
    const gas = yield* send(world, { ...state, ...packed("submit", update) }, leader)
    const logs = yield* Effect.promise(() => geth.client.getLogs({ address: vault.address, fromBlock: 0n }))
    const credits = parseEventLogs({ abi: rewardVaultAbi, eventName: "Credited", logs })
    const { blockNumber } = credits.at(-1)
    const refunded = credits
      .filter((each) => each.blockNumber === blockNumber && creditKinds[each.args.kind] === "refund")
      .reduce((sum, { args }) => sum + args.amount, 0n)
    const { baseFeePerGas } = yield* Effect.promise(() => geth.client.getBlock({ blockNumber }))
    return { gas, refund: Number(refunded / baseFeePerGas) }
  })

  const settleRun = Effect.fnUntraced(function*({ firstPart = 0, mergers = 1 } = {}) {
    const tip = head.number
    const line = Array.rotate(accounts, -tip / size)
    head = checkpointOf(head, headerOf(tip + size))
    const payment = yield* send(world, { ...vault, functionName: "fund", value: parseEther("1") })
    const deposit = yield* send(world, { ...vault, functionName: "fundSettlement", value: parseEther("1") })
    const posting = payment + deposit + (yield* register(world, head))
    const first = firstPart > 0 ? yield* settle(tip, firstPart, line, mergers) : undefined
    return { ...yield* settle(tip + firstPart, size - firstPart, line, mergers), first, posting }
  })
  return { rules: world.rules, settleRun }
})

const bars = [
  { name: "sample", cycle: 1_260_000, refund: 1_200_000, day: 75e6 },
  { name: "quiet, 1 h", cycle: 995_000, refund: 850_000, day: 45e6 }
]

const expectWithin = (most) =>
  Effect.gen(function*() {
    const setting = configured(usualSetting(1, "Amsterdam"), true, sampleSpeed, chains[most.name].chain)
    const market = marketOf(varied(setting, { hours: 24, demand: { spread: 0.3 } }))
    const geth = yield* startGeth("Amsterdam")
    for (const { address } of [l1Accounts.sequencer, ...accounts]) yield* geth.fund(address)
    const { rules, settleRun } = yield* openRuns(geth, market)
    // Each prover's first run pays for new storage, and the first one in an hour for the lapse of shares.
    const runs = yield* Effect.replicateEffect(settleRun(), 6)
    const [usual] = runs.slice(-2).toSorted((one, other) => one.gas - other.gas)
    const padded = yield* settleRun({ mergers: 2 })

    // Blocks that differ by 30 % fill some batches early.
    const size = market.rollup.checkpointInterval
    const runsADay = 50 * 86_400 / market.madeAt(50 * size)
    const day = runsADay * (usual.gas + usual.posting)
    console.log(most.name, { usual, padded, runsADay, day })
    expect(usual.gas + usual.posting).toBeLessThanOrEqual(most.cycle)
    expect(usual.refund).toBeLessThanOrEqual(most.refund)
    expect(usual.refund).toBeGreaterThan(1.1 * usual.gas)
    expect(day).toBeLessThanOrEqual(most.day)
    expect(padded.refund - usual.refund).toBe(2_900 * (size - 2))
    expect(padded.gas - usual.gas, "padding gains nothing").toBeGreaterThan(padded.refund - usual.refund)

    // Only the update that ends a run books the next one.
    const split = yield* settleRun({ firstPart: size / 2 })
    const model = expectedGas(market.system, { ...rules, verifierGas: { update: burntGas } }, "Amsterdam")
    const modelled = (blocks, booksRun) => Number(gasOfUpdate(model, { blocks, booksRun, checkpoints: 1, headers: 0 }))
    const ratios = {
      "a whole run": modelled(size, true) / usual.gas,
      "a first half": modelled(size / 2, false) / split.first.gas,
      "a split run": (modelled(size / 2, false) + modelled(size / 2, true)) / (split.first.gas + split.gas)
    }
    for (const [name, ratio] of Object.entries(ratios)) expect(Math.abs(ratio - 1), name).toBeLessThan(0.05)
    // After `updateInterval`, the fund would refund each half like a full update.
    const refundOfHalves = 2 * Number(refundGas(rules, size / 2, BigInt(rules.updateInterval)))
    const gain = refundOfHalves - split.first.gas - split.gas - (usual.refund - usual.gas)
    console.log(most.name, { split, ratios, gain })
    const priorityFee = (split.first.gas + split.gas - usual.gas) / 10
    const verifierMargin = statedGas - burntGas
    expect(gain - verifierMargin, "lignum's own gas gains less than the priority fee").toBeLessThan(priorityFee)
  }).pipe(Effect.scoped, Effect.provide(NodeServices.layer))

for (const most of bars) {
  it.live.skipIf(!hasGo)(`${most.name}: a run takes at most ${most.cycle} gas`, () => expectWithin(most))
}
