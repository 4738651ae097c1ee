/**
 * Says which settled blocks bridges can still open after a succession (ST-9, ST-10).
 */
import { Effect } from "effect"
import { type L1StepFailed, onL1Step } from "../../chains/l1/account/AccountSteps.ts"
import type { ContractBuild, ContractsDoNotCompile } from "../../chains/l1/contracts/ContractBuild.ts"
import { isCreatedBy } from "../../chains/l1/contracts/DeploymentCheck.ts"
import { earlierRevisionOf } from "../../chains/l1/contracts/EarlierRevisions.ts"
import { predecessorsOf, readOne, stateUpdateGetters } from "../../chains/l1/contracts/Getters.ts"
import { isWindDown, resumeOf } from "../../chains/l1/contracts/Successors.ts"
import { RollupView } from "../../chains/l1/RollupView.ts"
import { layerView } from "../../chains/l1/view/ViewLayer.ts"
import type { BlockRef } from "../../domain/Block.ts"
import type { Review } from "./SuccessorReview.ts"
import { windDownCode } from "./WindDown.ts"

const step = "finding the blocks that bridges can open"

export const disownsBlocks: string = "WARNING: it DISOWNS ALL EARLIER BLOCKS. Bridges that follow the registry can " +
  "open none of them, and pay again only after it has settled a checkpoint."

/** An ordinary successor asks its predecessor, which may ask its own. So each contract in that line stays trusted. */
export const describeInheritance = Effect.fnUntraced(function*(
  { client, deployment, registry: { inOffice } }: Review,
  { contracts }: ContractBuild
): Effect.fn.Return<string, L1StepFailed | ContractsDoNotCompile> {
  const line = [inOffice, ...yield* onL1Step(step, () => predecessorsOf(client, deployment, inOffice))]
  let isNewest = true
  for (const address of line) {
    const code = (yield* onL1Step(step, () => client.getCode({ address }))) ?? "0x"
    if ((yield* onL1Step(step, () => isWindDown(client, address))) && isCreatedBy(yield* windDownCode, code)) continue
    const revision = earlierRevisionOf("StateUpdate", code)
    if (revision === 1 && isNewest) return disownsBlocks
    // Only from the fourth revision on does a state update ask its predecessor.
    if (revision !== undefined && revision < 4) break
    if (revision === undefined && !isCreatedBy(contracts.StateUpdate.bytecode, code)) {
      return `WARNING: bridges go on believing ${address}, whose code is not lignum's, and which can declare any ` +
        "block proven. An upgrade with --resume-at ends that."
    }
    if ((yield* onL1Step(step, () => resumeOf(client, address))) !== undefined) break
    isNewest = false
  }
  return "Bridges can still open the blocks that they can open before it is installed."
})

/** Each update opens the newest checkpoint that it passes. If that is closed, a succession has closed all blocks. */
const findNewestOpen = Effect.fnUntraced(function*(review: Review): Effect.fn.Return<BlockRef | undefined, L1StepFailed> {
  const getters = stateUpdateGetters(review.registry.inOffice)
  const isOpen = ({ hash }: BlockRef): Effect.Effect<boolean, L1StepFailed> => {
    return onL1Step(step, () => readOne(review.client, "latest", getters.isOpen(hash)))
  }
  const tip = yield* onL1Step(step, () => readOne(review.client, "latest", getters.tip))
  if (yield* isOpen(tip)) return tip
  const { behind } = yield* Effect.provide(RollupView.use(({ present }) => present), layerView(review))
  return (yield* isOpen(behind.block)) ? behind.block : undefined
})

/** For a wind-down, after which no block opens. A provider may have dropped the events that show the answer. */
export const describeNewestOpen = (review: Review): Effect.Effect<string> =>
  Effect.match(Effect.timeout(findNewestOpen(review), "1 minute"), {
    onFailure: () => "WARNING: L1's provider does not show whether bridges can open any block. Try another one.",
    onSuccess: (newest) =>
      newest === undefined
        ? "WARNING: BRIDGES CAN OPEN NO BLOCK at present. Unless a checkpoint settles first, no user can withdraw."
        : `At present, the newest block that bridges can open is block ${newest.number}.`
  })
