/**
 * The tour: a scenario that plays the design's five ideas one after another, and explains them.
 */
import { Duration, Effect, Result, SubscriptionRef } from "effect"
import { treeLines } from "../demo/TreeLines.ts"
import { OutcomeContradicted, type Scenario } from "../scenarios/Scenario.ts"
import { acts } from "./Acts.ts"
import { Gates, makeConductor } from "./Conductor.ts"
import { forTour, treeBlocks } from "./TourConfig.ts"

/** The time to read an act's last sentence before the next act begins. */
const pause = Duration.seconds(3)

/** Makes a tour, which can be played once. */
export const makeTour = (): Scenario => {
  const gates = new Gates()
  return {
    name: "tour",
    // Less than a turn of 30 minutes, so that no outcome is lost to L1's clock first.
    within: Duration.minutes(25),
    configure: (config) => ({ ...forTour(config), gates }),
    play: Effect.fnUntraced(function*(stage) {
      const show = yield* stage.show
      const conductor = makeConductor(stage, show, gates)
      const showTree = Effect.gen(function*() {
        const lines = treeLines(yield* SubscriptionRef.get(show.picture), {
          columns: 80,
          blocksPerUpdate: treeBlocks,
          merges: true
        })
        for (const text of [...lines, ""]) yield* show.tell({ weight: "routine", text })
      })
      for (const [index, { play, text, title }] of acts.entries()) {
        if (index > 0) yield* Effect.sleep(pause)
        yield* show.hear({ _tag: "Act", caption: { title: `Act ${index + 1} of ${acts.length}: ${title}`, text } })
        const outcome = Effect.flatMap(
          play(conductor, showTree),
          Result.match({
            onFailure: (reason) => Effect.fail(new OutcomeContradicted({ reason })),
            onSuccess: ({ sentence, transaction }) => Effect.succeed([sentence, { transaction }, sentence] as const)
          })
        )
        yield* show.tell({ weight: "highlight", text: yield* stage.see(title, outcome) })
      }
    })
  }
}
