/**
 * What a node's roles say during a scenario.
 */
import { Effect, type Scope, Stream } from "effect"
import type { Hold } from "../../../../src/domain/outbox/OutboxActivity.ts"
import type { PlannerView } from "../../../../src/domain/planning/PlannerView.ts"
import { explainActivity } from "../../../../src/domain/settling/Activity.ts"
import { Settler } from "../../../../src/prover/roles/settler/Settler.ts"
import { type SettlerStatus } from "../../../../src/prover/roles/settler/SettlerStatus.ts"
import { TreePlanner } from "../../../../src/prover/roles/planner/TreePlanner.ts"
import { present } from "../Truth.ts"
import type { Stage } from "./Stage.ts"

export const statusOf = (stage: Stage): Effect.Effect<SettlerStatus> => {
  return Effect.orDie(present(stage.role(Settler).changes()))
}

export const planOf = (stage: Stage): Effect.Effect<PlannerView> => {
  return Effect.orDie(present(stage.role(TreePlanner).changes()))
}

/** The settler's activity, as the page words it. */
export const wordsOf = (stage: Stage): Effect.Effect<string> => {
  return Effect.map(statusOf(stage), ({ activity }) => explainActivity(activity))
}

/** What holds the settler's transaction back, before or after its signature. */
export const holdOf = (stage: Stage): Effect.Effect<Hold | undefined> =>
  Effect.map(statusOf(stage), ({ activity }) => {
    if (activity._tag === "Held") return activity.hold
    const isWaiting = activity._tag === "Sending" && activity.transaction._tag === "Waiting"
    return isWaiting ? activity.transaction.held ?? undefined : undefined
  })

export const isHeldBy = (stage: Stage, tag: Hold["_tag"]): Effect.Effect<boolean> => {
  return Effect.map(holdOf(stage), (hold) => hold?._tag === tag)
}

/** Collects all that a stream says from now on. */
export const record = <A, E>(changes: Stream.Stream<A, E>): Effect.Effect<Array<A>, never, Scope.Scope> =>
  Effect.suspend(() => {
    const all: Array<A> = []
    return Effect.as(Effect.forkScoped(Stream.runForEach(changes, (each) => Effect.sync(() => all.push(each)))), all)
  })

/** Drops the items that repeat the one before them. */
export const steps = <A>(all: ReadonlyArray<A>): ReadonlyArray<A> => all.filter((each, at) => each !== all[at - 1])
