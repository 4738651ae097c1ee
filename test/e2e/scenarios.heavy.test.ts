// @module-tag realtime
import { assert, describe, it } from "@effect/vitest"
import { replayStep } from "../../src/devnet/scenarios/refund.ts"
import { scenarioNames } from "../../src/devnet/scenarios/summaries.ts"
import { lignum } from "../cli/lignum.ts"
import { played } from "./played.ts"

// `npm run -s scenarios` plays all of them.
describe("scenarios", () => {
  it(
    "ST-10, ST-11: successor: a verifier is switched off, nothing is reverted, and a new state update goes on from the same block",
    async () => {
      const { evidence, report } = await played("successor")
      assert.strictEqual(
        evidence("L1 reverts nothing meanwhile, although the proof deadline has passed").refusal,
        "ST11_NoVerifier()"
      )
      assert.match(evidence("every operator is told when it becomes active")["prover-1"]!, /takes this node's proofs/)
      assert.isAtLeast(report.updates.length, 2)
    }
  )

  it("RW-11, RW-12: refund: at 10 gwei, gas is refunded, shares roll over, and the model agrees to the wei", async () => {
    const { evidence } = await played("refund")
    assert.strictEqual(evidence("the fund refunds an update at 10 gwei").baseFee, "10000000000")
    const { earned, withoutRollover } = evidence("a redundant proof earns them, and more than its gas")
    assert.isTrue(BigInt(earned) > BigInt(withoutRollover))
    const { balances, events, transactions } = evidence(replayStep)
    assert.isTrue(
      Number(transactions) >= 9 && Number(events) >= 20 && Number(balances) >= 9,
      `${transactions}, ${events}, ${balances}`
    )
  })

  it("an unknown scenario is refused, and the refusal lists those that there are", async () => {
    const { code, stderr, stdout } = await lignum(["devnet", "--scenario", "no-such"]).ended
    assert.strictEqual(code, 2)
    assert.strictEqual(stdout, "")
    for (const name of scenarioNames) assert.include(stderr, name)
  })
})
