/**
 * Runs a scenario: a script that leads one node through a rare situation, and checks each step.
 */
import { Effect, Ref, Struct, type Scope } from "effect"
import { ModelChain } from "../../../../src/laboratory/ModelChain.ts"
import { ModelLedger } from "../../../../src/laboratory/ModelLedger.ts"
import type { Node, Run } from "../Node.ts"
import type { World } from "../World.ts"
import { faultScenarios } from "./FaultScenarios.ts"
import { gossipScenarios } from "./GossipScenarios.ts"
import { machineScenarios } from "./MachineScenarios.ts"
import { nonceScenarios } from "./NonceScenarios.ts"
import { priceScenarios } from "./PriceScenarios.ts"
import { provingScenarios } from "./ProvingScenarios.ts"
import { rollupScenarios } from "./RollupScenarios.ts"
import { routineScenarios } from "./RoutineScenarios.ts"
import { sendingScenarios } from "./SendingScenarios.ts"
import { type Scenario, Stage } from "./Stage.ts"
import { stallScenarios } from "./StallScenarios.ts"
import { storeScenarios } from "./StoreScenarios.ts"

/** The scenarios that hold on any rollup. The others count blocks and transactions, and need a plain one. */
export const generalScenarios = { ...sendingScenarios, ...machineScenarios, ...rollupScenarios }

const scenarios = {
  ...routineScenarios,
  ...priceScenarios,
  ...nonceScenarios,
  ...storeScenarios,
  ...provingScenarios,
  ...stallScenarios,
  ...gossipScenarios,
  ...faultScenarios,
  ...generalScenarios
} satisfies Record<string, Scenario>

export type ScenarioName = keyof typeof scenarios
export const scenarioNames: ReadonlyArray<ScenarioName> = Struct.keys(scenarios)

export const runScenario = Effect.fnUntraced(function*(
  run: Run,
  nodes: ReadonlyArray<Node>,
  name: string
): Effect.fn.Return<void, never, World | Scope.Scope> {
  if (!Object.hasOwn(scenarios, name)) return run.journal.violate("defect", `there is no scenario "${name}"`)
  const ledger = yield* ModelLedger
  yield* Ref.set(ledger.halted, true)
  run.journal.write("SCENARIO", name)
  const stage = new Stage(run, nodes, yield* ModelChain, ledger)
  yield* Effect.orDie(scenarios[name as ScenarioName](stage))
})
