import { assert, describe, it } from "@effect/vitest"
import { clockError, clockTolerance } from "../../src/domain/ClockError.ts"

const hour = 3_600_000
const second = 1_000

describe("whether this machine's clock is wrong", () => {
  it("it is where L1 and the other provers say so, and where L1 says so and no prover was heard", () => {
    assert.strictEqual(clockError({ l1: hour, provers: [] }), hour)
    assert.strictEqual(clockError({ l1: -hour, provers: [-hour, -hour + second] }), -hour)
    assert.isUndefined(clockError({ l1: clockTolerance, provers: [hour, hour] }))
    assert.isUndefined(clockError({ l1: undefined, provers: [] }))
  })

  it("liars raise no alarm while L1 is right, however many they are", () => {
    for (const liars of [1, 10, 1_000]) {
      for (const lie of [hour, -hour, Number.MAX_SAFE_INTEGER, -Number.MAX_SAFE_INTEGER]) {
        const provers = Array.from({ length: liars }, () => lie)
        assert.isUndefined(clockError({ l1: -8 * second, provers }))
        assert.isUndefined(clockError({ l1: undefined, provers }))
      }
    }
  })

  it("an L1 provider that lags or lies raises none while most provers are right", () => {
    const honest = [0, -second, second]
    for (const l1 of [hour, -hour]) {
      assert.isUndefined(clockError({ l1, provers: honest }))
      assert.isUndefined(clockError({ l1, provers: [...honest, l1, l1] }), "nor with two provers in league")
      assert.isUndefined(
        clockError({ l1, provers: [-l1, -l1] }),
        "who disagree about the direction agree about nothing"
      )
    }
  })

  it("half of the provers cannot hide that it is wrong", () => {
    const honest = Array.from({ length: 5 }, (_, i) => hour + i * second)
    for (const lie of [0, -hour, second]) {
      assert.strictEqual(clockError({ l1: hour, provers: [...honest, ...honest.map(() => lie)] }), hour)
    }
  })
})
