/**
 * Runs a scenario: a script that leads one node through a rare situation, and checks each step.
 */
import { Effect, Ref, References, type Scope } from "effect"
import { ModelChain } from "../../../src/laboratory/ModelChain.ts"
import { ModelLedger } from "../../../src/laboratory/ModelLedger.ts"
import type { Node, Run } from "../Node.ts"
import type { ScenarioName } from "../Plan.ts"
import type { World } from "../World.ts"
import { gossipScenarios } from "./GossipScenarios.ts"
import { nonceScenarios } from "./NonceScenarios.ts"
import { priceScenarios } from "./PriceScenarios.ts"
import { provingScenarios } from "./ProvingScenarios.ts"
import { routineScenarios } from "./RoutineScenarios.ts"
import { type Scenario, Stage } from "./Stage.ts"
import { stallScenarios } from "./StallScenarios.ts"
import { storeScenarios } from "./StoreScenarios.ts"

const scenarios: Readonly<Record<ScenarioName, Scenario>> = {
  ...routineScenarios,
  ...priceScenarios,
  ...nonceScenarios,
  ...storeScenarios,
  ...provingScenarios,
  ...stallScenarios,
  ...gossipScenarios
}

export const runScenario = Effect.fnUntraced(function*(
  run: Run,
  nodes: ReadonlyArray<Node>,
  name: ScenarioName
): Effect.fn.Return<void, never, World | Scope.Scope> {
  const ledger = yield* ModelLedger
  yield* Ref.set(ledger.halted, true)
  run.journal.write("SCENARIO", name)
  const stage = new Stage(run, nodes, yield* ModelChain, ledger)
  yield* Effect.orDie(scenarios[name](stage))
}, Effect.provideService(References.MinimumLogLevel, "Debug"))
