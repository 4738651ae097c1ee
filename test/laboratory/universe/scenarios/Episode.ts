/**
 * The most common form of a scenario: a fault begins, the node reacts in time, the fault ends, and the
 * node settles all blocks and comes to rest without a command.
 */
import { Effect, Record, type Scope } from "effect"
import type { ConditionCode } from "../../../../src/domain/Condition.ts"
import { expectRestAlone, expectWithin } from "../Recovery.ts"
import type { World } from "../World.ts"
import type { Port, Scenario, Stage } from "./Stage.ts"

/** Says what is missing or wrong, if anything is. */
export type Finding = Effect.Effect<string | undefined, never, World>

export interface Episode {
  /** Starts the fault, before the node starts. Its finalizers end the fault. */
  readonly fault?: Effect.Effect<unknown, never, World | Scope.Scope>
  /** How L1 differs from the model while the fault lasts. */
  readonly quirks?: (honest: Port) => Partial<Port>
  /** The alarms that must all be on. */
  readonly alarms?: ReadonlyArray<ConditionCode>
  /** What else must happen. */
  readonly reaction?: Finding
  /** The time for both, in minutes. Then the fault ends. */
  readonly within: number
  /** Further alarms that the fault explains. */
  readonly mayRaise?: ReadonlyArray<ConditionCode>
  /** Whether its alarms outlast the run, as their cures say. */
  readonly alarmsStay?: boolean
  /** What must hold once all is settled again. */
  readonly afterwards?: Finding
}

const missingReaction = (stage: Stage, { alarms = [], reaction }: Episode): Finding =>
  Effect.suspend(() => {
    const missing = alarms.find((code) => stage.alarm(code) === undefined)
    return missing === undefined ? reaction ?? Effect.undefined : Effect.succeed(`it has no alarm ${missing}`)
  })

const play = Effect.fnUntraced(function*(stage: Stage, episode: Episode): Effect.fn.Return<void, never, World> {
  const { node, run } = stage
  const { afterwards, alarms = [], alarmsStay = false, fault, mayRaise = [], quirks, within } = episode
  const expect = (seconds: number, finding: Finding) => {
    return expectWithin(
      run,
      seconds,
      "reaction",
      Effect.map(finding, (found) => found && `${run.plan.scenario}: ${found}`)
    )
  }
  stage.allow(...alarms, ...mayRaise)
  if (alarmsStay) node.script = { ...node.script!, leaves: alarms }
  const meetFault = Effect.gen(function*() {
    if (quirks !== undefined) stage.quirks = quirks
    yield* fault ?? Effect.void
    yield* node.start
    yield* expect(60 * within, missingReaction(stage, episode))
    stage.quirks = () => ({})
    run.journal.write("SCENARIO", "the fault is over")
  })
  yield* Effect.all([stage.makeBlocks(4), Effect.scoped(meetFault)], { concurrency: "unbounded" })
  yield* expectRestAlone(run, node)
  yield* expect(0, afterwards ?? Effect.undefined)
})

/** Makes scenarios of episodes. */
export const episodes = <Name extends string>(
  all: Readonly<Record<Name, (stage: Stage) => Episode>>
): Readonly<Record<Name, Scenario>> => Record.map(all, (episodeOf) => (stage: Stage) => play(stage, episodeOf(stage)))

/** Finds that the node has not settled anything. */
export const noUpdate = (stage: Stage): Finding =>
  Effect.map(stage.mined, (mined) => {
    const hasSettled = mined.some(({ error, transaction }) => transaction.call.kind === "update" && error === undefined)
    return hasSettled ? undefined : "it has not settled"
  })

/** Makes a change, and takes it back when the fault ends. */
export const lasting = <E, R>(
  begin: Effect.Effect<unknown, E, R>,
  end: Effect.Effect<unknown, E, R>
): Effect.Effect<unknown, never, R | Scope.Scope> => Effect.acquireRelease(Effect.orDie(begin), () => Effect.orDie(end))
