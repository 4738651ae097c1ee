import { assert, describe, it } from "@effect/vitest"
import { prover } from "../builders.ts"
import { ether, leaves, only, Scenario } from "./scenario.ts"

/** Blocks that paid an ether each, settled while the vault is empty. */
const unpaid = (count: number) => {
  const scenario = new Scenario()
  scenario.checkpoint(count)
  scenario.submit(
    scenario.updateTo(count, undefined, {
      leaves: Array.from({ length: count }, (_, i) => leaves(i + 1, i + 1, prover(i + 1))[0]!)
    })
  )
  return scenario
}

describe("RW-9: debts", () => {
  it("RW-9: a deposit pays the oldest debt first, three quarters to the prover and the rest to the protocol reserve", () => {
    const scenario = unpaid(3)
    assert.deepEqual([scenario.observed().owed, scenario.credit(prover(1))], [3n * ether, 0n])
    const emitted = scenario.call({ _tag: "Fund", amount: (3n * ether) / 2n })
    assert.deepEqual(
      only(emitted, "DebtPaid").map(({ amount, number, prover }) => [number as number, prover, amount]),
      [
        [1, prover(1), ether],
        [2, prover(2), ether / 2n]
      ]
    )
    assert.deepEqual([1, 2, 3].map((each) => scenario.credit(prover(each))), [(ether * 3n) / 4n, (ether * 3n) / 8n, 0n])
    assert.strictEqual(scenario.observed().protocolReserve, (ether * 3n) / 8n)
    scenario.call({ _tag: "Fund", amount: 2n * ether })
    const { owed, unallocated } = scenario.observed()
    assert.deepEqual([owed, unallocated], [0n, ether / 2n])
  })

  it("RW-9: sixteen blocks at a time, and new pots take nothing of the money for the others", () => {
    const scenario = unpaid(20)
    scenario.call({ _tag: "Fund", amount: 20n * ether })
    assert.deepEqual([scenario.credit(prover(16)), scenario.credit(prover(17))], [(ether * 3n) / 4n, 0n])
    scenario.checkpoint(21)
    scenario.submit(scenario.updateTo(21, undefined, { leaves: leaves(21, 21, prover(21)) }))
    assert.strictEqual(scenario.credit(prover(21)), 0n)
    scenario.call({ _tag: "PayDebts", blocks: 3 })
    assert.deepEqual([scenario.credit(prover(19)), scenario.credit(prover(20))], [(ether * 3n) / 4n, 0n])
    scenario.call({ _tag: "PayDebts", blocks: 100 })
    assert.deepEqual([scenario.credit(prover(20)), scenario.observed().owed], [(ether * 3n) / 4n, ether])
  })
})
