/**
 * The five acts of the tour, one for each idea of the design. Each goes on with the rollup that the last one has left.
 */
import { Context, Duration, Effect, Option, Result } from "effect"
import { L1 } from "../../chains/l1/L1.ts"
import { RollupView } from "../../chains/l1/RollupView.ts"
import { rulesOf } from "../../domain/contracts/MarketRules.ts"
import { gwei } from "../../domain/Ether.ts"
import { isDrawnBefore } from "../../domain/settling/RaceOrder.ts"
import { spanText } from "../../domain/SpanText.ts"
import { FeeController } from "../../prover/roles/fees/FeeController.ts"
import type { Caption } from "../demo/Picture.ts"
import { eventually, isA, type ScenarioError } from "../scenarios/Scenario.ts"
import type { Conductor } from "./Conductor.ts"
import { type Finding, raceOutcome, redundancyOutcome, treeOutcome, turnOutcome, voteOutcome } from "./Outcomes.ts"
import { highCost } from "./TourConfig.ts"

export interface Act extends Caption {
  /** @param showTree tells the tree to a reader who has no live view */
  readonly play: (conductor: Conductor, showTree: Effect.Effect<void>) => Effect.Effect<Finding, ScenarioError>
}

const tree: Act = {
  title: "the heaviest tree",
  text: "Provers share the blocks, and merge each other's proofs. No one directs them: " +
    "all continue the tree that covers the most work, counted in prover gas.",
  play: Effect.fnUntraced(function*({ growTree, say, settled, sign }, showTree) {
    const blocks = yield* growTree
    yield* showTree
    yield* say("One proof covers all blocks. Their checkpoint reaches L1.")
    yield* sign(blocks)
    const { events, update } = yield* settled(blocks)
    return treeOutcome(events, update)
  })
}

const race: Act = {
  title: "the open race",
  text: "Anyone may send the tree to L1, and the first update wins. To save gas, " +
    "nodes draw an order, and each waits a moment for those before it.",
  play: Effect.fnUntraced(function*({ block, growTree, nameOf, provers, say, settled, sign, stop }) {
    const blocks = yield* growTree
    const { hash: tip } = yield* block(blocks.from)
    const first = provers.reduce((one, other) => isDrawnBefore(tip, one, other) ? one : other)
    yield* say(`${nameOf(first)} is drawn first, so the tour stops it. The race begins.`)
    yield* stop(first)
    yield* sign(blocks)
    const { events, update } = yield* settled(blocks)
    return raceOutcome(events, update, first)
  })
}

const turns: Act = {
  title: "turns after five idle hours",
  text: "If the race attracts no one for five hours, L1 gives the provers turns. " +
    "The one whose turn it is earns a bounty for settling.",
  play: Effect.fnUntraced(function*({ devnet, growTree, nameOf, provers, say, settled, sign, skip, start, stop }) {
    yield* say("The stopped prover starts again, and all prove the next blocks.")
    yield* Effect.forEach(provers, (prover) => start(prover))
    const blocks = yield* growTree
    const idle = Duration.seconds(devnet.config.parameters.idleFallback)
    yield* say(`The tour stops all provers, and moves L1's clock by ${spanText(Duration.toMillis(idle))}.`)
    yield* Effect.forEach(provers, stop)
    yield* sign(blocks)
    // The clock moves in steps, so that the viewer sees the countdown.
    yield* Effect.repeat(Effect.delay(skip(Duration.divideUnsafe(idle, 5)), "600 millis"), { times: 4 })
    const { holder } = yield* Context.get(devnet.rollup, L1).turn
    if (Option.isNone(holder)) return Result.fail("L1 has given no prover a turn")
    yield* say(`L1 gives the first turn to ${nameOf(holder.value)}, which starts again.`)
    yield* start(holder.value)
    const { events, update } = yield* settled(blocks)
    return turnOutcome(events, update)
  })
}

