/** Every scenario of the universe, by name. */
import { afterAll, assert, test } from "@effect/vitest"
import { Runner } from "./Runner.ts"
import { scenarioPlanOf } from "./scenarios/ScenarioPlans.ts"
import { scenarioNames } from "./scenarios/Scenarios.ts"

// Plans run faster in a process of their own than among vitest's modules.
const runner = new Runner()
afterAll(() => runner.stop())

// A scenario keeps its seed when others are added.
const seedOf = (name: string): number => [...name].reduce((sum, letter) => sum + letter.charCodeAt(0), 0)

test.each(scenarioNames)("ND-3, ND-4, ND-5: the node follows the scenario %s", async (name) => {
  const { violation } = await runner.run(scenarioPlanOf(name, seedOf(name)))
  const command = `npm run -s universe -- --scenario ${name} --seed ${seedOf(name)}`
  assert.isUndefined(violation, `${violation?.detail}; see \`${command}\``)
})
