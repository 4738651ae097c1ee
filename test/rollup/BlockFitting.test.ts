import { Effect } from "effect"
import { expect, it } from "vitest"
import { sumOf } from "../../src/domain/index.ts"
import { fitBlock } from "../../src/rollup/sequencer/BlockFitting.ts"

const adding = (inputs) => ({ proverGas: sumOf(inputs) })

const fit = (inputs, execute = adding) => {
  let executions = 0
  const counted = (some) => Effect.sync(() => (executions++, execute(some)))
  return { ...Effect.runSync(fitBlock(100n, inputs, counted)), executions }
}

it("a block that fits is executed once", () => {
  expect(fit([60n, 40n])).toEqual({ _tag: "Fits", count: 2, block: { proverGas: 100n }, executions: 1 })
})

it.each([1, 2, 99, 100])("a block gets all %i inputs before one that is too large, in few executions", (place) => {
  const { count, executions } = fit(Array(10_000).fill(1n).with(place, 10n ** 9n))
  expect(count).toBe(place)
  expect(executions).toBeLessThanOrEqual(16)
})

it.each([[adding], [(inputs) => inputs.length === 0 ? undefined : adding(inputs)]])(
  "blames a first input that fits no block",
  (execute) => {
    expect(fit([101n, 1n], execute)).toMatchObject({ _tag: "InputTooLarge", index: 0, gas: 101n })
  }
)

it("blames a later input that fits no block, if those before it make none", () => {
  const unlessIdle = (inputs) => sumOf(inputs) === 0n ? undefined : adding(inputs)
  expect(fit([0n, 0n, 101n, 1n], unlessIdle)).toMatchObject({ _tag: "InputTooLarge", index: 2, gas: 101n })
})

it.each([
  ["an empty block is too large", (inputs) => ({ proverGas: 101n + sumOf(inputs) })],
  ["the rollup makes no block of fewer inputs", (inputs) => inputs.length < 3 ? undefined : adding(inputs)]
])("blames no input if %s", (_, execute) => {
  expect(fit([50n, 50n, 50n], execute)._tag).toBe("NoBlockFits")
})
