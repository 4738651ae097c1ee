/**
 * Says which settled blocks bridges can still open after a succession (ST-9, ST-10).
 */
import { Effect } from "effect"
import { type L1StepFailed, onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import type { ContractsDoNotCompile } from "../../chains/l1/contracts/ContractBuild.ts"
import { readOne, stateUpdateGetters } from "../../chains/l1/contracts/Getters.ts"
import { RollupView } from "../../chains/l1/RollupView.ts"
import { layerView } from "../../chains/l1/view/ViewLayer.ts"
import { unitOf } from "../../domain/BatchWords.ts"
import type { BlockRef } from "../../domain/Block.ts"
import { doubtsOf } from "../trust/Doubts.ts"
import { readLineage } from "../trust/Lineage.ts"
import type { Lines, Review } from "./SuccessorReview.ts"

const step = "finding the blocks that bridges can open"

export const disownsBlocks: string = "WARNING: it DISOWNS ALL EARLIER BLOCKS. Bridges that follow the registry can " +
  "open none of them, and pay again only after it has settled a checkpoint."

/**
 * Describes which settled blocks stay open under a successor, and warns of doubtful predecessors.
 * An ordinary successor asks its predecessor, which may ask its own. So each contract in that line stays trusted.
 */
export const describeInheritance = Effect.fnUntraced(function*(
  review: Review,
  successor: "upgrade" | "wind-down"
): Effect.fn.Return<Lines, L1StepFailed | ContractsDoNotCompile> {
  const lineage = yield* readLineage(review)
  // The proposal takes the place of a successor that is named now.
  const doubts = doubtsOf({ ...lineage, named: undefined }, review)
  const warnings = doubts.filter(({ level }) => level === "fault" || level === "warning")
  const unchecked = doubts.filter(({ level }) => level === "unchecked")
  const newest = lineage.served.find(({ name }) => name !== "WindDown")
  const opens = newest?.name === "StateUpdate" && newest.revision === 1
    ? disownsBlocks
    : "Bridges can still open the blocks that they can open before it is installed."
  return [
    successor === "upgrade" ? opens : yield* describeNewestOpen(review),
    ...warnings.map(({ text }) => `WARNING: ${text}.`),
    ...warnings.length === 0 ? [] : ["Only an upgrade with --resume-at disowns the earlier contracts StateUpdate."],
    ...unchecked.map(({ text }) => `WARNING: bridges go on trusting a contract that is not checked: ${text}.`)
  ]
})

/**
 * Finds the newest block that bridges can open, if any.
 * Each update opens the newest checkpoint that it passes. If that is closed, a succession has closed all blocks.
 */
const findNewestOpen = Effect.fnUntraced(
  function*(review: Review): Effect.fn.Return<BlockRef | undefined, L1StepFailed> {
    const getters = stateUpdateGetters(review.registry.inOffice)
    const isOpen = ({ hash }: BlockRef): Effect.Effect<boolean, L1StepFailed> => {
      return onL1Step(step, () => readOne(review.client, "latest", getters.isOpen(hash)))
    }
    const tip = yield* onL1Step(step, () => readOne(review.client, "latest", getters.tip))
    if (yield* isOpen(tip)) return tip
    const { behind } = yield* Effect.provide(RollupView.use(({ present }) => present), layerView(review))
    return (yield* isOpen(behind.block)) ? behind.block : undefined
  }
)

/**
 * Describes the newest block that bridges can open, for a wind-down, after which no block opens.
 * A provider may have dropped the events that show the answer.
 */
const describeNewestOpen = (review: Review): Effect.Effect<string> =>
  Effect.match(Effect.timeout(findNewestOpen(review), "1 minute"), {
    onFailure: () => "WARNING: L1's provider does not show whether bridges can open any block. Try another one.",
    onSuccess: (newest) => {
      const { one } = unitOf(review.deployment.source !== undefined)
      return newest === undefined
        ? "WARNING: BRIDGES CAN OPEN NO BLOCK at present. Unless a checkpoint settles first, no user can withdraw."
        : `At present, the newest ${one} that bridges can open is ${one} ${newest.number}.`
    }
  })