const redundancy: Act = {
  title: "a redundant proof within the hour",
  text: "After each update, one other prover has an hour to prove the same blocks again. " +
    "L1 pays for that, to keep a spare prover in business.",
  play: Effect.fnUntraced(function*({ devnet, nameOf, onL1, provers, say, skip, start }, showTree) {
    const past = yield* onL1((events) => events)
    // The hours of all earlier updates are over.
    const update = past.findLast(isA("StateUpdated"))
    const opened = past.filter(isA("RedundancyOpened")).find(({ to }) => to === update?.to.hash)
    if (opened === undefined || update === undefined) {
      return Result.fail("L1 has chosen no prover for a redundant proof")
    }
    if (opened.provers.every((prover) => prover === opened.holder)) {
      return Result.fail("L1 has chosen the prover of all those blocks, whose redundant proof would earn nothing")
    }
    // The last act's turn must end, or its holder would not wait for the vote.
    const { turnLength } = devnet.config.parameters
    yield* say(
      `L1 has chosen ${nameOf(opened.holder)}. The tour moves L1's clock by ${
        spanText(1_000 * turnLength)
      }, and starts the stopped provers.`
    )
    yield* skip(Duration.seconds(turnLength))
    yield* Effect.forEach(provers, (prover) => start(prover, { redundancy: prover === opened.holder }), {
      concurrency: "unbounded"
    })
    const events = yield* onL1((events) =>
      events.filter(isA("RedundancyProven")).some(({ to }) => to === opened.to) ? events : undefined
    )
    yield* showTree
    return redundancyOutcome(events, update)
  })
}

/** Only a prover whose work was in enough updates may vote. On a busy machine, one may have had no block in a tree. */
const earnVotes = Effect.fnUntraced(function*({ devnet, growTree, onL1, provers, say, settled, sign }: Conductor) {
  const fewestUpdates = onL1((events) => {
    const leaves = events.filter(isA("Credited")).filter(({ kind }) => kind === "leaf")
    const updatesOf = (prover: string): number =>
      new Set(leaves.filter(({ account }) => account === prover).map(({ at }) => at.timestamp)).size
    return Math.min(...provers.map(updatesOf))
  })
  while ((yield* fewestUpdates) < devnet.config.parameters.minUpdates) {
    yield* say("A prover has done too little work to vote, so another tree comes first.")
    const blocks = yield* growTree
    yield* sign(blocks)
    yield* settled(blocks)
  }
})

const vote: Act = {
  title: "the provers' vote on the price",
  text: "If proving no longer pays, provers leave blocks waiting, and vote on L1 for a higher price. " +
    "Their recent work weighs their votes.",
  play: Effect.fnUntraced(function*(conductor) {
    const { devnet: { config, operators, rollup }, growTree, say, settled, sign, skip } = conductor
    yield* earnVotes(conductor)
    yield* say(`The provers' cost rises to ${gwei(highCost)} for each unit of prover gas.`)
    yield* Effect.forEach(operators, ({ reprice }) => reprice(highCost))
    const cheap = yield* growTree
    for (const { node } of operators) {
      yield* eventually(
        Context.get(node, FeeController).changes(),
        ({ flagging }) => flagging?._tag === "BlocksOnTime" || undefined
      )
    }
    yield* sign(cheap)
    const { signalIdle } = rulesOf(config.parameters)
    yield* say(
      `The provers hold their update back. Votes count once it is ${
        spanText(1_000 * signalIdle)
      } late, so the tour moves L1's clock by that.`
    )
    yield* Effect.delay(skip(Duration.seconds(signalIdle)), "2 seconds")
    const before = yield* settled(cheap)
    if (!before.events.some(isA("MultiplierRaised")))
      return Result.fail("the provers settled, although L1 had not raised the price")
    yield* say("The vote has passed. The provers settle, and new blocks pay more.")
    // The sequencer reads L1 by itself.
    yield* eventually(Context.get(rollup, RollupView).changes, ({ raise }) => raise ?? undefined)
    const dear = yield* growTree
    yield* sign(dear)
    const { events, update } = yield* settled(dear)
    return voteOutcome(events, before.update, update)
  })
}

export const acts: ReadonlyArray<Act> = [tree, race, turns, redundancy, vote]
