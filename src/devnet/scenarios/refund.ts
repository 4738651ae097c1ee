/**
 * RW-11, RW-12: at a base fee of 10 gwei, the settlement fund refunds an update, and shares roll over to a redundant
 * proof. Then the model of the contracts replays the whole chain.
 */
import { Duration, Effect, Schedule } from "effect"
import { createTestClient, http, publicActions, type PublicClient, type TestClient } from "viem"
import { Wei } from "../../domain/Amount.ts"
import { type MarketRules, refundDue } from "../../domain/contracts/MarketRules.ts"
import { splitPot } from "../../domain/contracts/Rewards.ts"
import { callGasOf } from "../../domain/fees/CallGas.ts"
import { rulesFor } from "../../domain/fees/MarketSizing.ts"
import type { TransactionHash } from "../../domain/Hash.ts"
import { onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import type { RedundancyOpened } from "../../chains/l1/logs/Events.ts"
import { defaultPolicy } from "../DevnetConfig.ts"
import { replayChain } from "../replay/Replay.ts"
import { creditedIn, inWei, isA, mustHold, paced, type Scenario, scenarioParameters, type Stage } from "./Scenario.ts"

type Chain = TestClient & Pick<PublicClient, "getTransactionReceipt">

const baseFee = 10n ** 10n
const blockTime = Duration.seconds(8)
const blocksPerUpdate = 2

/** L1's clock is moved past a turn's window, and no block may become late by that. */
const times = { redundancyWindow: 300, idleFallback: 7_200, targetLag: 7_200, proofDeadline: 14_400 }

const sizing = {
  parameters: scenarioParameters(times),
  blockTime: Duration.toMillis(blockTime),
  checkpointInterval: 2,
  usualPot: 0n,
  highestBaseFee: 10n * baseFee
}

/**
 * The fund fills all pots to this. The shares of one update do not pay a redundant proof's gas, and those of two do.
 */
const minPot = 15n * 10n ** 15n

const market: MarketRules = { ...rulesFor(sizing, callGasOf("groth16"), blocksPerUpdate), minPot, updateInterval: 0 }
const parameters = scenarioParameters({ ...times, submissionGas: 0, market })

/** A block's redundancy share before the rollover. */
const ownShare = splitPot(Wei.make(minPot), parameters.shares, false, Wei.make(0n), 0n).redundancy

/**
 * anvil lowers the base fee after each block that is not full. So it makes blocks only here, until the scope closes.
 */
const holdBaseFee = Effect.fnUntraced(function*(chain: Chain) {
  const step = "holding L1's base fee"
  const mine = onL1Step(step, async () => {
    await chain.setNextBlockBaseFeePerGas({ baseFeePerGas: baseFee })
    await chain.mine({ blocks: 1 })
  })
  yield* mine
  yield* Effect.acquireRelease(
    onL1Step(step, () => chain.setAutomine(false)),
    () => Effect.ignore(onL1Step(step, () => chain.setAutomine(true)))
  )
  yield* Effect.forkScoped(Effect.repeat(Effect.ignore(mine), Schedule.spaced("1 second")))
})

/** What a transaction's gas cost, with its tip. */
const costOf = (chain: Chain, hash: TransactionHash) =>
  Effect.map(
    onL1Step("reading a receipt", () => chain.getTransactionReceipt({ hash })),
    ({ effectiveGasPrice, gasUsed }) => effectiveGasPrice * gasUsed
  )

const seeRefund = Effect.fnUntraced(function*({ nameOf, onL1 }: Stage, chain: Chain) {
  const { events, update } = yield* onL1((events) => {
    const update = events.filter(isA("StateUpdated")).find((each) => each.baseFee === baseFee)
    return update && { events, update }
  })
  const { at: { transaction }, from, submitter, to } = update
  const blocks = to.number - from.number
  const refund = creditedIn(events, transaction)(submitter, "refund")
  const due = refundDue(market, blocks, baseFee)
  yield* mustHold(refund === due, `the refund is ${refund} wei, not ${due}`)
  const gasCost = yield* costOf(chain, transaction)
  return [undefined, {
    transaction,
    submitter: nameOf(submitter),
    blocks,
    baseFee: inWei(baseFee),
    refund: inWei(refund),
    gasCost: inWei(gasCost)
  }] as const
})

/** Lets turns expire until one has more than its own shares. */
const seeRollover = Effect.fnUntraced(function*({ nameOf, onL1 }: Stage, chain: Chain) {
  let turn = yield* onL1((events) => events.findLast(isA("RedundancyOpened")))
  while (turn.shares[0]! <= ownShare) {
    const { closesAt } = turn
    yield* onL1Step("moving L1's clock", () => chain.increaseTime({ seconds: 2 * times.redundancyWindow }))
    turn = yield* onL1((events) => events.filter(isA("RedundancyOpened")).find(({ at }) => at.timestamp > closesAt))
  }
  const evidence = {
    transaction: turn.at.transaction,
    holder: nameOf(turn.holder),
    ownShare: inWei(ownShare),
    share: inWei(turn.shares[0]!)
  }
  return [turn, evidence] as const
})

const seeRedundantProof = Effect.fnUntraced(function*({ nameOf, onL1 }: Stage, chain: Chain, turn: RedundancyOpened) {
  const { at: { transaction }, earned, holder } = yield* onL1((events) =>
    events.filter(isA("RedundancyProven")).find(({ to }) => to === turn.to)
  )
  const due = turn.shares.reduce((sum, share) => sum + share, 0n)
  const gasCost = yield* costOf(chain, transaction)
  yield* mustHold(earned === due, `it earned ${earned} wei, not ${due}`)
  yield* mustHold(earned > gasCost, `it earned ${earned} wei, and its gas cost ${gasCost}`)
  const withoutRollover = ownShare * BigInt(turn.shares.length)
  return [undefined, {
    transaction,
    holder: nameOf(holder),
    earned: inWei(earned),
    withoutRollover: inWei(withoutRollover),
    gasCost: inWei(gasCost)
  }] as const
})

const seeReplay = Effect.fnUntraced(function*({ devnet }: Stage) {
  const { differences, ...compared } = yield* replayChain(devnet, parameters)
  yield* mustHold(differences.length === 0, differences.join("; "))
  return [undefined, compared] as const
})

/** The last step. Its evidence counts the `transactions`, `events` and `balances` that were compared. */
export const replayStep = "the model, given all transactions, has the same events and balances, to the wei"

export const refund: Scenario = {
  name: "refund",
  within: Duration.minutes(5),
  configure: (config) => ({
    ...config,
    parameters,
    ledger: paced(config, blockTime),
    fixedPace: false,
    blocksPerUpdate,
    operators: Array.from({ length: 2 }, () => ({ ...defaultPolicy, exchangesProofs: false }))
  }),
  play: Effect.fnUntraced(function*(stage) {
    const { devnet, see } = stage
    const chain = createTestClient({ mode: "anvil", transport: http(devnet.url) }).extend(publicActions)
    yield* holdBaseFee(chain)
    yield* see("the fund refunds an update at 10 gwei", seeRefund(stage, chain))
    const turn = yield* see("a turn expires, and its shares roll over", seeRollover(stage, chain))
    yield* devnet.holdLedger
    yield* see("a redundant proof earns them, and more than its gas", seeRedundantProof(stage, chain, turn))
    yield* see(replayStep, seeReplay(stage))
  })
}
