/**
 * The last part of a run: all nodes stop until L1 is final, and the first one starts again and meets
 * the plan's drill.
 */
import { Duration, Effect, Ref } from "effect"
import { replaceable } from "../../../src/chains/l1/Follower.ts"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import type { Node, Run } from "../Node.ts"
import type { DrillName, Plan } from "../Plan.ts"
import { expectRest, expectWithin } from "../Recovery.ts"
import { blockTime, type World } from "../World.ts"
import { type Drill, type Finding, type Scene, withQuirks } from "./Drill.ts"
import { hostDrills } from "./HostDrills.ts"
import { rollupDrills } from "./RollupDrills.ts"
import { sendingDrills } from "./SendingDrills.ts"

const drills: Readonly<Record<DrillName, (scene: Scene) => Drill>> = {
  ...sendingDrills,
  ...hostDrills,
  ...rollupDrills
}

const pause = Duration.seconds(12 * (replaceable + 4))

/** Lets the ledger make blocks until it has passed a checkpoint by two blocks or more. */
const makeBlocks = Effect.fnUntraced(function*({ checkpointInterval }: Plan) {
  const { halted } = yield* ModelLedger
  yield* Ref.set(halted, false)
  yield* Effect.sleep(Duration.seconds(Math.max(checkpointInterval, 4) * blockTime + 1))
  yield* Ref.set(halted, true)
})

const missingReaction = ({ alarms = [], reaction }: Drill, node: Node): Finding =>
  Effect.suspend(() => {
    const missing = alarms.find((code) => !node.alarms.some(({ cause }) => cause._tag === code))
    return missing === undefined ? reaction ?? Effect.undefined : Effect.succeed(`it has no alarm ${missing}`)
  })

export const runDrill = Effect.fnUntraced(function*(
  run: Run,
  nodes: ReadonlyArray<Node>,
  name: DrillName
): Effect.fn.Return<void, never, World> {
  const { journal, plan } = run
  const [node, chain] = [nodes[0]!, yield* ModelChain]
  const stop = { _tag: "Kill", at: journal.now, lasts: Infinity, provers: nodes.map(({ prover }) => prover) } as const
  yield* Effect.forEach(nodes, ({ stop }) => stop)
  yield* Effect.sleep(pause)

  journal.write("DRILL", name)
  const drill = drills[name]({ ...run, node, chain, since: journal.now, sinceBlock: (yield* chain.head).number })
  const about = (finding: Finding) => Effect.map(finding, (found) => found && `${node.name}, ${name}: ${found}`)
  const { alarms = [], alarmsStay = false, mayRaise = [], quirks } = drill
  let isOn = true
  node.drill = {
    since: journal.now,
    explains: [...alarms, ...mayRaise],
    leaves: alarmsStay ? alarms : [],
    change: (model) => withQuirks(model, quirks?.(model) ?? {}, () => isOn)
  }
  const meetFault = Effect.gen(function*() {
    yield* drill.fault ?? Effect.void
    yield* node.start
    yield* expectWithin(run, 60 * drill.within, "reaction", about(missingReaction(drill, node)))
    isOn = false
    journal.write("DRILL", "the fault is over")
  })
  yield* Effect.all([makeBlocks(plan), Effect.scoped(meetFault)], { concurrency: "unbounded" })

  yield* expectRest({ ...run, plan: { ...plan, faults: [...plan.faults, stop] } }, [node])
  yield* expectWithin(run, 0, "reaction", about(drill.afterwards ?? Effect.undefined))
})
