/**
 * `lignum doctor`: says what keeps a node from working, and how to cure it.
 */
import { Effect } from "effect"
import { Command } from "effect/cli"
import { readDeployment } from "../chains/l1/contracts/Deployment.ts"
import { withL1Client } from "../chains/l1/L1Client.ts"
import { type Check, lookTwice } from "../prover/checks/Check.ts"
import { allChecks } from "../prover/checks/NodeChecks.ts"
import { configuration, nameConfiguration, readConfiguration } from "./support/configuration.ts"
import { findingOf, report } from "./check/Findings.ts"
import { shareChecks } from "./check/ShareCheck.ts"
import * as Shared from "./support/sharedFlags.ts"

/** Adapts a node's check for the report: a condition that `lookTwice` confirms becomes a `Finding`. */
const finding = <R>({ look, ...check }: Check<R>) => ({
  ...check,
  look: Effect.flatMap(lookTwice(look), (condition) => condition === undefined ? Effect.void : findingOf(condition))
})

export const doctor = Command.make(
  "doctor",
  {
    ...configuration,
    json: Shared.json("Print one JSON object")
  },
  Effect.fn(function*({ json, ...flags }) {
    const config = yield* readConfiguration(flags)
    const checks = [...(yield* allChecks(config)).map(finding), ...yield* shareChecks(flags)]
    const checking = report("docs/reference/conditions.md", checks, json).pipe(nameConfiguration(flags))
    // A check says why the addresses cannot be read.
    const deployment = yield* Effect.orElseSucceed(readDeployment(config.l1.addressesFile), () => undefined)
    yield* deployment === undefined ? checking : withL1Client(checking, { url: config.l1.url, deployment })
  })
).pipe(
  Command.withExamples([
    {
      command: "lignum doctor --config prover.json",
      description: "Check a node that runs or not; exit with 2 if something is wrong"
    }
  ])
)
