/**
 * Follows a node through the clients of its roles, wherever they run.
 */
import { Cause, Context, Effect, Equal, Queue, Schedule, Stream } from "effect"
import { BlockNumber } from "../../domain/Amount.ts"
import { awaitGenesis, followBlocks } from "../../chains/ledger/LedgerFollower.ts"
import { LedgerSource } from "../../chains/ledger/LedgerSource.ts"
import { uptime } from "../../platform/time/Uptime.ts"
import type { NodeService } from "../node/NodeService.ts"
import type { Roles } from "../node/ProverNode.ts"
import { CheckpointWatcher } from "../roles/watcher/CheckpointWatcher.ts"
import { TreePlanner } from "../roles/planner/TreePlanner.ts"
import { ForestHistory, shown } from "./ForestHistory.ts"
import type { NodeState, StateChange } from "./NodeState.ts"
import { sections, statusOf, type Views } from "./sections.ts"
import { viewChanges } from "./viewChanges.ts"

/** The minimum time between two changes of a section, in milliseconds. Proofs report their progress more often. */
const pause = 250

/** The views that no role publishes. Only the API polls for them. */
export const PolledViews = Context.Reference<Stream.Stream<Views>>("lignum/PolledViews", {
  defaultValue: () => Stream.empty
})

const names = Object.keys(sections) as ReadonlyArray<keyof typeof sections>

/**
 * The state of a node as soon as its node service has answered, then every change. A section is sent again only if it
 * changed.
 */
export const nodeChanges: Stream.Stream<StateChange, never, Roles | NodeService | LedgerSource> = Stream.unwrap(
  Effect.gen(function*() {
    const ledger = yield* LedgerSource
    const planner = yield* TreePlanner
    const watcher = yield* CheckpointWatcher
    const wakeups = yield* Queue.sliding<void>(1)
    const forest = new ForestHistory()
    let views: Views = {}
    let state: NodeState | undefined
    const tipNow = () => views.l1?.tip.number ?? 0

    /** Forks a loop whose defect fails the whole stream. Otherwise one section would silently go stale. */
    const fork = <R>(loop: Effect.Effect<void, never, R>) =>
      Effect.forkScoped(Effect.catchDefect(loop, (defect) => Queue.failCause(wakeups, Cause.die(defect))))
    const follow = <A, R>(news: Stream.Stream<A, never, R>, take: (news: A) => void) =>
      fork(Stream.runForEach(news, (item) => {
        take(item)
        return Queue.offer(wakeups, undefined)
      }))
    yield* follow(Stream.merge(viewChanges, yield* PolledViews), (changed) => {
      views = { ...views, ...changed }
    })

    yield* fork(Effect.gen(function*() {
      const { tip } = yield* Effect.orDie(Effect.flatMap(Stream.runHead(watcher.changes()), Effect.fromOption))
      const before = BlockNumber.make(Math.max(tip.number - shown.settled, 0))
      yield* follow(planner.forest({ beyond: before }), (proofs) => forest.add(proofs))
      const first = BlockNumber.make(Math.max(before, (yield* awaitGenesis(ledger)).number))
      // After a recovery, validators may lack settled batches. Only this view wants those, so it does without them.
      let floor = 0
      const onTrouble = (reason: string | null): Effect.Effect<void> =>
        Effect.sync(() => {
          if (reason?.includes("this ledger begins at")) floor = tipNow()
        })
      const from = (): BlockNumber => BlockNumber.make(Math.max(forest.shown.blocks[0]?.number ?? first, floor))
      const blocks = followBlocks(ledger, { from, onTrouble }).pipe(
        // After a long stop there may be thousands. They are read as the tip comes closer.
        Stream.tap(({ number }) =>
          Effect.repeat(Effect.void, {
            while: () => number > tipNow() + shown.open,
            schedule: Schedule.spaced("1 second")
          })
        )
      )
      yield* follow(blocks, (header) => forest.grow(header))
    }))

    const collectChanges = (): ReadonlyArray<StateChange> => {
      const grown = forest.look(
        tipNow(),
        views.planner?.heaviest.map(({ id }) => id) ?? [],
        views.l1?.newestUpdates ?? []
      )
      const status = statusOf(views)
      if (status === undefined) return []
      const before = state
      const now = { ...status, forest: forest.shown }
      state = now
      if (before === undefined) return [{ event: "state", data: now }]
      const changed = names.flatMap((event) =>
        now[event] === null || Equal.equals(now[event], before[event])
          ? []
          : [{ event, data: now[event] } as StateChange]
      )
      return grown === undefined ? changed : [...changed, { event: "forest", data: grown }]
    }

    let next = 0
    return Stream.fromEffectRepeat(Effect.gen(function*() {
      yield* Queue.take(wakeups)
      const wait = next - (yield* uptime)
      if (wait > 0) yield* Effect.sleep(wait)
      if (views.node !== undefined) next = (yield* uptime) + pause
      return collectChanges()
    })).pipe(Stream.flattenIterable)
  })
)
