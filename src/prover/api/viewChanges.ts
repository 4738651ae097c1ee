/**
 * Follows the views of a node's roles, wherever they run. The node's state is made of them.
 */
import { Context, Effect, Schedule, Stream } from "effect"
import type { HeightOf } from "../../chains/ledger/Heights.ts"
import { NodeService } from "../node/NodeService.ts"
import type { Roles } from "../node/ProverNode.ts"
import { RewardAuditor } from "../roles/auditor/RewardAuditor.ts"
import { ProofExchange } from "../roles/exchange/ProofExchange.ts"
import { FeeController } from "../roles/fees/FeeController.ts"
import { TreePlanner } from "../roles/planner/TreePlanner.ts"
import { ProverPool } from "../roles/pool/ProverPool.ts"
import { Settler } from "../roles/settler/Settler.ts"
import { CheckpointWatcher } from "../roles/watcher/CheckpointWatcher.ts"
import { type L1View } from "../roles/watcher/L1View.ts"
import type { Views } from "./sections.ts"

/** Undefined unless the rollup has a source. */
export const SourceHeights = Context.Reference<HeightOf | undefined>("lignum/SourceHeights", {
  defaultValue: () => undefined
})

/** Streams the L2's height at each tip. It is `null` until a validator has answered. */
const settledHeights = (views: Stream.Stream<L1View>, heightOf: HeightOf): Stream.Stream<number | null> =>
  views.pipe(
    Stream.changesWith((one, other) => one.tip.hash === other.tip.hash),
    Stream.switchMap(({ tip }) => {
      const attempts = Stream.fromEffectSchedule(heightOf(tip), Schedule.spaced("30 seconds"))
      return Stream.concat(Stream.succeed(null), Stream.takeUntil(attempts, (height) => height !== null))
    })
  )

/** Wraps each element of a stream in an object with the single key `name`. */
const named = <Name extends keyof Views>(name: Name, views: Stream.Stream<Views[Name]>): Stream.Stream<Views> => {
  return Stream.map(views, (view) => ({ [name]: view }))
}

/** Each role's current view, and then every change. An element has only the view that changed. */
export const viewChanges: Stream.Stream<Views, never, Roles | NodeService> = Stream.unwrap(Effect.gen(function*() {
  const watcher = yield* CheckpointWatcher
  const heightOf = yield* SourceHeights
  return Stream.mergeAll([
    named("node", (yield* NodeService).changes()),
    named("l1", watcher.changes()),
    named("planner", (yield* TreePlanner).changes()),
    named("pool", (yield* ProverPool).changes()),
    named("exchange", (yield* ProofExchange).changes()),
    named("price", (yield* FeeController).changes()),
    named("settler", (yield* Settler).changes()),
    named("audit", (yield* RewardAuditor).changes()),
    named("settledHeight", heightOf === undefined ? Stream.empty : settledHeights(watcher.changes(), heightOf))
  ], { concurrency: "unbounded" })
}))
