/**
 * ST-11: the validators switch off the verifier of the first proof system. The provers go on with the second one.
 */
import { Duration, Effect } from "effect"
import { defaultPolicy } from "../DevnetConfig.ts"
import { switchOffGroth16 } from "./decisions.ts"
import { isA, mustHold, paced, type Scenario, scenarioParameters } from "./Scenario.ts"

export const takeover: Scenario = {
  name: "takeover",
  within: Duration.minutes(12),
  configure: (config) => ({
    ...config,
    parameters: scenarioParameters({}),
    ledger: paced(config, Duration.seconds(30)),
    blocksPerUpdate: 2,
    proofSystems: ["groth16", "ultrahonk"],
    // Redundancy turns would use the second system from the start.
    operators: [{ ...defaultPolicy, redundancy: false }, { ...defaultPolicy, redundancy: false }]
  }),
  play: Effect.fnUntraced(function*({ devnet, nameOf, onL1, see }) {
    const { groth16, ultrahonk } = devnet.deployment.proofSystems
    yield* see(
      "the provers settle blocks with the first system",
      Effect.map(
        onL1((events) => events.find(isA("StateUpdated"))),
        ({ at, system, to }) => [undefined, { transaction: at.transaction, to: to.number, system }] as const
      )
    )
    yield* see("the validators switch off its verifier", switchOffGroth16({ devnet, onL1 }))
    yield* see(
      "the provers go on from the same block with the second system",
      Effect.gen(function*() {
        const { before, update } = yield* onL1((events) => {
          const updates = events.filter(isA("StateUpdated"))
          const update = updates.find(({ system }) => system === ultrahonk!.id)
          return update && { update, before: updates[updates.indexOf(update) - 1] }
        })
        yield* mustHold(
          before?.system === groth16!.id && update.from.hash === before.to.hash,
          `it begins at block ${update.from.number}, and the last one ended at ${before?.to.number}`
        )
        return [undefined, {
          transaction: update.at.transaction,
          from: update.from.number,
          to: update.to.number,
          submitter: nameOf(update.submitter)
        }] as const
      })
    )
  })
}
