import { assert, describe, it } from "@effect/vitest"
import { scenarioNames } from "../../src/devnet/scenarios/summaries.ts"
import { lignum } from "../cli/lignum.ts"
import { played } from "./played.ts"

// `npm run -s scenarios` plays all of them.
describe("scenarios", () => {
  it(
    "ST-10, ST-11: successor: a verifier is switched off, nothing is reverted, and a new state update goes on from the same tip",
    { tags: "heavy" },
    async () => {
      const { evidence, report } = await played("successor")
      assert.strictEqual(evidence("L1 reverts nothing meanwhile, although the proof deadline has passed").refusal, "ST11_NoVerifier()")
      assert.match(evidence("every operator is told when it becomes active")["prover-1"]!, /takes this node's proofs/)
      assert.isAtLeast(report.updates.length, 2)
    }
  )

  it("an unknown scenario is refused, and the refusal lists those that there are", async () => {
    const { code, stderr, stdout } = await lignum(["devnet", "--scenario", "no-such"]).ended
    assert.strictEqual(code, 2)
    assert.strictEqual(stdout, "")
    for (const name of scenarioNames) assert.include(stderr, name)
  })
})
