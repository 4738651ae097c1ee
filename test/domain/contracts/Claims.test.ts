import { assert, describe, it } from "@effect/vitest"
import { prover } from "../builders.ts"
import { ether, leaves, Scenario } from "./scenario.ts"

describe("RW-8: what proofs claim is certified", () => {
  it("RW-8: the first checkpoint that continues END limits the fees of all blocks since genesis", () => {
    const scenario = new Scenario()
    const two = scenario.checkpoint(2)
    const four = scenario.checkpoint(4)
    const thief = leaves(1, 1, prover(9), 2n * ether + 1n)
    const refused = ["RW8_FeesNotCertified", 2n * ether + 1n, 2n * ether]
    assert.deepEqual(scenario.refusedUpdate(scenario.updateTo(1, [two], { leaves: thief })), refused)
    assert.deepEqual(
      scenario.refusedUpdate(scenario.updateTo(1, [two, four], { leaves: thief })),
      refused,
      "naming a later one wins nothing"
    )
    scenario.submit(scenario.updateTo(1, [two]))
    scenario.submit(scenario.updateTo(3, [two, four]))
    assert.deepEqual(scenario.observed().claimed, { fees: 3n * ether, gas: 48_000n })
    const rest = leaves(4, 4, prover(9), ether + 1n)
    assert.deepEqual(scenario.refusedUpdate(scenario.updateTo(4, [four], { leaves: rest })), [
      "RW8_FeesNotCertified",
      4n * ether + 1n,
      4n * ether
    ])
  })

  it("RW-8: the same for prover gas, which is reputation", () => {
    const scenario = new Scenario()
    const { totalProverGas } = scenario.checkpoint(2)
    const idle = leaves(1, 2, prover(1), 0n, totalProverGas / 2n)
    const more = [idle[0]!, ...leaves(2, 2, prover(1), 0n, totalProverGas / 2n + 1n)]
    assert.deepEqual(scenario.refusedUpdate(scenario.updateTo(2, undefined, { leaves: more })), [
      "RW8_GasNotCertified",
      totalProverGas + 1n,
      totalProverGas
    ])
    scenario.submit(scenario.updateTo(2, undefined, { leaves: idle }))
  })

  it("RW-8: a revert gives nothing back", () => {
    const scenario = new Scenario()
    const two = scenario.checkpoint(2)
    const four = scenario.checkpoint(4)
    scenario.submit(scenario.updateTo(3, [two, four]))
    scenario.wait(2n * 86_400n)
    scenario.revert(two, four)
    assert.strictEqual(scenario.observed().claimed.fees, 3n * ether)
  })
})
